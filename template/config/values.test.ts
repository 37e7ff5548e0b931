import { describe, expect, it } from "vitest";
import { parseWait, resolveWaitConfig } from "./values.ts";

describe("-wait MIN[:MAX]", () => {
	it.each([
		["5s", { enabled: true, minMs: 5_000, maxMs: 20_000 }],
		["1s:3s", { enabled: true, minMs: 1_000, maxMs: 3_000 }],
		["", { enabled: false }],
	])("%j", (text, wanted) => expect(parseWait(text, "-wait")).toEqual(wanted));

	it.each([
		["5s:1s", "MIN:MAX"],
		["-5s", "MIN:MAX"],
		["1s:2s:3s", "MIN:MAX"],
		["soon", "MIN:MAX"],
	])("%j is an error", (text, message) => expect(() => parseWait(text, "-wait")).toThrow(message));

	it("fills in four times the minimum", () => {
		expect(resolveWaitConfig({ minMs: 100 })).toEqual({ minMs: 100, maxMs: 400 });
		expect(resolveWaitConfig({ enabled: false, minMs: 100 })).toBeUndefined();
		expect(resolveWaitConfig({})).toBeUndefined();
	});
});
