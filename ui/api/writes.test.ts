import { afterAll, expect, onTestFinished, test, vi } from "vitest";
import { stubAgent, stubBrowser } from "../testing/fake-browser.ts";

stubBrowser();
afterAll(() => vi.unstubAllGlobals());
const { navigate } = await import("../router.ts");
const { deregister, drain, readInstances, readServiceNames, removeNode, runForEach, setMaintenance } = await import(
	"./agents.ts"
);
const { exportKeys, writeKey } = await import("./keys.ts");
const { readLocks, releaseLock, restoreLock } = await import("./locks.ts");
const { startMaintenance } = await import("./maintenance.ts");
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

test("a single action fails with its own error, and actions that succeed report nothing", async () => {
	const error = new Error("refused");
	await expect(runForEach([0], () => Promise.reject(error))).rejects.toBe(error);
	await expect(runForEach([0, 1], async () => {})).resolves.toBeUndefined();
});

test.each([
	["is in another datacenter", "dc2", [{}]],
	["was already dropped by the pool", "dc1", []],
])("a failed node that %s is removed only from the catalog", async (_, Datacenter, members) => {
	const open = (datacenter: string) => {
		location.href = `http://agent.test/ui/${datacenter}/nodes`;
		navigate(location.href);
	};
	open(Datacenter);
	onTestFinished(() => open("dc1"));
	const checks = [{ CheckID: "serfHealth", ServiceID: "", Status: "critical" }];
	const requests = stubAgent(({ url }) => (url.pathname === "/v1/agent/members" ? members : checks));

	await removeNode("n1");
	expect(requests.flatMap(({ method, init }) => (method === "GET" ? [] : init.body))).toEqual([
		JSON.stringify({ Datacenter, Node: "n1" }),
	]);
});

test.each([
	["maintenance?enable=true&reason=a%26b", () => setMaintenance("n/1", "", true, "a&b")],
	["service/maintenance/a%2Fb?enable=false&reason=", () => setMaintenance("n/1", "a/b", false)],
	["service/drain/a%2Fb?for=10s", () => drain("n/1", "a/b", "10s")],
	["service/deregister/a%2Fb", () => deregister("n/1", "a/b")],
])("the action %s reaches only its target, and fails if the agent refuses it", async (path, act) => {
	const requests = stubAgent(() => failure(500));
	await expect(act()).rejects.toThrow("refused");
	expect(requests.map(({ url }) => url.pathname + url.search)).toEqual([`/v1/disco/agents/n%2F1/${path}`]);
});

test("Undo says why it cannot recognize a maintenance, and ends none", async () => {
	const requests = stubAgent(() => (requests.length === 1 ? [] : failure(500)));
	const { count, undo } = await startMaintenance([{ node: "n1", serviceId: "", name: "n1" }], async () => {});

	expect(count).toBe(1);
	await expect(undo()).rejects.toThrow("its maintenance could not be read back: refused");
	expect(requests.map(({ method }) => method)).toEqual(["GET", "GET"]);
});

test("the dialogs read the services and instances that an action affects", async () => {
	const instances = [{ Service: "web" }];
	stubAgent(({ url }) => (url.pathname === "/v1/health/service/web" ? instances : { Services: instances }));
	expect([await readServiceNames("n1"), await readInstances("web")]).toEqual([["web"], instances]);
});

const joined = [
	{ Before: "s1", After: "s1 s2", Time: "later" },
	{ Before: null, After: "s1", Time: "unknown" },
	{ Before: "", After: "s2", Time: "other" },
	{ Before: "s2", After: "s1 s2", Time: "joined" },
];

test.each<[string, string, string | number, string, string | undefined]>([
	["a plain lock", "job", 500, "holder", "locked"],
	["a lock whose last change is another session's", "stale", 500, "holder", undefined],
	["a semaphore that lists the session", "pool/s1", "s1 s2", "holder", "joined"],
	["a semaphore that does not list it", "pool/s1", "s2", "waiter", "locked"],
	["a key that only looks like a contender", "pool/s1", 404, "holder", "locked"],
	["a hidden semaphore", "pool/s1", 403, "unknown", undefined],
])("the role and the time of %s", async (_, name, holders, role, since) => {
	const lockChanges = [
		{ Key: "stale", After: "s2", Time: "other" },
		...["locked", "earlier"].map((Time) => ({ Key: name, After: "s1", Time })),
	];
	stubAgent(({ url: { pathname, searchParams } }) => {
		if (pathname === "/v1/disco/locks") return [{ ID: "s1", Keys: [name] }];
		if (searchParams.get("kind") === "lock") return { Entries: lockChanges };
		if (searchParams.get("key") !== "pool/.lock") return failure(500);
		if (pathname !== "/v1/kv/") return { Entries: joined };
		return typeof holders === "string"
			? [{ Value: btoa(holders) }]
			: new Response("Permission denied", { status: holders });
	});
	expect((await readLocks(new AbortController().signal)).value.locks).toMatchObject([{ name, role, since }]);
});

test("nobody counts as the holder of a semaphore that was not read", async () => {
	const Keys = Array.from({ length: 21 }, (_, at) => `pool${at}/s1`);
	const read = (semaphore: () => unknown) => {
		stubAgent(({ url }) => {
			if (url.pathname === "/v1/disco/locks") return [{ ID: "s1", Keys: ["job", ...Keys] }];
			return url.pathname === "/v1/kv/" ? semaphore() : { Entries: [] };
		});
		return readLocks(new AbortController().signal);
	};

	const { value } = await read(() => [{ Value: btoa("s1") }]);
	expect(value.locks.filter(({ role }) => role !== "holder")).toMatchObject([{ name: "pool20/s1", role: "unknown" }]);
	await expect(read(() => failure(500))).rejects.toThrow("refused");
});

test("a lock whose key has gone is not created again", async () => {
	const requests = stubAgent(() => ({ Results: [] }));
	await expect(restoreLock("k", "mine", 7)).rejects.toThrow("no longer exists");
	expect(requests).toHaveLength(1);
});

const lockFlags = "3304740253564472344";
const restoreAt = (index: number) => (key: string, session: string) => restoreLock(key, session, index);

test.each([
	["releasing one's own lock", releaseLock, "mine", [200], "done"],
	["releasing a lock that is free", releaseLock, "", [], "done"],
	["releasing another session's lock", releaseLock, "other", [], "Another session"],
	["restoring a free lock", restoreAt(7), "", [200], "done"],
	["restoring a lock that somebody else has had since", restoreAt(5), "", [], "changed since"],
	["restoring another session's lock", restoreAt(7), "other", [], "Another session"],
	["a concurrent write", releaseLock, "mine", [409, 200], "done"],
	["constant concurrent writes", releaseLock, "mine", [409, 409, 409, 409, 409], "refused"],
	["a missing permission", releaseLock, "mine", [403], "refused"],
])("%s", async (_, change, holder, statuses, outcome) => {
	const record = `{"Results":[{"KV":{"Value":"YQ==","Flags":${lockFlags},"ModifyIndex":7,"Session":"${holder}"}}]}`;
	const writes: string[] = [];
	stubAgent(({ init }) => {
		const body = init.body as string;
		const status = body.includes('"get-or-empty"') ? 200 : (statuses[writes.push(body) - 1] ?? 500);
		return status === 200 ? new Response(record) : failure(status);
	});

	expect(await outcomeOf(change("k", "mine"))).toContain(outcome);
	expect(writes).toHaveLength(statuses.length);
	for (const body of writes) expect(body).toMatch(new RegExp(`"check-index".*"Index":7.*"YQ==","Flags":${lockFlags},`));
});

test.each([
	["its key was deleted", 0, "Error: k no longer exists. Its holder may have stopped and deleted it."],
	["its session has ended", 7, 'Error: The agent refused to lock k: invalid session "mine"'],
])("a lock is not restored if %s", async (_, ModifyIndex, outcome) => {
	const rollback = JSON.stringify({ Results: null, Errors: [{ OpIndex: 1, What: 'invalid session "mine"' }] });
	stubAgent(({ init }) =>
		(init.body as string).includes('"get-or-empty"')
			? { Results: [{ KV: { Value: null, Flags: 0, ModifyIndex } }] }
			: new Response(rollback, { status: 409 }),
	);
	expect(await outcomeOf(restoreLock("k", "mine", 7))).toBe(outcome);
});

test.each([
	["mine", 7],
	["", undefined],
])("the release of a lock that %j holds can be undone at the index %s", async (Session, index) => {
	stubAgent(() => ({ Results: [{ KV: { Value: null, Flags: 0, ModifyIndex: 7, Session } }] }));
	expect(await releaseLock("k", "mine")).toBe(index);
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

		const targets = requests.map(
			({ url }) => url.searchParams.get("key") ?? decodeURIComponent(url.pathname.slice("/v1/kv/".length)),
		);
		expect(targets).toEqual([key]);
	},
);

test.each([true, false])("an export says whether keys were hidden: %s", async (isHidden) => {
	stubAgent(() => Response.json([], { headers: { "X-Consul-Results-Filtered-By-ACLs": String(isHidden) } }));
	expect((await exportKeys(["a/"])).isComplete).toBe(!isHidden);
});
