import { expect, test } from "vitest";
import { CaTable } from "./ca-table.ts";
import { withKeptEnrollment } from "./kept-enrollment.ts";
import { restoreInto } from "./snapshot-tables.ts";

test("a second CA does not replace the first", () => {
	const table = new CaTable();
	expect([table.create(1, {} as never), table.create(2, {} as never)]).toEqual([true, false]);
	expect(table.get().index).toBe(1);
});

test("a restore into an open cluster keeps the snapshot's own agents and CA", () => {
	const restored = {} as never;
	const open = { enrollment: { get: () => ({ value: undefined }) } } as never;
	expect(withKeptEnrollment(restored, open, { accessorId: "" })).toBe(restored);
});

test("a snapshot without indexes is refused", () => {
	expect(() => restoreInto({} as never, () => {}).finish()).toThrow("truncated");
});
