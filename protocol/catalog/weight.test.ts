import { expect, it } from "vitest";
import { parseWeight } from "./service-meta.ts";

it("accepts whole numbers from 1 to 65535, also as files keep them", () => {
	expect(["1", "65535", '"9"', " 9\r"].map(parseWeight)).toEqual([1, 65_535, 9, 9]);
	for (const text of [undefined, "", "0", "65536", "-1", "0.5", "10%", "1e3"])
		expect(parseWeight(text)).toBeUndefined();
});
