import { describe, expect, it } from "vitest";
import { updateServiceRecords } from "./services.ts";

const list = (...names: readonly string[]) => names.map((name) => ({ Name: name, Tags: [name, "t"] }));
const answerWith = (records: ReturnType<typeof list>) =>
	Object.fromEntries(records.map(({ Name, Tags }) => [Name, [...Tags].reverse()]).reverse());

describe("a list of services that is read again", () => {
	it("is the same object when nothing has changed", () => {
		const before = list("a", "b");
		expect(updateServiceRecords(answerWith(list("a", "b")), before)).toBe(before);
	});

	it.each([
		["another service", list("a", "b", "c"), [0, 1]],
		["one service instead of another", list("a", "constructor"), [0]],
		["one service less", list("b"), [1]],
		["other tags", [...list("a"), { Name: "b", Tags: ["t"] }], [0]],
	])("keeps the records that have not changed: %s", (_what, now, kept) => {
		const before = list("a", "b");
		const merged = updateServiceRecords(answerWith(now), before);
		expect(merged).toEqual(now);
		expect(before.flatMap((record, at) => (merged.includes(record) ? [at] : []))).toEqual(kept);
	});
});
