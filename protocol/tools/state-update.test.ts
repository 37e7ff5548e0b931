import { expect, it } from "vitest";
import { FakeClock } from "../../lib/env/testing/index.ts";
import type { ToolChange, ToolFile } from "../api/index.ts";
import { ChangeLog } from "./change-log.ts";
import { applyUpdate, areSameChanges, toUpdate } from "./state-update.ts";

const change = (Index: number): ToolChange => ({ Service: "a", Instance: "", Target: "", Since: 0, Index, Steps: [] });
const file = (...names: string[]) =>
	({ Uses: names.map((Name) => ({ Kind: "service", Name })) }) as unknown as ToolFile;
const history = (...indexes: number[]) => ({ Files: [], Changes: indexes.map(change) });

it.each([
	{ name: "a new entry", before: [1, 2], after: [1, 2, 3], sent: [3] },
	{ name: "a new entry that displaces the oldest", before: [1, 2], after: [2, 3], sent: [3] },
	{ name: "a replaced entry", before: [1, 2, 3], after: [1, 9, 3], sent: [9, 3] },
	{ name: "an unrelated history", before: [1, 2], after: [3, 4], sent: [3, 4] },
	{ name: "an emptied history", before: [1], after: [], sent: [] },
	{ name: "the same history", before: [1, 2], after: [1, 2], sent: [] },
])("encodes and restores $name", ({ before, after, sent }) => {
	const { Kept, ...update } = toUpdate(history(...before), history(...after));

	expect(update.Changes.map(({ Index }) => Index)).toEqual(sent);
	expect(applyUpdate(history(...before), update, Kept)).toEqual(history(...after));
});

it("sends only the lists of uses that have changed", () => {
	const before = { Files: [file("a"), file("b"), file("c")] };
	const after = { Files: [file("a"), file("b", "x"), file(), file("d")] };
	const { Kept, ...update } = toUpdate(before, after);

	expect(update.Files).toEqual([file(), file("b", "x"), file(), file("d")]);
	expect(applyUpdate(before, update, Kept)).toEqual(after);
});

it("refuses to keep parts that do not exist", () => {
	expect(applyUpdate(history(1), history(), { ChangesStart: 0, ChangesCount: 2, Uses: [] })).toBeUndefined();
	expect(applyUpdate(history(1), history(), { ChangesStart: 0, ChangesCount: 1, Uses: [0] })).toBeUndefined();
});

it("sends an entry of the log again when it has gained a step", () => {
	const log = new ChangeLog(new FakeClock());
	log.add({ Service: "a" }, ["render"], [1, 2]);
	const addStep = log.add({ Service: "b" }, ["render"], [1, 2]);
	const before = log.changes;
	addStep("command");

	expect(areSameChanges(before, log.changes)).toBe(false);
	const update = toUpdate({ Files: [], Changes: before }, { Files: [], Changes: log.changes });
	expect(update.Changes).toMatchObject([{ Service: "b", Steps: [{ Name: "render" }, { Name: "command" }] }]);
});
