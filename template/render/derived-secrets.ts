import { BoundedMap } from "../../lib/collections/bounded-map.ts";
import { possibleForms, Redactor, secretLengthMin } from "../../lib/secrets/redactor.ts";
import { type GoValue, Typed } from "../gotmpl/index.ts";

/** The maximum number of derived texts that one template keeps. The oldest are dropped first. */
const derivedMax = 10_000;

/** The texts that a template has made from secrets. `names` are those that it has used in the name of a query. */
export interface DerivedTexts {
	readonly all: readonly string[];
	readonly names: readonly string[];
}

/**
 * Follows secrets through the functions of a template, so that a changed form, as after `toUpper` or `split`, can be
 * hidden like the secret itself.
 */
export class DerivedSecrets {
	/** The texts of this execution that are a secret, contain one, or were made from one, with their derived parts. */
	readonly #texts = new Map<string, readonly string[]>();
	/** The forms of `#texts` that a larger text can contain, by their first characters. `#unindexed` is still missing. */
	readonly #forms = new Map<string, { readonly form: string; readonly text: string }[]>();
	#unindexed: string[] = [];
	/** The lists and maps into which a function has split a secret. Their members may be too short for `#texts`. */
	readonly #containers = new WeakSet<object>();
	/** Whether each text is a name. This outlasts an execution, because a cached loop calls no function again. */
	readonly #derived = new BoundedMap<string, boolean>({ entriesMax: derivedMax });
	readonly #redactor = new Redactor();
	#hasChanged = false;

	beginExecution(): void {
		this.#texts.clear();
		this.#forms.clear();
		this.#unindexed = [];
	}

	/** Records a secret that the execution has read, or a text with these derived parts. */
	add(text: string, parts: readonly string[] = []): void {
		if (text.length < secretLengthMin || this.#texts.has(text)) return;
		this.#texts.set(text, parts);
		this.#unindexed.push(text);
	}

	/** Records the arguments of a query. A part that `isPublic` accepts only happens to occur in a secret too. */
	noteQuery(args: readonly GoValue[], isPublic: (text: string) => boolean): void {
		if (this.#texts.size === 0) return;

		for (const part of this.#partsOf(args.map(unwrap))) {
			if (this.#derived.get(part) === true || isPublic(part)) continue;
			this.#derived.set(part, true);
			this.#hasChanged = true;
		}
	}

	/** Records any other call. `rendersTemplate` is set if its result can contain a secret that no argument has. */
	follow(args: readonly GoValue[], returned: GoValue, rendersTemplate: boolean): void {
		if (this.#texts.size === 0) return;

		const result = unwrap(returned);
		const inputs = args.map(unwrap);
		const secrets = inputs.filter((input) => this.#isSecret(input));
		if (secrets.length === 0) {
			if (typeof result !== "string" || !(rendersTemplate || inputs.some(isObject))) return;
			const contained = this.#findContained(result);
			if (contained.length > 0) this.add(result, this.#partsOf(contained));
			return;
		}

		const texts = listTexts(result);
		const keeps = (secret: unknown) => typeof secret === "string" && texts.some((text) => text.includes(secret));
		if (secrets.every(keeps)) {
			// The secret is recognized as it is, and what surrounds it, such as the other members of a `dict`, stays visible.
			if (typeof result === "string") this.add(result, this.#partsOf(secrets));
			return;
		}

		if (isObject(result)) this.#containers.add(result);
		for (const text of texts) this.#derive(text);
	}

	/** Returns the derived texts if they have changed since the last call. */
	takeChanged(): DerivedTexts | undefined {
		if (!this.#hasChanged) return undefined;
		this.#hasChanged = false;

		const all = [...this.#derived.keys()];
		return { all, names: all.filter((text) => this.#derived.peek(text)) };
	}

	/** Removes the derived texts from a message of this template. */
	redact(message: string): string {
		this.#redactor.add("", [...this.#derived.keys()]);
		return this.#redactor.redact(message);
	}

	#derive(text: string): void {
		this.add(text, [text]);
		if (text.length < secretLengthMin || this.#derived.get(text) !== undefined) return;
		this.#derived.set(text, false);
		this.#hasChanged = true;
	}

	#isSecret(value: unknown): boolean {
		return isObject(value) ? this.#containers.has(value) : typeof value === "string" && this.#texts.has(value);
	}

	#partsOf(values: readonly unknown[]): readonly string[] {
		return [...new Set(values.flatMap((value) => (typeof value === "string" && this.#texts.get(value)) || []))];
	}

	/** Returns the members of `#texts` that occur in a text, in any form. */
	#findContained(whole: string): readonly string[] {
		if (this.#texts.has(whole)) return [];

		for (const text of this.#unindexed.splice(0))
			for (const form of new Set(possibleForms(text))) {
				const start = form.slice(0, secretLengthMin);
				if (this.#forms.get(start)?.push({ form, text }) === undefined) this.#forms.set(start, [{ form, text }]);
			}

		const found: string[] = [];
		for (let at = 0; at + secretLengthMin <= whole.length; at++)
			for (const { form, text } of this.#forms.get(whole.slice(at, at + secretLengthMin)) ?? [])
				if (whole.startsWith(form, at)) found.push(text);
		return found;
	}
}

/** A number counts as its text, because a secret can be one. */
function unwrap(value: unknown): unknown {
	const raw = value instanceof Typed ? value.raw : value;
	return typeof raw === "number" || typeof raw === "bigint" ? String(raw) : raw;
}

function isObject(value: unknown): value is object {
	return typeof value === "object" && value !== null;
}

/** Returns the strings in a value, at any depth. `sprig_set` can make a map that contains itself. */
function listTexts(value: unknown): readonly string[] {
	const found = new Set([value]);
	for (const each of found) {
		if (!isObject(each)) continue;
		for (const member of each instanceof Map ? each.values() : Object.values(each)) found.add(unwrap(member));
	}
	return [...found].filter((each) => typeof each === "string");
}
