import { expect, it } from "vitest";
import { inOrder } from "./held-order.ts";

it("keeps rows in their places, also those that no longer match, and adds new ones at the end", () => {
	const all = ["a", "b", "c", "new"];
	const keyOf = (row: string) => row;
	expect(inOrder(["c", "removed", "a"], { matching: ["a", "new"], all, keyOf })).toEqual(["c", "a", "new"]);
});
