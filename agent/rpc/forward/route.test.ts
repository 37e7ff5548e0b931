import { expect, it, vi } from "vitest";
import { FakeClock, FakeNetwork, fakeRandom, settle } from "../../../lib/env/testing/index.ts";
import { DiscoError, type ErrorCode } from "../../../lib/errors.ts";
import { startServer } from "../../datacenter/testing/test-server.ts";
import type { Endpoints } from "../../endpoints/endpoints.ts";
import type { TxnOperation } from "../../state/index.ts";
import { createHold } from "./hold.ts";
import { routeToLeader } from "./route.ts";
import { createClientEndpoints } from "./testing/server-pair.ts";

it.each([true, false])("a server sorts by distance itself, without delay (leader: %s)", async (isLeader) => {
	const { endpoints: ownEndpoints, clock } = await startServer();
	const network = new FakeNetwork({ clock }).host("10.0.0.1");
	const { coordinate } = createClientEndpoints(
		{ network, clock, servers: [] },
		{ ownEndpoints, isLeader: () => isLeader },
	);
	const list = ["n2", "n1"];
	expect(coordinate.sortNear("unknown", list, (node) => node, "")).toBe(list);
});

it.each([
	["get", 2],
	["set", 1],
])("a transaction whose connection breaks is repeated only if it reads: %s", async (verb, calls) => {
	let made = 0;
	const leader = {
		txn: {
			async run() {
				made++;
				if (made === 1) throw new DiscoError("CONNECTION_LOST", "the connection broke");
				return "done";
			},
		},
	} as unknown as Endpoints;
	const clock = new FakeClock();
	const hold = createHold({ clock, random: fakeRandom(1), holdTimeoutMs: 7_000 });
	const { txn } = routeToLeader({ ownEndpoints: leader, leader, isLeader: () => false, hold, clock });
	const operation = { kind: "kv", verb, key: "a", value: new Uint8Array() } as TxnOperation;
	const options = { datacenter: "", token: "", consistency: "default", minIndex: 0, maxWaitMs: 0 } as const;
	const outcome = txn?.run([operation], options).catch((error: DiscoError) => error.code);

	await settle();
	await clock.advance(1_000);
	expect(await outcome).toBe(calls === 1 ? "CONNECTION_LOST" : "done");
	expect(made).toBe(calls);
});

it.each<[ErrorCode, string]>([
	["ACL_NOT_FOUND", "from the leader"],
	["NO_LEADER", "from the leader"],
	["PERMISSION_DENIED", "PERMISSION_DENIED"],
])("a stale read that a follower refuses with %s ends with: %s", async (code, expected) => {
	const answering = (get: () => Promise<string>) => ({ kv: { get } }) as unknown as Endpoints;
	const ownEndpoints = answering(() => Promise.reject(new DiscoError(code, "refused")));
	const leader = answering(async () => "from the leader");
	const clock = new FakeClock();
	const hold = createHold({ clock, random: fakeRandom(1), holdTimeoutMs: 7_000 });
	const { kv } = routeToLeader({ ownEndpoints, leader, isLeader: () => false, hold, clock });
	const options = { datacenter: "", token: "new", consistency: "stale", minIndex: 0, maxWaitMs: 0 } as const;
	expect(await kv.get("a", options).catch((error: DiscoError) => error.code)).toBe(expected);
});

/** Returns endpoints whose own server handles each call with `own`, and which retry once. */
function routed(isLeader: boolean, own: () => Promise<unknown>) {
	const family = (handle: () => Promise<unknown>) => ({ kv: { get: handle, write: handle } });
	const hold = { run: (attempt: () => Promise<unknown>) => attempt() };
	const deps = {
		ownEndpoints: family(own),
		leader: family(async () => "leader"),
		isLeader: () => isLeader,
		hold,
		clock: new FakeClock(),
	};
	return routeToLeader(deps as never) as unknown as {
		kv: Record<"get" | "write", (key: string, options: object) => Promise<unknown>>;
	};
}

it("a write that may have been committed is not sent again", async () => {
	const own = vi.fn(() => Promise.reject(new DiscoError("LEADERSHIP_LOST", "the outcome is unknown")));
	await expect(routed(true, own).kv.write("a", {})).rejects.toThrow("unknown");
	expect(own).toHaveBeenCalledOnce();
});

it.each([
	[{ consistency: "default" }, "leader"],
	[{ consistency: "stale", maxStaleMs: 10 }, "leader"],
	[{ consistency: "stale", maxStaleMs: 1_000 }, { lastContactMs: 100 }],
])("a follower answers a read with %j only if it is recent enough", async (options, reply) => {
	expect(await routed(false, async () => ({ lastContactMs: 100 })).kv.get("a", options)).toEqual(reply);
});
