import { expect, it, onTestFinished } from "vitest";
import { Activity } from "../../lib/env/index.ts";
import { FakeClock, settle } from "../../lib/env/testing/index.ts";
import { silentLogger as log } from "../../lib/log/index.ts";
import { buildTable } from "../routes/table.ts";
import { claimFor } from "../routes/testing/claims.ts";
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
