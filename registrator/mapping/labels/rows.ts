import type { Neighbours, Options } from "./translation.ts";

/** The outcome of a label, variable or file of another balancer. */
export type Outcome = "translated" | "closes" | "warns" | "ignored";

/** A label of a middleware, with what it is part of. */
export interface MiddlewareLabel {
	readonly key: string;
	readonly value: string;
	readonly middleware: string;
	/** All labels of the middleware. */
	readonly settings: ReadonlyMap<string, string>;
	/** The hosts and paths of the router's rule. A set of options has neither, because any router may use it. */
	readonly hosts?: readonly string[];
	readonly paths?: readonly string[];
	readonly neighbours?: Neighbours | undefined;
	readonly isSecure: boolean;
}

export interface Row {
	readonly outcome: Outcome;
	/** A `*` at the end stands for any text. */
	readonly names: readonly string[];
	/** The text for the manual. Problems and warnings repeat it, without the backticks. */
	readonly note: string;
	/** Values that have no effect, in lower case. */
	readonly unless?: readonly string[];
	/** Translates a label of a middleware. If it returns undefined, the label closes the route. */
	readonly options?: (label: MiddlewareLabel) => Options | undefined;
}

export interface Section {
	readonly title: string;
	/** The text before the table in the manual. */
	readonly introduction: string;
	/** The outcome of names that have no row. */
	readonly unknown?: "closes" | "warns";
	readonly rows: readonly Row[];
}

function rowWith(outcome: Outcome) {
	/** `names` are separated by blanks, and `a.{b,c}` stands for `a.b a.c`. */
	return (names: string, note: string, more: Pick<Row, "unless" | "options"> = {}): Row => ({
		outcome,
		names: names.split(" ").flatMap((name) => {
			const [start = "", ends = ""] = name.split(/[{}]/);
			return ends.split(",").map((end) => start + end);
		}),
		note,
		...more,
	});
}

export const translated = rowWith("translated");
export const closes = rowWith("closes");
export const warns = rowWith("warns");
export const ignored = rowWith("ignored");

const indexes = new WeakMap<Section, readonly (readonly [name: string, row: Row])[]>();

/** Returns the first row that has this name, in any letter case. */
export function rowOf(section: Section, name: string): Row | undefined {
	const index =
		indexes.get(section) ?? section.rows.flatMap((row) => row.names.map((each) => [each.toLowerCase(), row] as const));
	indexes.set(section, index);
	const key = name.toLowerCase();
	return index.find(([each]) => (each.endsWith("*") ? key.startsWith(each.slice(0, -1)) : key === each))?.[1];
}

/** The messages about the labels that are not translated. */
export interface Findings {
	readonly problems: readonly string[];
	readonly warnings: readonly string[];
}

/** Looks labels up in a section. The messages have no values, because these may be secrets. */
export function findingsOf(section: Section, labels: Iterable<readonly [name: string, value: string]>): Findings {
	const problems: string[] = [];
	const warnings: string[] = [];
	for (const [name, value] of labels) {
		const row = rowOf(section, name);
		const outcome = row?.outcome ?? section.unknown;
		if ((outcome !== "closes" && outcome !== "warns") || row?.unless?.includes(value.toLowerCase())) continue;
		const text = row === undefined ? "is not known" : `is not translated: ${row.note.replaceAll("`", "")}`;
		(outcome === "closes" ? problems : warnings).push(`${shownName(name)} ${text}`);
	}
	return { problems, warnings };
}

/** Returns the plain beginning of a name. If a user wrote a colon instead of the equals sign, the rest is the value. */
export function shownName(name: string): string {
	return name.replace(/[^\w.[\]-].*/s, "...").slice(0, 120);
}
