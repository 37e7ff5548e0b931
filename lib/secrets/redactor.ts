import type { Fields, Logger, LogLevel } from "../log/index.ts";
import { ExactNumber } from "./exact-json.ts";

export const redacted = "[redacted]";

/** Shorter strings occur in almost every message, so they are hidden only where an error quotes them. */
const lengthMin = 4;
/** Shorter strings are replaced only as whole words. */
const partLengthMin = 8;

/** Tracks the secrets of a process and removes them from messages. */
export class Redactor {
	/**
	 * The current and previous value of each source, because files and child processes may still hold the previous one.
	 */
	readonly #values = new Map<string, readonly unknown[]>();
	#texts: readonly string[] | undefined = [];

	/**
	 * Registers all strings and numbers in a value, at any depth. `members` selects parts of it, such as
	 * `Auth.ClientToken`.
	 */
	add(id: string, value: unknown, members?: readonly string[]): void {
		const parts = members?.map((member) => member.split(".").reduce(getMember, value)) ?? value;
		const [current] = this.#values.get(id) ?? [];
		if (current !== undefined && JSON.stringify(current) === JSON.stringify(parts)) return;
		this.#values.set(id, [parts, current]);
		this.#texts = undefined;
	}

	remove(id: string): void {
		if (this.#values.delete(id)) this.#texts = undefined;
	}

	redact(message: string): string {
		this.#texts ??= [...new Set(collectTexts([...this.#values.values()]).flatMap(quotedForms))]
			.filter((text) => text.length >= lengthMin)
			.sort((a, b) => b.length - a.length);

		let result = message;
		for (const text of this.#texts) {
			if (!result.includes(text)) continue;
			result = result.replaceAll(text, (_, at: number, whole: string) => {
				const isInWord = /[a-z\d]/i.test((whole[at - 1] ?? "") + (whole[at + text.length] ?? ""));
				return isInWord && text.length < partLengthMin ? text : redacted;
			});
		}
		return result;
	}

	/** Returns a logger that removes the secrets from every line. */
	guard(log: Logger): Logger {
		const at = (level: LogLevel) => (message: string, fields?: Fields) => {
			if (log.isRead?.(level) === false) return;
			const entries = Object.entries(fields ?? {});
			const safe = entries.map(([name, value]) => [name, typeof value === "string" ? this.redact(value) : value]);
			log[level](this.redact(message), Object.fromEntries(safe));
		};
		const levels = { trace: at("trace"), debug: at("debug"), info: at("info"), warn: at("warn"), error: at("error") };
		return { ...log, ...levels, named: (module) => this.guard(log.named(module)) };
	}
}

function getMember(value: unknown, name: string): unknown {
	return (value as Readonly<Record<string, unknown>> | null | undefined)?.[name];
}

function collectTexts(value: unknown): readonly string[] {
	if (typeof value === "string" || typeof value === "number") return [String(value)];
	if (value instanceof ExactNumber) return [value.text];
	return typeof value === "object" && value !== null ? Object.values(value).flatMap(collectTexts) : [];
}

/** Returns the forms in which a secret can appear in a message: verbatim, line by line, escaped and encoded. */
function quotedForms(text: string): readonly string[] {
	const lines = text.split("\n").map((line) => line.trim());
	const encoded = text.length < lengthMin ? [] : [Buffer.from(text).toString("base64")];
	const inUrl = /^[\w.-]*$/.test(text) ? text : new URLSearchParams({ "": text }).toString().slice(1);

	return [
		text,
		JSON.stringify(text).slice(1, -1),
		inUrl,
		...encoded,
		...lines.filter((line) => line.length >= partLengthMin),
	];
}

/** Returns a copy of a value in which the strings and numbers under these members are redacted. */
export function withoutMembers(value: unknown, members: readonly string[], path = ""): unknown {
	const isSecret = members.some((member) => `${path}.`.startsWith(`.${member}.`));
	if (typeof value === "string") return isSecret ? redacted : value;
	if (typeof value === "number" || value instanceof ExactNumber) return isSecret ? 0 : value;
	if (Array.isArray(value)) return value.map((item) => withoutMembers(item, members, path));
	if (typeof value !== "object" || value === null) return value;
	const entries = Object.entries(value).map(([name, item]) => [name, withoutMembers(item, members, `${path}.${name}`)]);
	return Object.fromEntries(entries);
}
