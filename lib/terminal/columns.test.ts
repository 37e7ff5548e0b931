import { expect, it } from "vitest";
import { fittedColumns, formatColumns } from "./columns.ts";

const rows = [
	["Node", "Address"],
	["n\nforged\t\x1b[2J", "10.0.0.1\r"],
];

it("keeps each row on one line, and shows control characters", () => {
	expect(formatColumns(rows)).toBe("Node                Address\nn\\nforged\\t\\x1b[2J  10.0.0.1\\r\n");
});

it("shows control characters in a narrow terminal, too", () => {
	expect(fittedColumns(rows, { width: 25, expendable: [] })).toBe("n\\nforged\\t\\x1b[2J\n  Address  10.0.0.1\\r\n");
});
