import { expect, it, onTestFinished, vi } from "vitest";
import { Activity } from "../../lib/env/index.ts";
import { FakeClock, settle } from "../../lib/env/testing/index.ts";
import { silentLogger as log } from "../../lib/log/index.ts";
import { buildTable, routeMapKey } from "../routes/table.ts";
import { claimFor, routeFor } from "../routes/testing/claims.ts";
import type { RouteTable } from "../routes/types.ts";
import { ownerKey, parseOwner } from "../sources/owner-records.ts";
import { watchLocalPrimaries } from "./local-primaries.ts";

const [address, place] = ["tcp://db.internal:5432", "db.internal:5432"];

/** Runs the route table and the loop of the machine m1 against one stored record. Instances are `NAME@NODE`. */
function startSite(stored?: object) {
	const clock = new FakeClock();
	const activity = new Activity(clock);
	let text = stored && JSON.stringify(stored);
	let table: RouteTable | undefined;
	let local: object | undefined;
	let [running, stop] = [[] as string[], new AbortController()];

	const pairs = () => (text === undefined ? [] : [{ Key: ownerKey(place), Value: btoa(text), ModifyIndex: 1 }]);
	const claim = (title: string, CreateIndex: number) => {
		const [name, Node = "", kind] = title.split("@");
		const Meta = kind === "host" ? {} : { disco_container: `${Node}:${name}` };
		return claimFor(address, {}, { Name: "db", Node, ID: name ?? "", Meta, CreateIndex });
	};
	const rebuild = () => {
		const owners = new Map(pairs().map((pair) => [place, parseOwner(pair as never)])) as RouteTable["owners"];
		table = buildTable({
			...{ claims: running.map(claim), records: { users: new Map(), reserved: new Map(), owners } },
			...{ settings: { kind: "haproxy", tcpPorts: [], partials: new Set() }, previous: table?.routes ?? new Map() },
			...{ numbers: new Map(), backendCount: 0, nowMs: clock.monotonicMs() },
		});
		text = JSON.stringify(table.owners.get(place));
		activity.notify();
		return true;
	};
	const write = async (_key: string, value: unknown) => {
		text = typeof value === "string" ? value : undefined;
		return rebuild();
	};
	const client = { kv: { list: async () => ({ value: pairs() }), put: write, delete: write } };

	const restart = () => {
		stop.abort();
		[stop, table, local] = [new AbortController(), undefined, undefined];
		const world = { client, clock, activity, log, signal: stop.signal, table: () => table, local: () => local };
		void watchLocalPrimaries(world as never);
	};
	restart();
	onTestFinished(() => stop.abort());

	/** Sets the running instances, oldest first. After `|` comes Docker's list on m1, if it differs; `?` is unknown. */
	const show = async (state: string) => {
		const [instances = [], listed] = state.split("|").map((part): string[] => part.match(/\S+/g) ?? []);
		running = instances;
		const names = running.flatMap((title) => (title.endsWith("@m1") ? title.slice(0, -3) : []));
		const services = new Map(names.map((id) => [id, { id, meta: { disco_container: `m1:${id}` } }]));
		local = { node: "m1", services, existing: listed?.[0] === "?" ? undefined : (listed ?? names) };
		rebuild();
		await settle();
	};

	return async (steps: readonly (string | number)[]) => {
		for (const step of steps) {
			if (step === "restart") restart();
			else await (typeof step === "number" ? clock.advanceAsync(step * 1_000) : show(step));
		}
		const primary = [...(table?.routes.values() ?? [])][0]?.primary;
		return `${primary?.Name}@${primary?.Node}`;
	};
}

it.each<[string, (string | number)[]]>([
	["on the same machine", ["a@m1 b@m1", "b@m1", 60]],
	["on another machine", ["a@m1 b@m2", "b@m2", 60]],
	["that Docker has not listed yet", ["a@m1 b@m1 | a", "b@m1 | a", "b@m1", 60]],
	["that started while the real one was stopped", ["| a", "b@m1 | a b", "b@m1", 60]],
	["that restarts later", ["a@m1 b@m1", "b@m1", 60, "| b", 60, "b@m1", 60]],
	["that was removed, and is created again later", ["a@m1 b@m2", "a@m1", "", 3_600, "b@m2", 60]],
	["after a restart of the balancer", ["a@m1 b@m1", "| b", "restart", "| b", 60, "restart", "b@m1", 60]],
	["that started while the balancer was down", ["restart", "b@m1", 60]],
	["that started after the real one had returned", ["a@m1 c@m2", "c@m2", 60, "a@m1", "| a", "b@m2 | a", "b@m2", 60]],
	["while the real one may be recreated", ["", 3, "b@m1", 3]],
	["while the real one is stopped", ["b@m2 | a", 60]],
	["while Docker's list is unknown", ["b@m1 | ?", 60]],
])("the name does not move to a standby %s", async (_, steps) => {
	expect(await startSite()(["a@m1", ...steps])).toBe("a@m1");
});

it.each<[string, (string | number)[], string]>([
	["its container when that is recreated", ["a@m1 b@m1", "b@m1", 60, "b@m1 a@m1"], "a@m1"],
	["a container that Compose has renamed", ["a@m1 | a 123_c", "c@m1 | a 123_c", "c@m1", 11], "c@m1"],
	["a renamed container, despite a standby", ["a@m1 b@m2", "b@m2 c@m1 | a", "b@m2 c@m1", 11], "c@m1"],
	["a container that is created soon after on another machine", ["a@m1 b@m2", "b@m2", 2, "b@m2 c@m2", 9], "c@m2"],
	["a container that is created much later", ["a@m1 b@m1", "b@m1", 3_600, "restart", "b@m1 c@m2"], "c@m2"],
	["any container if none has stood by", ["", 60, "restart", "c@m1"], "c@m1"],
	["no standby of an earlier primary", ["a@m1 b@m2", "", 60, "c@m1", "", 60, "b@m2"], "c@m1"],
])("the name goes to %s", async (_, steps, expected) => {
	expect(await startSite()(["a@m1", ...steps])).toBe(expected);
});

it.each([
	["b@m2@host", "a@m2"],
	["b@m2@host c@m2@host", "c@m2"],
])("after a primary outside Docker was deregistered, %s leave the name with %s", async (state, expected) => {
	expect(await startSite()(["a@m2@host", "a@m2@host b@m2@host", state])).toBe(expected);
});

it("a record without a list of standbys gets one", async () => {
	const run = startSite({ Service: "db", Address: address, Primary: { Node: "m1", Name: "a", IsContainer: true } });
	expect(await run(["b@m2 a@m1", "b@m2", 60])).toBe("a@m1");
});

it("only the primary's machine decides that its container was removed", async () => {
	expect(await startSite()(["a@m2", "c@m1", 60])).toBe("a@m2");
});

const pinned = {
	Service: "db",
	Address: address,
	Primary: { Node: "m1", Name: "a", IsContainer: true },
	Standbys: [] as string[],
};
const containerClaim = (name: string, claimed = address) =>
	claimFor(claimed, {}, { Node: "m2", ID: name, Meta: { disco_container: `m2:${name}` } });

/** Runs only the loop. The table has `owner`, and the test can change everything in `world` independently. */
function startLoop(owner: object = pinned, { hasRoute = true, refused = [] as object[] } = {}) {
	const [clock, stop] = [new FakeClock(), new AbortController()];
	const route = routeFor(address);
	const routes = new Map(hasRoute ? [[routeMapKey(route.address), route]] : []);
	const world = {
		stored: owner,
		table: { owners: new Map([[place, owner]]), routes, refused },
		local: { node: "m1", services: new Map<string, object>(), existing: [] as string[] | undefined },
		isWritten: true,
		onRead() {},
	};

	const other = {
		Key: ownerKey("a.internal:1"),
		Value: btoa(JSON.stringify({ Service: "a", Address: "tcp://a.internal:1" })),
	};
	const list = vi.fn(async () => {
		world.onRead();
		return { value: [other, { Key: ownerKey(place), Value: btoa(JSON.stringify(world.stored)), ModifyIndex: 7 }] };
	});
	const kv = {
		list,
		put: vi.fn(async (_key: string, _text: string) => world.isWritten),
		delete: vi.fn(async () => world.isWritten),
	};
	const [activity, info] = [new Activity(clock), vi.fn()];
	const pause = vi.spyOn(activity, "pause");
	const dependencies = { client: { kv }, clock, activity, log: { info }, signal: stop.signal };
	const ended = watchLocalPrimaries({ ...dependencies, table: () => world.table, local: () => world.local } as never);
	onTestFinished(() => stop.abort());

	const written = () => kv.put.mock.calls.map(([, text]) => JSON.parse(text) as object);
	return { world, clock, activity, kv, info, pause, stop, ended, written };
}

const withStandby = { ...pinned, Standbys: ["b@m2"] };

it.each([
	["frees a name", pinned, true, "put", "is now free"],
	["deletes the record of a route that is gone", pinned, false, "delete", "is now free"],
	["keeps a name away from its standbys", withStandby, false, "put", "does not move"],
] as const)("after the grace, a removal %s with a check of the index", async (_, owner, hasRoute, method, line) => {
	const { clock, kv, info, stop } = startLoop(owner, { hasRoute });
	await clock.advanceAsync(9_999);
	expect(kv.list).not.toHaveBeenCalled();

	await clock.advanceAsync(1);
	expect((kv[method].mock.lastCall as unknown[] | undefined)?.at(-1)).toEqual({ cas: 7, signal: stop.signal });
	expect(info.mock.calls).toEqual([[expect.stringContaining(line)]]);
});

it.each<[string, object, (world: ReturnType<typeof startLoop>["world"]) => unknown]>([
	[
		"has another primary",
		pinned,
		(world) => Object.assign(world, { stored: { ...pinned, Primary: { Node: "m2", Name: "b" } } }),
	],
	["has no primary", pinned, (world) => Object.assign(world, { stored: { Service: "db", Address: address } })],
	[
		"already says so",
		withStandby,
		(world) => Object.assign(world, { stored: { ...withStandby, IsPrimaryRemoved: true } }),
	],
	["would free a primary that has returned", pinned, (world) => world.local.existing?.push("a")],
	["would give up a primary that has returned", withStandby, (world) => world.local.existing?.push("a")],
])("a removal is not written if the stored record %s", async (_, owner, change) => {
	const { world, clock, kv, written } = startLoop(owner);
	world.onRead = () => void change(world);
	await clock.advanceAsync(10_000);
	expect([kv.list.mock.calls.length, written()]).toEqual([1, []]);
});

it("a write that has lost against another one is not reported", async () => {
	const { world, clock, info, written } = startLoop();
	world.isWritten = false;
	await clock.advanceAsync(10_000);
	expect([written().length, info.mock.calls]).toEqual([1, []]);
});

it("only refused claims of the same address count as standbys", async () => {
	const refused = [
		containerClaim("b"),
		containerClaim("c", "tcp://other.internal:1"),
		{ ...containerClaim("d"), address: undefined },
	];
	const { clock, written } = startLoop(pinned, { refused });
	await clock.advanceAsync(10_000);
	expect(written()).toMatchObject([{ Standbys: ["b@m2"], IsPrimaryRemoved: true }]);
});

it("a primary that has returned is recorded without a message", async () => {
	const { world, clock, info, written } = startLoop({ ...withStandby, IsPrimaryRemoved: true });
	world.local.existing = ["a"];
	await clock.advanceAsync(1_000);
	expect([written()[0], info.mock.calls]).toEqual([withStandby, []]);
});

it.each([
	["is missing", pinned, [], true],
	["is known to be removed", { ...withStandby, IsPrimaryRemoved: true }, [], false],
	["exists", pinned, ["a"], false],
	["may or may not exist", pinned, undefined, false],
	["is on another machine", { ...pinned, Primary: { ...pinned.Primary, Node: "m2" } }, [], false],
])(
	"an idle loop keeps polling only for a primary that may be removed, and this one %s",
	async (_, owner, existing, hasWork) => {
		const { world, clock, pause } = startLoop(owner);
		world.local.existing = existing;
		await clock.advanceAsync(1_000);
		expect(pause.mock.lastCall?.[2]).toEqual({ hasWork });
	},
);

it("a primary that was never seen keeps its record while Docker's list is unknown", async () => {
	const { world, clock, kv } = startLoop(pinned, { refused: [containerClaim("b")] });
	world.local.existing = undefined;
	await clock.advanceAsync(20_000);
	expect(kv.list).not.toHaveBeenCalled();
});

it.each(["table", "local"] as const)("a change of %s during a write is examined without a pause", async (part) => {
	const { world, clock, kv } = startLoop();
	world.onRead = () => Object.assign(world, { [part]: { ...world[part] }, onRead() {} });
	await clock.advanceAsync(10_000);
	expect(kv.list).toHaveBeenCalledTimes(2);
});

it.each([0, 10_000])("the loop ends immediately when it is stopped after %i ms", async (delayMs) => {
	const { world, clock, stop, ended } = startLoop();
	world.onRead = () => stop.abort();
	await clock.advanceAsync(delayMs);
	stop.abort();
	await settle();
	expect(clock.pendingCount).toBe(0);
	await ended;
});
