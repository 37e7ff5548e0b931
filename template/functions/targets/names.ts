import { createHash } from "node:crypto";

/**
 * Describes which names a target (the program or format that a rendered file is for) accepts, and how to adapt other
 * names.
 */
export interface NameRule {
	/** Matches characters that must be replaced by `_`. */
	readonly invalidCharacters: RegExp;
	/** Transforms the name before characters are replaced. */
	readonly prepare?: (name: string) => string;
	/** Normalizes a name, so that names that the target treats as equal become identical. */
	readonly normalize?: (name: string) => string;
	/** Maximum length; longer names are truncated. */
	readonly lengthMax: number;
}

const lowerCase = (name: string) => name.toLowerCase();

/**
 * The length limit for most names. HAProxy rejects lines with more than 2,048 characters, and a line can contain a name
 * several times.
 */
const lengthMax = 128;

/** Names of services in proxy configurations, where they are also used as the start of a host name. */
export const hostNames: NameRule = {
	invalidCharacters: /[^A-Za-z0-9_.-]|^[.-]|\.(?=\.|$)/g,
	normalize: lowerCase,
	lengthMax,
};

/** Names of servers in a backend. */
export const serverNames: NameRule = { invalidCharacters: /[^A-Za-z0-9_.:-]|^[.:-]/g, lengthMax };

/** Names of Prometheus labels: letters, digits and `_`. */
export const labelNames: NameRule = { invalidCharacters: /[^A-Za-z0-9_]|^(?=[0-9])/g, lengthMax };

/** Names of properties in a declaration for F5's AS3. */
export const propertyNames: NameRule = {
	prepare: (name) => (/^[A-Za-z]/.test(name) ? name : `n${name}`),
	invalidCharacters: /[^A-Za-z0-9_]/g,
	lengthMax: 64,
};

/** Names of environment variables, in upper case. */
export const variableNames: NameRule = {
	prepare: (name) => name.replace(/[^A-Za-z0-9]+/g, "_").toUpperCase(),
	invalidCharacters: /^(?=[0-9])/g,
	lengthMax: 1_000,
};

/** Names in an INI file as `SECTION/NAME`. Many programs ignore the case of NAME. */
export const iniNames: NameRule = {
	invalidCharacters: /[[\]=:;#"'\\\p{Cc}\u2028\u2029]|(?<=^|\/)\s|\s(?=$|\/)/gu,
	normalize: (name) => name.replace(/\/.*/s, lowerCase),
	lengthMax: 1_000,
};

/** Names that are written in quotes, so all characters are allowed. The pattern `(?!)` never matches. */
export const anyNames: NameRule = { invalidCharacters: /(?!)/g, lengthMax: Number.POSITIVE_INFINITY };

/**
 * Returns the name in a form that the target accepts. If no letters or digits would remain, returns a hash of the name.
 */
function toSafeName(rule: NameRule, name: string): string {
	const replaced = (rule.prepare?.(name) ?? name).replace(rule.invalidCharacters, "_");
	if (rule !== anyNames && !/[\p{L}\p{N}]/u.test(replaced)) return `n${shortHash(name)}`;
	if (replaced.length <= rule.lengthMax) return replaced;

	// A truncated name ends in a hash of the original, so that names with the same beginning stay distinct.
	const hashSuffix = `_${shortHash(name)}`;
	return replaced.slice(0, rule.lengthMax - hashSuffix.length) + hashSuffix;
}

function shortHash(text: string): string {
	return createHash("sha256").update(text).digest("hex").slice(0, 8);
}

/** A name to write, and a suffix that distinguishes it from other entries with the same name. */
export interface NameRequest {
	readonly name: string;
	/** Appended to the name if another entry has the same name. */
	readonly distinction?: string;
}

/** The name under which an entry is written. */
export interface AssignedName {
	readonly safe: string;
	/** Whether another entry had already taken the preferred name. */
	readonly clashes: boolean;
}

/**
 * Returns a unique safe name for each entry. Names that need no change are assigned first, and among them the lowercase
 * ones, so that a new entry with an unusual name never causes an existing one to be renamed.
 */
export function assignUniqueNames(rule: NameRule, entries: readonly NameRequest[]): readonly AssignedName[] {
	if (rule === anyNames) return entries.map(({ name }) => ({ safe: name, clashes: false }));

	const preferred = entries.map(({ name }) => toSafeName(rule, name));
	// Entries with a lower rank choose their names first.
	const ranks = entries.map(({ name }, at) => {
		if (preferred[at] !== name) return 2;
		return name === name.toLowerCase() ? 0 : 1;
	});

	const taken = new Set<string>();
	const tryClaim = (name: string) => {
		const key = rule.normalize?.(name) ?? name;
		if (taken.has(key)) return false;
		taken.add(key);
		return true;
	};

	const assigned: AssignedName[] = [];
	const order = entries.map((_, at) => at).sort((a, b) => (ranks[a] ?? 0) - (ranks[b] ?? 0) || a - b);
	for (const at of order) {
		const { name, distinction = "" } = entries[at] as NameRequest;
		let safe = preferred[at] ?? "";
		const clashes = !tryClaim(safe);
		if (clashes) {
			const suffix = distinction === "" ? shortHash(name) : distinction;
			const stem = safe;
			safe = toSafeName(rule, `${stem}-${suffix}`);
			for (let attempt = 2; !tryClaim(safe); attempt++)
				safe = toSafeName(rule, `${stem}-${shortHash(`${name} ${suffix} ${attempt}`)}`);
		}
		assigned[at] = { safe, clashes };
	}

	return assigned;
}
