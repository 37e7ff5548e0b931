import { expect, it } from "vitest";
import { encodeSnapshot } from "../../../agent/fsm/snapshot-encoding.ts";
import { recordTypes } from "../../../agent/fsm/snapshot-records.ts";
import type { StateSnapshot } from "../../../agent/state/index.ts";
import { decodeRecord, isDiscoState, readKvKey, recordNames, stateRecords } from "./state-records.ts";

it("names the records as the state machine writes them", () => {
	expect(Object.fromEntries(recordNames.map((name, type) => [name, type]))).toEqual(recordTypes);
});

it("reads keys and sizes of a state, and tells one that is cut short", () => {
	const long = `${"deep/".repeat(60)}key`;
	const entry = (key: string) => ({
		kind: "kv",
		value: { key, value: new Uint8Array(300), flags: 0n, session: "", lockIndex: 0, createIndex: 1, modifyIndex: 2 },
	});
	const snapshot = { records: [entry("a/b"), entry(long)] } as unknown as StateSnapshot;
	const state = Buffer.concat([...encodeSnapshot(snapshot)]);
	expect(isDiscoState(state)).toBe(true);
	const records = [...stateRecords(state)];
	expect(records.map(({ name, content }) => `${name} ${readKvKey(content)}`)).toEqual(["kv a/b", `kv ${long}`]);
	// The other two bytes are the leading version and the end marker.
	expect(records.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0)).toBe(state.length - 2);
	expect(() => [...stateRecords(state.subarray(0, -10))]).toThrow(/truncated/);
});

it("reads every field that the state machine writes", () => {
	const records = [
		{
			kind: "kv",
			value: {
				key: "a",
				value: Uint8Array.of(1, 2),
				flags: 2n ** 63n,
				session: "s",
				lockIndex: 3,
				createIndex: 300,
				modifyIndex: 70_000,
			},
		},
		{ kind: "kv-revision", value: { key: "a", index: 9, timeMs: 1_000, author: "ops", flags: 5n } },
		{ kind: "node", value: { node: "läuft" } },
		{ kind: "authority", value: { trustDomain: "a.consul", privateKey: "secret" } },
	];
	const state = Buffer.concat([...encodeSnapshot({ records } as unknown as StateSnapshot)]);
	expect([...stateRecords(state)].map(decodeRecord)).toEqual([
		{ Key: "a", Flags: 2n ** 63n, Value: "AQI=", Session: "s", CreateIndex: 300, ModifyIndex: 70_000, LockIndex: 3 },
		{ Key: "a", Index: 9, Time: "1970-01-01T00:00:01.000Z", Author: "ops", Flags: 5n, Deleted: true, Value: null },
		{ node: "läuft" },
		{ trustDomain: "a.consul", privateKey: "(hidden)" },
	]);
});
