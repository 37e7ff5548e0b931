import { expect, test } from "vitest";
import { isNewerThan } from "./order-records.ts";

test("a copy from another CA does not replace the stored certificate", () => {
	const copy = { authority: "a" } as never;
	expect([isNewerThan(copy, undefined, "a"), isNewerThan(copy, undefined, "b")]).toEqual([true, false]);
});
