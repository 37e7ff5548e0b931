import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { comparison, figure } from "./report/cells.ts";
import { headlineTable, judgeHeadline } from "./report/headlines.ts";
import { benchmarksPath, readTables, summaryPath, withTables } from "./report/pages.ts";
import { summaryTables } from "./report/summary.ts";

it("prints the median with its range, and no range for equal samples", () => {
	expect(figure("ms", [12.34, 11, 1_421.9])).toBe("12.3 ms (11-1,420)");
	expect(figure("/s", [23_840, 23_840])).toBe("23,800/s");
});

it.each([
	["/s", 3_000, 1_000, "3.0 times better"],
	["/CPU s", 900, 1_000, "1.1 times worse"],
	["ms", 3_000, 1_000, "3.0 times worse"],
	["MB", 1, 25, "25 times better"],
	["s", 1.02, 1, "equal"],
	["%", 0, 4, "better"],
	["", 0, 0, "equal"],
] as const)("judges the unit %j with %d against %d as %s", (unit, disco, peer, verdict) => {
	expect(comparison(unit, [disco], [peer])[2]).toBe(verdict);
});

it.each([
	[0.1, "worse"],
	[0.2, "5.0 times worse"],
])("divides by %d only if the clock can resolve it", (peer, verdict) => {
	expect(comparison("%", [1], [peer], 0.2)[2]).toBe(verdict);
});

it.each([[[]], [[1, Number.NaN]], [[Number.POSITIVE_INFINITY]], [[-1]]])("rejects the samples %j", (samples) => {
	expect(() => figure("ms", samples)).toThrow("not a valid measurement");
});

it("replaces only the tables of a page, and fails for a table or a marker that is left over", () => {
	const page = "before\n<!-- A: begin -->\nold\n<!-- A: end -->\nafter\n";
	const table = { name: "A", head: ["", "x"], rows: [["costs $1", "2"]] };

	expect(readTables(withTables(page, [table]))).toEqual([table]);
	expect(withTables(page, [table])).toMatch(/^before\n<!-- A: begin -->\n\n\|.*\|\n\n<!-- A: end -->\nafter\n$/s);
	expect(() => withTables(page, [])).toThrow('the table "A"');
	expect(() => withTables(page, [table, { ...table, name: "B" }])).toThrow("no markers for the tables B");
});

it.each([
	["4,400/s (3,870-4,900)", "4,030/s (3,680-4,210)", "1.1 times better", "1.1 times better"],
	["161 MB", "110 MB", "1.5 times worse", "1.5 times worse"],
	["20 of 6,619 failed", "10 of 100 failed", undefined, "better"],
	["0.8 %", "0.7 %", undefined, "worse"],
	["0 of 10 failed", "0 of 20 failed", undefined, "equal"],
])("judges the headline %s against %s", (disco, peer, ratio, verdict) => {
	expect(judgeHeadline(disco, peer, ratio)).toBe(verdict);
});

it("has the same figures in the README and the manual as in the benchmarks", () => {
	const tables = readTables(readFileSync(benchmarksPath, "utf8"));
	expect(readTables(readFileSync("README.md", "utf8"))).toEqual([headlineTable(tables)]);
	expect(readTables(readFileSync(summaryPath, "utf8"))).toEqual(summaryTables(tables));
});

it("has only ratios in the benchmarks that follow from the two figures before them", () => {
	const rows = readTables(readFileSync(benchmarksPath, "utf8")).flatMap((table) => table.rows);
	const ratios = rows.flatMap((cells) =>
		cells.flatMap((cell, at) => (cell.includes(" times ") && at > 2 ? [cells.slice(at - 2, at + 1)] : [])),
	);
	expect(ratios.length).toBeGreaterThan(50);

	for (const cells of ratios) {
		const [disco = 0, peer = 0, ratio] = cells.map((cell) => Number.parseFloat(cell.replaceAll(",", "")));
		const factor = Math.max(disco / peer, peer / disco);
		expect(Number(factor.toFixed(factor < 10 ? 1 : 0)), cells.join(" | ")).toBe(ratio);
	}
});
