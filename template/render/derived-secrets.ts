import { BoundedMap } from "../../lib/collections/bounded-map.ts";
import { possibleForms, secretLengthMin } from "../../lib/secrets/redactor.ts";
import { type GoValue, Typed } from "../gotmpl/index.ts";

/** The maximum number of derived texts that one template keeps. The oldest are dropped first. */
const derivedMax = 10_000;

/**
 * Follows secrets through the functions of a template, so that a changed form, as after `toUpper` or `split`, can be
 * hidden like the secret itself.
 */
export class DerivedSecrets {
	/** The texts of this execution that are a secret, contain one, or were made from one. */
	readonly #texts = new Set<string>();
	/** The forms of `#texts` that a larger text can contain. `#unexpanded` has the texts that are not among them yet. */
	readonly #forms = new Set<string>();
	#unexpanded: string[] = [];
	/** The lists and maps into which a function has split a secret. Their parts may be too short for `#texts`. */
	readonly #parts = new WeakSet<object>();
	/** This outlasts an execution, because a cached loop does not call its functions again. */
	readonly #derived = new BoundedMap<string, true>({ entriesMax: derivedMax });
	#hasNew = false;
	readonly #isPublic: (text: string) => boolean;

	/** `isPublic` returns whether a text stands in the template, so that hiding it would protect nothing. */
	constructor(isPublic: (text: string) => boolean) {
		this.#isPublic = isPublic;
	}

	beginExecution(): void {
		this.#texts.clear();
		this.#forms.clear();
		this.#unexpanded = [];
	}

	/** Records a secret that the execution has read. */
	add(text: string): void {
		if (text.length < secretLengthMin || this.#texts.has(text)) return;
		this.#texts.add(text);
		this.#unexpanded.push(text);
	}

	/** Records a call. `rendersTemplate` is set if its result can contain a secret that no argument has. */
	follow(args: readonly GoValue[], returned: GoValue, rendersTemplate: boolean): void {
		if (this.#texts.size === 0) return;

		const result = unwrap(returned);
		const inputs = args.map(unwrap);
		const secrets = inputs.filter((input) => this.#isSecret(input));
		if (secrets.length === 0) {
			const mayContain = typeof result === "string" && (rendersTemplate || inputs.some(isObject));
			if (mayContain && this.#containsSecret(result)) this.add(result);
			return;
		}

		const texts = listTexts(result);
		const keeps = (secret: unknown) => typeof secret === "string" && texts.some((text) => text.includes(secret));
		if (secrets.every(keeps)) {
			// The secret is recognized as it is, and what surrounds it, such as the other members of a `dict`, stays visible.
			if (typeof result === "string") this.add(result);
			return;
		}

		if (isObject(result)) this.#parts.add(result);
		for (const text of texts) this.#derive(text);
	}

	/** Returns all derived texts if there is a new one since the last call. */
	takeChanged(): readonly string[] | undefined {
		if (!this.#hasNew) return undefined;
		this.#hasNew = false;
		return [...this.#derived.keys()];
	}

	#derive(text: string): void {
		this.add(text);
		if (text.length < secretLengthMin || this.#derived.get(text) || this.#isPublic(text)) return;
		this.#derived.set(text, true);
		this.#hasNew = true;
	}

	#isSecret(value: unknown): boolean {
		return isObject(value) ? this.#parts.has(value) : typeof value === "string" && this.#texts.has(value);
	}

	#containsSecret(text: string): boolean {
		if (this.#texts.has(text)) return true;
		for (const form of this.#unexpanded.splice(0).flatMap(possibleForms)) this.#forms.add(form);
		for (const form of this.#forms) if (text.includes(form)) return true;
		return false;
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
