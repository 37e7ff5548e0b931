import { appendFileSync } from "node:fs";

/** A table of bench/README.md. */
export interface Table {
	/** The name in the page's markers, such as `<!-- NAME: begin -->`. */
	readonly name: string;
	readonly head: readonly string[];
	/** The first cell of each row is its label. */
	readonly rows: readonly (readonly string[])[];
}

/** Prints a table. Within `npm run bench -- all`, also adds it to the file that BENCH_TABLES names. */
export function report(table: Table): void {
	console.log(`\n${table.name}\n\n${toMarkdown(table)}`);

	const file = process.env["BENCH_TABLES"];
	if (file !== undefined) appendFileSync(file, `${JSON.stringify(table)}\n`);
}

export function toMarkdown({ name, head, rows }: Table): string {
	const uneven = rows.find((cells) => cells.length !== head.length);
	if (uneven !== undefined) throw new Error(`the row "${uneven[0]}" of "${name}" does not have ${head.length} cells`);

	return [head, head.map(() => "---"), ...rows].map((cells) => `| ${cells.join(" | ")} |\n`).join("");
}
