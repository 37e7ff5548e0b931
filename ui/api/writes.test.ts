import { afterAll, expect, test, vi } from "vitest";
import { stubAgent, stubBrowser } from "../testing/fake-browser.ts";

stubBrowser();
afterAll(() => vi.unstubAllGlobals());
const { removeNode, runForEach } = await import("./agents.ts");
const { deleteKey, exportKeys, writeKey } = await import("./keys.ts");
const { releaseLock, restoreLock } = await import("./locks.ts");
const { deleteQuery } = await import("./queries.ts");

const failure = (status: number) => new Response("refused", { status });
const outcomeOf = (action: Promise<unknown>) => action.then(() => "done", String);

test.each([
	["passing", [], "alive again"],
	["critical", ["/v1/agent/force-leave/n1", "/v1/catalog/deregister"], "done"],
	[undefined, ["/v1/catalog/deregister"], "done"],
])("a node whose agent is %s is removed with %j", async (Status, written, outcome) => {
	const checks = [
		{ CheckID: "serfHealth", ServiceID: "web", Status: "passing" },
		{ CheckID: Status && "serfHealth", ServiceID: "", Status },
	];
	const requests = stubAgent(() => checks);

	expect(await outcomeOf(removeNode("n1"))).toContain(outcome);
	expect(requests.flatMap(({ method, url }) => (method === "GET" ? [] : url.pathname))).toEqual(written);
});

test("an action on many items runs for all of them, and reports the failures", async () => {
	const action = vi.fn(async (item: number) => (item < 2 ? Promise.reject(new Error("refused")) : undefined));
	await expect(runForEach([0, 1, 2, 3, 4, 5], action)).rejects.toThrow("2 of 6 actions failed");
	expect(action).toHaveBeenCalledTimes(6);
});

const lockFlags = "3304740253564472344";

test.each([
	["releasing one's own lock", releaseLock, "mine", [200], "done"],
	["releasing a lock that is free", releaseLock, "", [], "done"],
	["releasing another session's lock", releaseLock, "other", [], "Another session"],
	["restoring a free lock", restoreLock, "", [200], "done"],
	["restoring another session's lock", restoreLock, "other", [], "Another session"],
	["a concurrent write", releaseLock, "mine", [409, 200], "done"],
	["constant concurrent writes", releaseLock, "mine", [409, 409, 409, 409, 409], "refused"],
	["a missing permission", releaseLock, "mine", [403], "refused"],
])("%s", async (_, change, holder, statuses, outcome) => {
	const record = `{"Results":[{"KV":{"Value":"YQ==","Flags":${lockFlags},"ModifyIndex":7,"Session":"${holder}"}}]}`;
	const writes: string[] = [];
	stubAgent(({ init }) => {
		const body = init.body as string;
		return body.includes('"get"') ? new Response(record) : failure(statuses[writes.push(body) - 1] ?? 500);
	});

	expect(await outcomeOf(change("k", "mine"))).toContain(outcome);
	expect(writes).toHaveLength(statuses.length);
	for (const body of writes) expect(body).toMatch(new RegExp(`"check-index".*"Index":7.*"YQ==","Flags":${lockFlags},`));
});

test("a query whose definition cannot be kept for Undo is not deleted", async () => {
	const requests = stubAgent(() => []);
	await expect(deleteQuery("id")).rejects.toThrow("no longer exists");
	expect(requests.map(({ method }) => method)).toEqual(["GET"]);
});

test.each(["a/../b", "a//b", "a?recurse", "a#b", "a%2Fb"])(
	"a write to the key %s reaches no other key",
	async (key) => {
		const requests = stubAgent(() => true);
		await writeKey({ key, bytes: new Uint8Array(), flags: "0", index: 7 }, "");
		await deleteKey({ key, index: 7 }, "");

		const targets = requests.map(
			({ url }) => url.searchParams.get("key") ?? decodeURIComponent(url.pathname.slice("/v1/kv/".length)),
		);
		expect(targets).toEqual([key, key]);
	},
);

test.each([true, false])("an export says whether keys were hidden: %s", async (isHidden) => {
	stubAgent(() => Response.json([], { headers: { "X-Consul-Results-Filtered-By-ACLs": String(isHidden) } }));
	expect((await exportKeys(["a/"])).isComplete).toBe(!isHidden);
});
