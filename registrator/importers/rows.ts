import type { Neighbours, Options } from "./translation.ts";

/**
 * What disco does with a label, variable or file of another balancer.
 *
 * - `translated`: it becomes part of the route.
 * - `closes`: it disables the route (fails closed), because serving the route without it might be unsafe.
 * - `warns`: the route is served without it, with a warning.
 * - `ignored`: the route is served without it, silently.
 */
export type Outcome = "translated" | "closes" | "warns" | "ignored";

/** One label of a middleware, together with its context. */
export interface MiddlewareLabel {
	readonly key: string;
	readonly value: string;
	readonly middleware: string;
	/** All labels of the middleware. */
	readonly settings: ReadonlyMap<string, string>;
	/** The hosts and paths in the router's rule. Both are absent for an option set, because any router may use it. */
	readonly hosts?: readonly string[];
	readonly paths?: readonly string[];
	readonly neighbours?: Neighbours | undefined;
	readonly isSecure: boolean;
}

/** A row of the table in table.ts, which says what happens to a group of labels. */
export interface Row {
	readonly outcome: Outcome;
	/** The names that the row covers. A trailing `*` matches any text. */
	readonly names: readonly string[];
	/** The text for the manual. Problems and warnings quote it, without the backticks. */
	readonly note: string;
	/** The lower-case values with which the label has no effect, so that it causes neither a problem nor a warning. */
	readonly unless?: readonly string[];
	/** Translates a middleware label. If it returns undefined, the label disables the route. */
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

function rowFactory(outcome: Outcome) {
	/** `names` is a space-separated list, in which `a.{b,c}` stands for `a.b a.c`. */
	return (names: string, note: string, extra: Pick<Row, "unless" | "options"> = {}): Row => ({
		outcome,
		names: names.split(" ").flatMap((name) => {
			const [start = "", ends = ""] = name.split(/[{}]/);
			return ends.split(",").map((end) => start + end);
		}),
		note,
		...extra,
	});
}

export const translated = rowFactory("translated");
export const disables = rowFactory("closes");
export const warns = rowFactory("warns");
export const ignored = rowFactory("ignored");

const indexes = new WeakMap<Section, readonly (readonly [name: string, row: Row])[]>();

/** Returns the first row that matches this name, ignoring case. */
export function findRow(section: Section, name: string): Row | undefined {
	const index =
		indexes.get(section) ?? section.rows.flatMap((row) => row.names.map((each) => [each.toLowerCase(), row] as const));
	indexes.set(section, index);

	const key = name.toLowerCase();
	return index.find(([each]) => (each.endsWith("*") ? key.startsWith(each.slice(0, -1)) : key === each))?.[1];
}

/** The messages about the labels that are not translated. Problems disable the route, and warnings do not. */
export interface Findings {
	readonly problems: readonly string[];
	readonly warnings: readonly string[];
}

/**
 * Looks up labels in a section, and reports those that are not translated. The messages omit the values, which may be
 * secrets.
 */
export function checkLabels(section: Section, labels: Iterable<readonly [name: string, value: string]>): Findings {
	const problems: string[] = [];
	const warnings: string[] = [];
	for (const [name, value] of labels) {
		const row = findRow(section, name);
		const outcome = row?.outcome ?? section.unknown;
		if ((outcome !== "closes" && outcome !== "warns") || row?.unless?.includes(value.toLowerCase())) continue;

		const text = row === undefined ? "is not known" : `is not translated: ${row.note.replaceAll("`", "")}`;
		(outcome === "closes" ? problems : warnings).push(`${displayName(name)} ${text}`);
	}
	return { problems, warnings };
}

/**
 * Returns a name that is safe to show, by cutting it at the first unusual character. If a user typed a colon instead of
 * an equals sign, the rest of the name is really the value, which may be a secret.
 */
export function displayName(name: string): string {
	return name.replace(/[^\w.[\]-].*/s, "...").slice(0, 120);
}
