import { expect, it } from "vitest";
import { coreSettings, parseCoreList } from "./cores.ts";
import { latencyTable, markdownTable } from "./markdown.ts";
import type { Figures, Row } from "./rows.ts";

it("measures on 1 core, 2 cores and all cores, with the load on the others", () => {
	expect(parseCoreList("0-2,5")).toEqual([0, 1, 2, 5]);
	expect(coreSettings([0, 1, 2, 5])).toEqual([
		{ count: 1, measured: "0", others: "1,2,5" },
		{ count: 2, measured: "0,1", others: "2,5" },
		{ count: 4, measured: "0,1,2,5", others: "0,1,2,5" },
	]);
	expect(coreSettings([3])).toEqual([{ count: 1, measured: "3", others: "3" }]);
});

it("prints ratios above 1 where disco is better, and leaves out rows without figures", () => {
	const row = (name: string, unit: Row["unit"]): Row => ({ name, label: name, unit, durationS: 1 });
	const figures: Readonly<Record<string, Figures>> = {
		"gets 2": { disco: [{ value: 3_000, processorMs: 1 }], peer: [{ value: 1_000, processorMs: 4 }] },
		"gets 1": { disco: [{ value: 1_000, processorMs: 1 }], peer: [{ value: 1_000, processorMs: 2 }] },
		"memory 2": { disco: [{ value: 50 }], peer: [{ value: 100 }] },
	};
	const rows = [row("gets", "per second"), row("memory", "MB"), row("missing", "ms")];
	const table = markdownTable(rows, [1, 2], ({ name }, cores) => figures[`${name} ${cores}`]);
	expect(table.split("\n").slice(2)).toEqual([
		"| gets | 3,000/s | 1,000/s | 3.00 (3.00-3.00) | 4.00 (4.00-4.00) | 1.00 (1.00-1.00) | 2.00 (2.00-2.00) |",
		"| memory | 50.0 MB | 100 MB | 2.00 (2.00-2.00) |  |  |  |",
		"",
	]);
});

it("prints the 99th percentile of both programs, also where disco is behind", () => {
	const row: Row = { name: "gets", label: "gets", unit: "per second", durationS: 1 };
	const figures: Figures = {
		disco: [{ value: 900, processorMs: 1, p99Ms: 120.4 }],
		peer: [{ value: 1_000, processorMs: 2, p99Ms: 3 }],
	};
	expect(latencyTable([row], 2, () => figures).split("\n")[2]).toBe(
		"| gets | 900/s | 1,000/s | 0.900 (0.900-0.900) | 2.00 (2.00-2.00) | 120 | 3.00 |",
	);
});
