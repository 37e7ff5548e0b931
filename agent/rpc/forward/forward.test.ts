import { describe, expect, it } from "vitest";
import { withoutPause } from "../../../lib/async/steps.ts";
import { FakeClock, FakeNetwork } from "../../../lib/env/testing/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { nodeClock, nodeNetwork } from "../../../lib/node/index.ts";
import { bytes, read, registration, startServer, write } from "../../datacenter/testing/test-server.ts";
import type { Endpoints } from "../../endpoints/endpoints.ts";
import { createReplyCache } from "./reply-cache.ts";
import {
	advanceUntilSettled,
	createClientEndpoints,
	serve,
	serverAddress,
	serverHost,
	startPair,
} from "./testing/server-pair.ts";

const set = (key: string, value = "") => ({ operation: "set", key, value: bytes(value), flags: 0n }) as const;
const noLeader = { code: "NO_LEADER" };

/** Returns an object that receives the promise's value or error once it settles. */
function watch<Value>(promise: Promise<Value>) {
	const seen: { outcome?: Value | Error } = {};
	promise.then(
		(value) => {
			seen.outcome = value;
		},
		(error: Error) => {
			seen.outcome = error;
		},
	);
	return seen;
}

describe("blocking queries over RPC", () => {
	it("wake with the write", async () => {
		const { client, endpoints, clock, during: settle } = await startPair();
		await settle(endpoints.kv.write(set("a", "1"), write));
		const { index } = await settle(client.kv.get("a", read));
		const seen = watch(client.kv.get("a", { ...read, minIndex: index, maxWaitMs: 60_000 }));
		await clock.advanceAsync(30_000);
		expect(seen.outcome).toBeUndefined();
		await settle(endpoints.kv.write(set("a", "2"), write));
		await clock.advanceAsync(5);
		expect(seen.outcome).toMatchObject({ index: index + 1, value: { value: bytes("2") } });
	});

	it("return when their wait time is up, even if it exceeds the timeout of a non-blocking call", async () => {
		const { client, endpoints, clock, during: settle } = await startPair();
		await settle(endpoints.kv.write(set("a", "1"), write));
		const seen = watch(client.kv.get("a", { ...read, minIndex: 1_000, maxWaitMs: 300_000 }));
		await clock.advanceAsync(299_000);
		expect(seen.outcome).toBeUndefined();
		await clock.advanceAsync(21_000);
		expect(seen.outcome).toMatchObject({ value: { value: bytes("1") } });
	});

	it("that are given up end at the server, too; a thousand have no timer each", async () => {
		const waits: (() => void)[] = [];
		const base = await startServer();

		const endpoints: Endpoints = {
			...base.endpoints,
			kv: {
				...base.endpoints.kv,
				get: (key, options) => {
					options.signal?.addEventListener("abort", () => waits.pop(), { once: true });
					waits.push(() => undefined);
					return base.endpoints.kv.get(key, options);
				},
			},
		};

		const { clock } = base;
		const network = new FakeNetwork({ clock });
		await serve(endpoints, { network: network.host(serverHost), clock, host: serverHost, port: 8300 });

		const client = createClientEndpoints({ network: network.host("10.0.0.2"), clock, servers: [serverAddress] });
		const ends = Array.from({ length: 1_000 }, () => new AbortController());
		const asked = ends.map(({ signal }) =>
			client.kv.get("a", { ...read, minIndex: 1_000, maxWaitMs: 300_000, signal }).catch((error: Error) => error),
		);
		for (let tries = 0; tries < 100 && waits.length < ends.length; tries++) await clock.advanceAsync(1);

		expect(waits).toHaveLength(1_000);
		expect(clock.pendingCount).toBeLessThan(100);
		for (const end of ends) end.abort();

		const outcomes = await advanceUntilSettled(clock, Promise.all(asked));
		expect(new Set(outcomes.map((each) => (each as { code?: string }).code))).toEqual(new Set(["WAIT_ABORTED"]));
		await clock.advanceAsync(5);
		expect(waits).toHaveLength(0);
	});
});

describe("a client", () => {
	it("fails immediately if there is no server", async () => {
		const clock = new FakeClock();
		const client = createClientEndpoints({ network: new FakeNetwork({ clock }).host("10.0.0.2"), clock, servers: [] });
		await expect(client.kv.get("a", read)).rejects.toMatchObject({ code: "SERVERS_UNKNOWN" });
	});

	it("goes to the next server when one cannot be reached, and stays there", async () => {
		const { clock, network, endpoints, clientNetwork } = await startPair();
		const asked: string[] = [];

		const counted = (to: string): Endpoints => ({
			...endpoints,
			status: {
				...endpoints.status,
				leader: async () => {
					asked.push(to);
					return to;
				},
			},
		});

		for (const host of ["10.0.0.3", "10.0.0.4"])
			await serve(counted(host), { network: network.host(host), clock, host, port: 8300 });
		const client = createClientEndpoints({
			network: clientNetwork,
			clock,
			servers: ["10.0.0.3:8300", "10.0.0.4:8300"],
		});
		const first = await advanceUntilSettled(clock, client.status.leader());
		network.crash(first);

		const second = await advanceUntilSettled(clock, client.status.leader(), { limitMs: 10_000 });
		expect(second).not.toBe(first);
		await advanceUntilSettled(clock, client.status.leader());
		expect(asked).toEqual([first, second, second]);
	});

	it("goes to the next server when one knows no leader: it may be cut off from those that have one", async () => {
		const { clock, network, endpoints, clientNetwork } = await startPair();
		let cutOff: string | undefined;
		const hosts = ["10.0.0.3", "10.0.0.4"];

		for (const host of hosts) {
			const get: Endpoints["kv"]["get"] = async (key, options) => {
				if (host === cutOff) throw new DiscoError("NO_LEADER", "No cluster leader");
				return endpoints.kv.get(key, options);
			};
			const leader = async () => (host === cutOff ? "" : host);
			const own = { ...endpoints, kv: { ...endpoints.kv, get }, status: { ...endpoints.status, leader } };
			await serve(own, { network: network.host(host), clock, host, port: 8300 });
		}

		const client = createClientEndpoints({
			network: clientNetwork,
			clock,
			servers: hosts.map((host) => `${host}:8300`),
		});
		cutOff = await advanceUntilSettled(clock, client.status.leader());
		expect(await advanceUntilSettled(clock, client.kv.get("a", read), { limitMs: 10_000 })).toMatchObject({
			knownLeader: true,
		});
		expect(hosts.filter((host) => host !== cutOff)).toContain(await advanceUntilSettled(clock, client.status.leader()));
	});

	it("periodically rebalances across the servers that reply", async () => {
		const { clock, network, endpoints, clientNetwork } = await startPair();
		const servers: string[] = [];
		const client = createClientEndpoints({ network: clientNetwork, clock, servers });

		for (const host of ["10.0.0.3", "10.0.0.4", "10.0.0.5"]) {
			const named = { ...endpoints, status: { ...endpoints.status, leader: async () => host } };
			await serve(named, { network: network.host(host), clock, host, port: 8300 });
			servers.push(`${host}:8300`);
		}

		const seen = new Set<string>();
		for (let round = 0; round < 20; round++) {
			seen.add(await advanceUntilSettled(clock, client.status.leader()));
			await clock.advanceAsync(181_000);
		}
		expect(seen).toEqual(new Set(["10.0.0.3", "10.0.0.4", "10.0.0.5"]));
	});

	it("waits for a leader for seven seconds, in reads and writes", async () => {
		const view = { isLeader: false };
		const leadership = { isLeader: () => view.isLeader, observe: () => undefined };
		const { client, endpoints, clock, during: settle } = await startPair({ leadership });
		const failed = watch(client.kv.get("a", read));
		await clock.advanceAsync(6_500);
		expect(failed.outcome).toBeUndefined();

		await clock.advanceAsync(1_500);
		expect(failed.outcome).toMatchObject(noLeader);
		const operation = {
			kind: "kv",
			verb: "set",
			key: "a",
			value: bytes("1"),
			flags: 0n,
			index: 0,
			session: "",
		} as const;
		const written = watch(client.txn.run([operation], read));

		await clock.advanceAsync(2_000);
		expect(written.outcome).toBeUndefined();
		view.isLeader = true;
		await clock.advanceAsync(500);
		expect(written.outcome).toMatchObject({ errors: [] });
		expect((await settle(endpoints.kv.get("a", read))).value?.value).toEqual(bytes("1"));
	});

	it("repeats a read whose connection broke, but never a write that may have been done", async () => {
		const { clock, network, endpoints, client } = await startPair();
		let calls = 0;

		const breaking: Endpoints = {
			...endpoints,
			kv: {
				...endpoints.kv,
				get: async (key, options) => {
					if (calls++ === 0) network.crash("10.0.0.3");
					return endpoints.kv.get(key, options);
				},
				write: async () => {
					calls++;
					network.crash("10.0.0.3");
					return true;
				},
			},
		};

		await serve(breaking, { network: network.host("10.0.0.3"), clock, host: "10.0.0.3", port: 8300 });
		const servers = ["10.0.0.3:8300", serverAddress];
		const other = createClientEndpoints({ network: network.host("10.0.0.9"), clock, servers });
		await advanceUntilSettled(clock, other.kv.get("a", read), { limitMs: 10_000 });
		await advanceUntilSettled(clock, client.status.leader());
		calls = 0;
		await serve(breaking, { network: network.host("10.0.0.3"), clock, host: "10.0.0.3", port: 8300 });

		const writer = createClientEndpoints({ network: network.host("10.0.0.8"), clock, servers: ["10.0.0.3:8300"] });
		await expect(
			advanceUntilSettled(clock, writer.kv.write(set("a"), write), { limitMs: 10_000 }),
		).rejects.toMatchObject({
			code: "CONNECTION_LOST",
		});
		expect(calls).toBe(1);
	});
});

/** Starts a leader and a follower. The follower has its own state, so that tests can tell which of them replied. */
async function startLeaderAndFollower() {
	const leader = await startPair();
	const { clock, network } = leader;
	const view = { isLeader: false };
	const ownEndpoints = await startServer({
		clock,
		leadership: { isLeader: () => view.isLeader, observe: () => undefined },
	});
	const routed = createClientEndpoints(
		{ network: network.host("10.0.0.6"), clock, servers: [serverAddress] },
		{ ownEndpoints: ownEndpoints.endpoints, isLeader: () => view.isLeader, leaderAddress: () => serverAddress },
	);
	return { leader, clock, ownEndpoints, routed, view };
}

describe("a follower", () => {
	it("serves stale reads itself and forwards everything else to the leader", async () => {
		const { leader, clock, ownEndpoints, routed } = await startLeaderAndFollower();
		await advanceUntilSettled(clock, routed.kv.write(set("a", "leader's"), write));
		expect(ownEndpoints.store.kvGet("a").value).toBeUndefined();
		expect(leader.store.kvGet("a").value).toBeDefined();

		const heldBy = async (consistency: "default" | "consistent" | "stale") =>
			(await advanceUntilSettled(clock, routed.kv.get("a", { ...read, consistency }))).value?.value;
		expect(await heldBy("default")).toEqual(bytes("leader's"));
		expect(await heldBy("consistent")).toEqual(bytes("leader's"));
		expect(await heldBy("stale")).toBeUndefined();

		await advanceUntilSettled(clock, routed.catalog.register(registration("n1"), write));
		const id = await advanceUntilSettled(
			clock,
			routed.session.create(
				{ name: "", node: "n1", behavior: "", lockDelayMs: 0, ttl: "10s", nodeChecks: [], serviceChecks: [] },
				write,
			),
		);

		expect(await advanceUntilSettled(clock, routed.session.renew(id, write))).toMatchObject({ id });
		const outcome = await advanceUntilSettled(
			clock,
			routed.txn.run([{ kind: "kv", verb: "set", key: "t", value: bytes("x"), flags: 0n, index: 0, session: "" }], {
				...read,
				consistency: "stale",
			}),
		);

		expect(outcome.errors).toEqual([]);
		expect(leader.store.kvGet("t").value).toBeDefined();
	});

	it("that was elected in the meantime handles the call itself", async () => {
		const { clock, ownEndpoints, routed, view } = await startLeaderAndFollower();
		view.isLeader = true;
		await advanceUntilSettled(clock, routed.kv.write(set("a"), write));
		expect(ownEndpoints.store.kvGet("a").value).toBeDefined();
	});

	it("forwards to the leader when it lags more than the request allows", async () => {
		const { leader, clock, ownEndpoints } = await startLeaderAndFollower();
		await advanceUntilSettled(clock, leader.endpoints.kv.write(set("a", "new"), write));
		const behind = {
			...ownEndpoints.endpoints,
			kv: {
				...ownEndpoints.endpoints.kv,
				get: async () => ({ value: undefined, index: 1, knownLeader: true, lastContactMs: 900 }),
			},
		};
		const routed = createClientEndpoints(
			{ network: leader.network.host("10.0.0.7"), clock, servers: [] },
			{ ownEndpoints: behind, leaderAddress: () => serverAddress },
		);
		const ask = async (maxStaleMs: number) =>
			(await advanceUntilSettled(clock, routed.kv.get("a", { ...read, consistency: "stale", maxStaleMs }))).value;

		expect(await ask(1_000)).toBeUndefined();
		expect(await ask(500)).toBeDefined();
	});
});

describe("on a real network", () => {
	it("large replies, saving and restoring snapshots, and the errors of both", async () => {
		const { endpoints } = await startServer({ clock: nodeClock });
		const parts = { network: nodeNetwork, clock: nodeClock };
		const listener = await serve(endpoints, { ...parts, host: "127.0.0.1", port: 0 });
		const client = createClientEndpoints({ ...parts, servers: [`127.0.0.1:${listener.local.port}`] });
		for (let at = 0; at < 20; at++) await client.kv.write(set(`large/${at}`, "x".repeat(300_000)), write);
		const { value } = await client.kv.list("large/", read);
		expect(value.map((each) => each.value.length)).toEqual(Array.from({ length: 20 }, () => 300_000));
		// Ten years is the default for DNS. In nanoseconds, that is more than a number can represent exactly.
		const old = { ...read, consistency: "stale", maxStaleMs: 315_360_000_000 } as const;
		expect((await client.kv.get("large/1", old)).value?.value.length).toBe(300_000);

		const pieces: Uint8Array[] = [];
		const { archive, index } = await client.snapshot.save(read);
		for await (const piece of archive) pieces.push(piece.slice());
		expect(index).toBe((await endpoints.kv.get("large/19", read)).index);
		await client.kv.write({ operation: "delete-tree", prefix: "" }, write);
		async function* again() {
			yield* pieces;
		}
		await client.snapshot.restore(again(), write);
		expect((await endpoints.kv.keys("large/", "", read)).value).toHaveLength(20);
		async function* damaged() {
			yield bytes("no archive");
		}
		await expect(client.snapshot.restore(damaged(), write)).rejects.toMatchObject({ code: "SNAPSHOT_INVALID" });
		await expect(client.snapshot.save({ ...read, datacenter: "dc2" })).rejects.toMatchObject({
			code: "DATACENTER_UNKNOWN",
		});
		await client.close();
		await listener.close();
	});
});

it("a client asks the leader for what is staler than it may be", async () => {
	const { clock, network, endpoints, clientNetwork } = await startPair();
	const asked: string[] = [];

	const behind: Endpoints = {
		...endpoints,
		kv: {
			...endpoints.kv,
			get: async (_key, { consistency }) => {
				asked.push(consistency);
				return { value: undefined, index: 1, knownLeader: true, lastContactMs: consistency === "stale" ? 900 : 0 };
			},
		},
	};

	await serve(behind, { network: network.host("10.0.0.3"), clock, host: "10.0.0.3", port: 8300 });
	const client = createClientEndpoints({ network: clientNetwork, clock, servers: ["10.0.0.3:8300"] });
	const ask = (maxStaleMs: number) =>
		advanceUntilSettled(clock, client.kv.get("a", { ...read, consistency: "stale", maxStaleMs }));
	expect(await ask(1_000)).toMatchObject({ lastContactMs: 900 });
	expect(await ask(500)).toMatchObject({ lastContactMs: 0 });
	expect(asked).toEqual(["stale", "stale", "default"]);
});

describe("an unchanged reply", () => {
	it("is the same object at a client while nothing changed, and another one after a change", async () => {
		const { client, endpoints, during: settle } = await startPair();
		await settle(endpoints.catalog.register(registration("n1"), write));
		const ask = async () => (await settle(client.catalog.nodes(read))).value;
		const first = await ask();
		expect(await ask()).toBe(first);
		await settle(endpoints.catalog.register(registration("n2"), write));
		const second = await ask();
		expect(second.map(({ node }) => node)).toEqual(["n1", "n2"]);
		expect(await ask()).toBe(second);
	});

	it("is not kept beyond so many questions and bytes", () => {
		const cache = createReplyCache();
		const bytesOf = (size: number, filled: number) => new Uint8Array(size).fill(filled);

		function* make() {
			yield;
			return {};
		}

		const answerTo = (question: string, encoded: Uint8Array) =>
			withoutPause(cache.getOrDecode(question, encoded, make));
		const small = answerTo("small", bytesOf(10, 1));
		expect(answerTo("small", bytesOf(10, 1))).toBe(small);

		const changed = answerTo("small", bytesOf(10, 2));
		expect(changed).not.toBe(small);
		for (let at = 0; at < 4_095; at++) answerTo(`other ${at}`, bytesOf(1, 1));
		expect(answerTo("small", bytesOf(10, 2))).toBe(changed);

		for (let at = 0; at < 4_096; at++) answerTo(`another ${at}`, bytesOf(1, 1));
		const again = answerTo("small", bytesOf(10, 2));
		expect(again).not.toBe(changed);

		const mib = 1024 * 1024;
		for (const question of ["large", "larger", "largest"]) answerTo(question, bytesOf(15 * mib, 1));
		expect(answerTo("small", bytesOf(10, 2))).not.toBe(again);

		const huge = answerTo("huge", bytesOf(17 * mib, 1));
		expect(answerTo("huge", bytesOf(17 * mib, 1))).not.toBe(huge);
	});
});
