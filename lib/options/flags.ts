import { tryParseDurationMs } from "../duration.ts";
import { DiscoError } from "../errors.ts";
import { wrapWithLabel } from "../terminal/wrap.ts";
import { nearest } from "../text/nearest.ts";
import { findEquivalentFlag } from "./equivalent-flags.ts";

/**
 * A command-line option in the syntax of Go's `flag` package, which Consul, consul-template, envconsul and registrator
 * use: `-name value`, `-name=value`, `--name value`. A `bool` needs no value, but can be written as `-name=false`. A
 * `list` can be repeated. A `duration` is returned in milliseconds.
 */
export interface FlagSpec {
	readonly kind: "bool" | "string" | "int" | "duration" | "list";
	/** One line of help text. */
	readonly usage: string;
	/** Placeholder for the value in the help text (default: the kind of value). */
	readonly placeholder?: string;
	/**
	 * Makes the option's value optional, and is the value to use if it is omitted. An explicit value must then be
	 * attached with `=`, as with a `bool`.
	 */
	readonly alone?: string;
	/** Other names of the same option, such as old ones; not shown in the help text. */
	readonly aliases?: readonly string[];
	/** Accepted, but not shown in the help text. */
	readonly hidden?: boolean;
}

export type FlagSpecs = Readonly<Record<string, FlagSpec>>;

type FlagValue<Spec extends FlagSpec> = Spec["kind"] extends "bool"
	? boolean
	: Spec["kind"] extends "int" | "duration"
		? number
		: Spec["kind"] extends "list"
			? readonly string[]
			: string;

export interface ParsedFlags<Specs extends FlagSpecs> {
	/**
	 * The options that were given. For a repeated option the last value wins, except that a `list` keeps all values in
	 * order.
	 */
	readonly values: { readonly [Name in keyof Specs]?: FlagValue<Specs[Name]> };
	/**
	 * Every option in command-line order, for the few whose effect depends on earlier options. `text` is the unparsed
	 * value, and `alias` is the spelling that was used, if it differs from `name`.
	 */
	readonly inOrder: readonly { readonly name: keyof Specs & string; readonly text: string; readonly alias?: string }[];
	/** The positional arguments. */
	readonly rest: readonly string[];
	/** Whether `-h`, `-help` or `--help` was given. It stays false if `specs` defines these as ordinary options. */
	readonly help: boolean;
}

/** Matches `-name` or `--name`, with an optional `=value`. Any other word is a positional argument. */
const optionPattern = /^--?([^-=][^=]*)(?:=([\s\S]*))?$/;
const negativeNumberPattern = /^-\.?\d/;

/**
 * Parses options up to the first positional argument, as Go's `flag.Parse` does. With `anywhere`, it also parses
 * options between and after the arguments, up to `--`. Negative numbers then count as arguments. `advice` says, for
 * options that this program lacks, what to do instead.
 *
 * Errors: `FLAG_UNKNOWN`, `FLAG_VALUE_MISSING`, `FLAG_VALUE_INVALID`. Each message includes the option, the value and
 * what was expected.
 */
export function parseFlags<const Specs extends FlagSpecs>(
	args: readonly string[],
	specs: Specs,
	{ anywhere = false, advice }: { readonly anywhere?: boolean; readonly advice?: ReadonlyMap<string, string> } = {},
): ParsedFlags<Specs> {
	const namesBySpelling = indexSpellings(specs);
	const values: Record<string, unknown> = {};
	const inOrder: { name: string; text: string; alias?: string }[] = [];
	const positionals: string[] = [];
	let position = 0;
	let help = false;

	while (position < args.length) {
		const word = args[position] ?? "";
		if (word === "--") {
			position++;
			break;
		}

		const match = optionPattern.exec(word);
		if (match === null && !anywhere) break;
		position++;
		if (match === null || (anywhere && negativeNumberPattern.test(word))) {
			positionals.push(word);
			continue;
		}

		const [, spelling = "", attachedValue] = match;
		const name = namesBySpelling.get(spelling);
		if (name === undefined) {
			if (spelling === "h" || spelling === "help") {
				help = true;
				continue;
			}
			const hint = advice?.has(spelling) ? `; ${advice.get(spelling)}` : formatSuggestion(spelling, namesBySpelling);
			throw new DiscoError("FLAG_UNKNOWN", `unknown option -${spelling}${hint}`);
		}

		// The value comes after `=` or, if the option requires a value, from the next word.
		const spec = specs[name] as FlagSpec;
		let text = attachedValue ?? implicitValue(spec);
		if (text === undefined) {
			text = args[position];
			if (text === undefined) throw new DiscoError("FLAG_VALUE_MISSING", `option -${spelling} needs a value`);
			position++;
		}

		inOrder.push({ name, text, ...(spelling === name ? {} : { alias: spelling }) });
		const value = parseValue(spec, spelling, text);
		if (spec.kind === "list") values[name] = [...((values[name] as string[] | undefined) ?? []), value];
		else values[name] = value;
	}

	return {
		values: values as ParsedFlags<Specs>["values"],
		inOrder,
		rest: [...positionals, ...args.slice(position)],
		help,
	};
}

/** Maps every accepted spelling, including aliases, to the option's name in `specs`. */
function indexSpellings(specs: FlagSpecs): ReadonlyMap<string, string> {
	const names = new Map<string, string>();
	for (const [name, spec] of Object.entries(specs)) {
		for (const spelling of [name, ...(spec.aliases ?? [])]) names.set(spelling, name);
	}
	return names;
}

/** Returns the value of an option that is written without one, or undefined if the option requires a value. */
function implicitValue(spec: FlagSpec): string | undefined {
	if (spec.alone !== undefined) return spec.alone;
	return spec.kind === "bool" ? "true" : undefined;
}

/** Parses a boolean in the forms that Go's `strconv.ParseBool` accepts. Returns undefined for anything else. */
export function parseBool(text: string): boolean | undefined {
	if (/^(?:1|t|T|true|TRUE|True)$/.test(text)) return true;
	if (/^(?:0|f|F|false|FALSE|False)$/.test(text)) return false;
	return undefined;
}

function parseValue(spec: FlagSpec, name: string, text: string): unknown {
	switch (spec.kind) {
		case "bool": {
			const value = parseBool(text);
			if (value === undefined) throw invalidValueError(name, text, "true or false");
			return value;
		}
		case "int":
			if (!/^[+-]?\d+$/.test(text)) throw invalidValueError(name, text, "a whole number");
			return Number(text);
		case "duration": {
			const value = tryParseDurationMs(text);
			if (value === undefined) throw invalidValueError(name, text, "a duration such as 10s or 1m30s");
			return value;
		}
		case "string":
		case "list":
			return text;
	}
}

function invalidValueError(name: string, text: string, expected: string): DiscoError {
	return new DiscoError("FLAG_VALUE_INVALID", `option -${name}: "${text}" is not ${expected}`);
}

/**
 * Returns ` (did you mean -x?)` if this program spells the option differently than another of ours, or if a known name
 * is within two edits of the unknown one. Otherwise it returns an empty string.
 */
function formatSuggestion(unknown: string, names: ReadonlyMap<string, string>): string {
	const best = findEquivalentFlag(unknown, names) ?? nearest(unknown, names.keys());
	return best === undefined ? "" : ` (did you mean -${best}?)`;
}

/** No line of a help text is wider than this. */
export const helpWidthMax = 100;

/**
 * Formats the options for a help text, in two columns and in the order of `specs`. A long description wraps within its
 * column.
 */
export function flagsHelp(specs: FlagSpecs, lineWidth = helpWidthMax): string {
	const rows = Object.entries(specs)
		.filter(([, spec]) => spec.hidden !== true)
		.map(([name, spec]) => {
			const placeholder = spec.placeholder ?? (spec.kind === "list" ? "value" : spec.kind);
			const value = spec.kind === "bool" ? "" : ` <${placeholder}>`;
			const suffix = spec.alone === undefined ? value : `[=${spec.placeholder}]`;
			return [`  -${name}${suffix}`, spec.usage] as const;
		});

	// Limit the width of the left column. If an option does not fit, its description goes on the next line.
	const width = Math.min(34, Math.max(...rows.map(([left]) => left.length)));
	return rows
		.map(([left, usage]) => {
			const [ownLine, label] = left.length > width ? [`${left}\n`, ""] : ["", left];
			return ownLine + wrapWithLabel(label.padEnd(width + 2), usage, lineWidth).trimEnd();
		})
		.join("\n");
}
