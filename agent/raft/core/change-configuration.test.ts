import { expect, test } from "vitest";
import { changeConfiguration } from "./change-configuration.ts";
import { applyConfigurationChange, type ConfigurationChange } from "./configuration.ts";
import { raftRules } from "./rules.ts";
import { startTransfer } from "./transfer.ts";

const servers = [
	{ id: "a", address: "a:1", voter: true },
	{ id: "b", address: "b:1", voter: false },
];
const committed = { index: 3, configuration: { servers } };
const leader = {
	leading: { firstIndex: 5 },
	commitIndex: 5,
	configurations: [committed],
	options: { rules: raftRules, self: { id: "a" } },
};
const transferring = { leading: { firstIndex: 5, transfer: {} } };

test.each([
	["on a follower", { leading: undefined }, 0, "leader"],
	["during a transfer", transferring, 0, "transfer"],
	["before the previous change is committed", { configurations: [committed, committed] }, 0, "not committed yet"],
	["before the leader has committed an entry", { commitIndex: 4 }, 0, "only just elected"],
	["from an outdated list", {}, 2, "last changed at index 3"],
	["without an index, if no voter would remain", {}, 0, "no voter"],
	["if no voter would remain", {}, 3, "no voter"],
])("the servers cannot be changed %s", (_, fields, previousIndex, reason) => {
	const state = { ...leader, ...fields } as never;
	expect(() => changeConfiguration(state, { kind: "remove", id: "a" }, previousIndex)).toThrow(reason);
});

test.each<[ConfigurationChange, string]>([
	[{ kind: "demote-voter", id: "a" }, "no voter"],
	[{ kind: "add-voter", id: "c", address: "a:1" }, "used twice"],
	[{ kind: "add-voter", id: "", address: "c:1" }, "empty id"],
	[{ kind: "add-voter", id: "c", address: "" }, "empty address"],
])("refuses %j", (change, reason) => {
	expect(() => applyConfigurationChange({ servers }, change)).toThrow(reason);
});

test("one server cannot have two votes, and a voter that joins again keeps its vote", () => {
	const rejoin = { kind: "add-non-voter", id: "a", address: "a:1" } as const;
	const twice = { servers: [...servers, { id: "b", address: "c:1", voter: true }] };
	expect(() => applyConfigurationChange(twice, rejoin)).toThrow("used twice");
	expect(applyConfigurationChange({ servers }, rejoin)).toEqual({ servers });
});

test.each([
	[{ leading: undefined }, "b", "leader"],
	[transferring, "b", "another transfer"],
	[{}, undefined, "no other voter"],
	[{}, "b", "not one of the other voters"],
	[{}, "a", "not one of the other voters"],
])("with %j, leadership does not move to %s", (fields, target, reason) => {
	expect(() => startTransfer({ ...leader, ...fields } as never, target, "")).toThrow(reason);
});
