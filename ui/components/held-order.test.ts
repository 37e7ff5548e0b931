import { expect, it } from "vitest";
import { applyHeldOrder } from "./held-order.ts";

it("keeps rows in their places, also those that no longer match, and adds new ones at the end", () => {
	const all = ["a", "b", "c", "new"];
	const rowKey = (row: string) => row;
	expect(applyHeldOrder(["c", "removed", "a"], { matching: ["a", "new"], all, rowKey })).toEqual(["c", "a", "new"]);
});
