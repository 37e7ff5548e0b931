import { expect, it } from "vitest";
import { Failure, runScripted, type Script } from "../../testing/scripted-agent.ts";
import { kvRollback } from "./rollback.ts";

const written = (Index: number) => ({ Index, Value: btoa(`v${Index}`), Flags: Index + 1, Deleted: false });
const deleted = (Index: number) => ({ Index, Value: null, Flags: 0, Deleted: true });
const recreated = [written(10), written(20), deleted(30), written(40)];
const gone = recreated.slice(0, 3);

function rollBack(line: string, history: readonly { Index: number; Deleted: boolean }[], script: Script = {}) {
	const last = history.at(-1);
	return runScripted(kvRollback, line.split(" "), {
		"GET /v1/kv/app": last?.Deleted === false ? [{ ModifyIndex: last.Index, Flags: 0 }] : new Failure(404),
		"GET /v1/kv-history/app": history,
		...script,
	});
}

it.each([
	["the previous value with its flags", "app", recreated, "PUT /v1/kv/app?flags=21&cas=40", "v20"],
	["a deleted key, unless it exists again", "app", gone, "PUT /v1/kv/app?flags=21&cas=0", "v20"],
	["the value of an index", "-index=10 app", recreated, "PUT /v1/kv/app?flags=11&cas=40", "v10"],
	["the value that was current at an index", "-index=29 app", recreated, "PUT /v1/kv/app?flags=21&cas=40", "v20"],
	["an empty value", "app", [{ ...written(10), Value: null }, written(20)], "PUT /v1/kv/app?flags=11&cas=20", ""],
	["a deletion", "-index=30 app", recreated, "DELETE /v1/kv/app?cas=40", ""],
])("restores %s", async (_, line, history, write, body) => {
	expect(await rollBack(line, history)).toMatchObject({ result: 0, writes: [write], bodies: [Buffer.from(body)] });
});

it.each([
	["removes a key that has only its first value", "app", [written(10)], 10, ["DELETE /v1/kv/app?cas=10"]],
	["keeps a key whose earlier values are no longer stored", "app", [written(10)], 5, []],
	["keeps a new key whose value is not stored, because that could not be undone", "app", [], 10, []],
	["keeps a new key if the index is before its history", "-index=9 app", [written(10)], 10, []],
])("%s", async (_, line, history, CreateIndex, writes) => {
	const outcome = await rollBack(line, history, { "GET /v1/kv/app": [{ CreateIndex, ModifyIndex: 10, Flags: 0 }] });
	expect(outcome).toMatchObject({ result: writes.length === 0 ? "KV_NOT_FOUND" : 0, writes });
});

it("changes only the chosen datacenter", async () => {
	expect((await rollBack("-datacenter=dc2 app", recreated)).writes).toEqual([expect.stringContaining("dc=dc2")]);
});

it.each([
	["a deletion is already in effect", "-index=30 app", gone, 0, false],
	["there is no earlier value", "app", [written(10)], "KV_NOT_FOUND", false],
	["the index is older than the history", "-index=9 app", recreated, "KV_NOT_FOUND", true],
	["two keys are given", "app other", recreated, "ARGUMENT_INVALID", false],
])("writes nothing if %s", async (_, line, history, result, suggestsLog) => {
	const outcome = await rollBack(line, history);
	expect(outcome).toMatchObject({ result, writes: [] });
	expect(outcome.stderr.includes("run disco kv log app")).toBe(suggestsLog);
});

it.each(["app", "-index=30 app"])("%s fails if another client writes at the same time", async (line) => {
	const outcome = await rollBack(line, recreated, { "PUT /v1/kv/app": false, "DELETE /v1/kv/app": false });
	expect(outcome).toMatchObject({ result: "KV_CONFLICT", stdout: "" });
	expect(outcome.writes).toHaveLength(1);
});
