import { type Table, toMarkdown } from "./table.ts";

/** The page with the methods and the full tables. */
export const benchmarksPath = "bench/README.md";
/** The page of the manual that repeats some of their rows. */
export const summaryPath = "docs/reference/benchmarks.md";

const blockPattern = /(<!-- (.+): begin -->\n)[\s\S]*?(<!-- \2: end -->)/g;

/** Replaces the text between each pair of markers with its table. Fails unless markers and tables match one to one. */
export function withTables(page: string, tables: readonly Table[]): string {
	const unused = new Map(tables.map((table) => [table.name, table]));
	const text = page.replace(blockPattern, (_block, begin: string, name: string, end: string) => {
		const table = unused.get(name);
		if (table === undefined) throw new Error(`no benchmark has reported the table "${name}"`);

		unused.delete(name);
		return `${begin}\n${toMarkdown(table)}\n${end}`;
	});

	if (unused.size > 0) throw new Error(`the page has no markers for the tables ${[...unused.keys()].join(", ")}`);
	return text;
}

/** Returns the tables between a page's markers. */
export function readTables(page: string): readonly Table[] {
	return [...page.matchAll(blockPattern)].map(([block, , name = ""]) => {
		const lines = block.split("\n").filter((line) => line.startsWith("|"));
		const [head = [], , ...rows] = lines.map((line) => line.slice(2, -2).split(" | "));
		return { name, head, rows };
	});
}
