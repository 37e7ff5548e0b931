import type { Fields, Logger, LogLevel } from "../log/index.ts";
import { ExactNumber } from "./exact-json.ts";

export const redacted = "[redacted]";

/**
 * Secrets shorter than this are not redacted here, because such strings occur in almost every message. Callers hide
 * them only where an error quotes them.
 */
export const secretLengthMin = 4;
/** Secrets shorter than this are redacted only where they form a whole word, and not inside a longer word. */
const substringLengthMin = 8;
/** `redactParts` hides each run of this many characters of a secret. */
const partLength = 6;

/** Tracks the secrets of a process and removes them from messages. */
export class Redactor {
	/**
	 * The current and previous value of each secret, by ID. The previous value is redacted too, because files and child
	 * processes may still hold it.
	 */
	readonly #values = new Map<string, readonly unknown[]>();
	// All strings to redact, longest first so that a secret that contains another one is replaced as a whole. It is
	// undefined if it must be rebuilt from `#values`.
	#texts: readonly string[] | undefined = [];

	/**
	 * Registers all strings and numbers in a value, at any depth, as secret. If `members` is set, only those parts of the
	 * value are secret. Each member is a dotted path such as `Auth.ClientToken`.
	 */
	add(id: string, value: unknown, members?: readonly string[]): void {
		const parts = selectMembers(value, members);
		const [current] = this.#values.get(id) ?? [];
		if (current !== undefined && JSON.stringify(current) === JSON.stringify(parts)) return;

		this.#values.set(id, [parts, current]);
		this.#texts = undefined;
	}

	remove(id: string): void {
		if (this.#values.delete(id)) this.#texts = undefined;
	}

	redact(message: string): string {
		this.#texts ??= [...new Set(collectTexts([...this.#values.values()]).flatMap(possibleForms))]
			.filter((text) => text.length >= secretLengthMin)
			.sort((a, b) => b.length - a.length);

		let result = message;
		for (const text of this.#texts) {
			if (!result.includes(text)) continue;
			result = result.replaceAll(text, (_, at: number, fullText: string) => {
				const isInWord = /[a-z\d]/i.test((fullText[at - 1] ?? "") + (fullText[at + text.length] ?? ""));
				return isInWord && text.length < substringLengthMin ? text : redacted;
			});
		}
		return result;
	}

	/**
	 * Like `redact`, but also hides parts of secrets, as a parser quotes them around a mistake. It is only for such
	 * output, because it also hides ordinary words that occur in a secret.
	 */
	redactParts(message: string): string {
		const text = this.redact(message);
		const starts = new Map<string, number[]>();
		for (let at = 0; at + partLength <= text.length; at++) {
			const part = text.slice(at, at + partLength);
			if (starts.get(part)?.push(at) === undefined) starts.set(part, [at]);
		}

		const isHidden = new Uint8Array(text.length);
		for (const secret of this.#texts ?? [])
			for (let at = 0; at + partLength <= secret.length; at++) {
				const part = secret.slice(at, at + partLength);
				for (const start of starts.get(part) ?? []) isHidden.fill(1, start, start + partLength);
				starts.delete(part);
			}
		return text.replaceAll(/./gs, (unit, at: number) => (isHidden[at] ? (isHidden[at - 1] ? "" : redacted) : unit));
	}

	/** Returns a logger that removes the secrets from every line. */
	guard(log: Logger): Logger {
		const wrap = (level: LogLevel) => (message: string, fields?: Fields) => {
			// Skip the work if lines at this level are discarded anyway.
			if (log.isLevelEnabled?.(level) === false) return;
			const entries = Object.entries(fields ?? {});
			const safe = entries.map(([name, value]) => [name, typeof value === "string" ? this.redact(value) : value]);
			log[level](this.redact(message), Object.fromEntries(safe));
		};
		const levels = {
			trace: wrap("trace"),
			debug: wrap("debug"),
			info: wrap("info"),
			warn: wrap("warn"),
			error: wrap("error"),
		};
		return { ...log, ...levels, named: (module) => this.guard(log.named(module)) };
	}
}

/** Returns the texts that `Redactor.add` registers for a value. */
export function listSecretTexts(value: unknown, members?: readonly string[]): readonly string[] {
	return collectTexts(selectMembers(value, members));
}

function selectMembers(value: unknown, members: readonly string[] | undefined): unknown {
	return members?.map((member) => member.split(".").reduce(getMember, value)) ?? value;
}

function getMember(value: unknown, name: string): unknown {
	return (value as Readonly<Record<string, unknown>> | null | undefined)?.[name];
}

function collectTexts(value: unknown): readonly string[] {
	if (typeof value === "string" || typeof value === "number") return [String(value)];
	if (value instanceof ExactNumber) return [value.text];
	return typeof value === "object" && value !== null ? Object.values(value).flatMap(collectTexts) : [];
}

/** Returns what the base64 of any text with this secret contains, for each of the three positions in a group. */
function listBase64Parts(text: string): readonly string[] {
	const bytes = Buffer.from(text);
	const parts = [0, 1, 2].map((skipped) => {
		const rest = bytes.subarray(skipped);
		return rest.subarray(0, rest.length - (rest.length % 3)).toString("base64");
	});
	return [bytes.toString("base64"), ...parts.filter((part) => part.length >= substringLengthMin)];
}

/** Returns the forms in which a secret can appear in a message: verbatim, line by line, escaped and encoded. */
export function possibleForms(text: string): readonly string[] {
	const lines = text.split("\n").map((line) => line.trim());
	const encoded = text.length < secretLengthMin ? [] : listBase64Parts(text);
	const inJson = JSON.stringify(text).slice(1, -1);
	// Go's encoder, and so `toJSON`, also escapes these characters.
	const inGoJson = inJson.replaceAll(
		/[<>&\u2028\u2029]/g,
		(each) => `\\u${each.charCodeAt(0).toString(16).padStart(4, "0")}`,
	);
	const inUrl = /^[\w.-]*$/.test(text) ? text : new URLSearchParams({ "": text }).toString().slice(1);

	return [text, inJson, inGoJson, inUrl, ...encoded, ...lines.filter((line) => line.length >= substringLengthMin)];
}

/**
 * Returns a copy of a value in which the strings and numbers under `members` (dotted paths) are redacted. Numbers
 * become 0. `path` is the position of `value` in the outermost value.
 */
export function redactMembers(value: unknown, members: readonly string[], path = ""): unknown {
	const isSecret = members.some((member) => `${path}.`.startsWith(`.${member}.`));
	if (typeof value === "string") return isSecret ? redacted : value;
	if (typeof value === "number" || value instanceof ExactNumber) return isSecret ? 0 : value;

	if (Array.isArray(value)) return value.map((item) => redactMembers(item, members, path));
	if (typeof value !== "object" || value === null) return value;
	const entries = Object.entries(value).map(([name, item]) => [name, redactMembers(item, members, `${path}.${name}`)]);
	return Object.fromEntries(entries);
}
