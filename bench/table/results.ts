import { mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import type { Figures, Row } from "./rows.ts";

/** The results of previous runs, so that several short runs add up to one table. */
export interface Results {
	find(row: Row, cores: number): Figures | undefined;
	/** Removes the results of these rows for all core counts. */
	forget(rows: readonly Row[]): void;
	/** Stores a row's results and writes the file. */
	store(row: Row, cores: number, figures: Figures): void;
}

/** Reads the file, if it exists. Fails if it is not JSON. */
export function openResults(path: string): Results {
	const figures = new Map<string, Figures>(Object.entries(JSON.parse(read(path)) as Record<string, Figures>));
	const key = ({ name }: Row, cores: number) => `${name} on ${cores}`;
	return {
		find: (row, cores) => figures.get(key(row, cores)),
		forget(rows) {
			const names = new Set(rows.map(({ name }) => name));
			for (const each of figures.keys()) if (names.has(each.replace(/ on \d+$/, ""))) figures.delete(each);
		},
		store(row, cores, found) {
			figures.set(key(row, cores), found);
			mkdirSync(dirname(path), { recursive: true });
			writeFileSync(`${path}.new`, `${JSON.stringify(Object.fromEntries(figures), undefined, "\t")}\n`);
			renameSync(`${path}.new`, path);
		},
	};
}

function read(path: string): string {
	try {
		return readFileSync(path, "utf8");
	} catch (error) {
		if ((error as NodeJS.ErrnoException).code === "ENOENT") return "{}";
		throw error;
	}
}
