import { expect, it } from "vitest";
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
