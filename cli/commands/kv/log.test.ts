import { expect, it } from "vitest";
import { runScripted } from "../../testing/scripted-agent.ts";
import { kvLog } from "./log.ts";

const listKeys = "GET /v1/disco/kv-history-keys/app/";
const revision = (Key: string, Index: number, value?: string) => ({
	...{ Key, Index, Flags: 0, Time: "2026-01-02T03:04:05.000Z", Author: "ann", Note: "" },
	...{ Deleted: value === undefined, Value: value === undefined ? null : btoa(value) },
});

it("lists the changes below a prefix in their order, also those of a deleted key", async () => {
	const { result, stdout } = await runScripted(kvLog, ["app/"], {
		[listKeys]: ["app/a", "app/b"],
		"GET /v1/kv-history/app/a": [revision("app/a", 10, "one"), revision("app/a", 30)],
		"GET /v1/kv-history/app/b": [revision("app/b", 20, "two")],
	});

	const rows = stdout.trim().split("\n");
	expect([result, ...rows.map((row) => row.split(/ +/).toSpliced(1, 2).join(" "))]).toEqual([
		0,
		expect.stringMatching(/^index key value$/i),
		expect.stringMatching(/^10 app\/a "?one"?$/),
		expect.stringMatching(/^20 app\/b "?two"?$/),
		"30 app/a (deleted)",
	]);
});

it.each([
	["the agent cannot list it", {}, "NOT_SUPPORTED"],
	["it has too many keys", { [listKeys]: Array.from({ length: 1001 }, (_, at) => `app/${at}`) }, "ARGUMENT_INVALID"],
])("refuses a prefix if %s", async (_, script, result) => {
	expect(await runScripted(kvLog, ["app/"], script)).toMatchObject({ result, stdout: "" });
});
