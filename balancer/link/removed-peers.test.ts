import { once } from "node:events";
import { symlinkSync } from "node:fs";
import { createServer } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { FakeClock } from "../../lib/env/testing/index.ts";
import { scratchDir } from "../../test/support/scratch.ts";
import type { Peer } from "./peers.ts";
import { disconnectRemovedPeer, listPreviousWorkers, PeerHistory } from "./removed-peers.ts";

const m2: Peer = { node: "m2", nodeId: "2", name: "a.link", certificate: "", address: "10.0.0.2", port: 8303 };
const traces = { names: ["a.link"], endpoints: ["10.0.0.2:8303"] };

test.each<[string, Partial<Peer>, boolean]>([
	["has left the catalog", { address: undefined }, false],
	["has a new certificate", { name: "b.link" }, false],
	["has a new address", { address: "10.0.0.9" }, false],
	["was replaced by another with its name", { nodeId: "3", name: "b.link" }, true],
])("a machine that %s (%j) loses its connections: %s", (_, change, hasLeft) => {
	const history = new PeerHistory();
	history.update([m2], () => false);
	expect([...history.update([{ ...m2, ...change }], () => false)]).toEqual(hasLeft ? [["m2", traces]] : []);
});

test("a removed machine is reported once, with its earlier certificates and addresses", () => {
	const history = new PeerHistory();
	for (const peer of [m2, { ...m2, name: "b.link", address: undefined }]) history.update([peer], () => false);

	expect([...history.update([], () => true)]).toEqual([["m2", { ...traces, names: ["a.link", "b.link"] }]]);
	expect(history.update([], () => true).size).toBe(0);
});

/** Returns a worker with a stream from and to each of two machines. */
function startWorker() {
	const streams = new Map([
		["0x1", ["link", "192.0.2.1:1", "172.17.0.2:80"]],
		["0x2", ["link", "192.0.2.1:2", "172.17.0.2:80"]],
		["0x3", ["web", "192.0.2.9:1", "10.0.0.2:8303"]],
		["0x4", ["web", "192.0.2.9:2", "10.0.0.3:8303"]],
	]);
	const worker = { streams, hasTable: true, deleted: [] as string[], send };

	async function send(command: string): Promise<string> {
		const [verb, subject, argument = "", key = ""] = command.split(" ");
		if (verb === "shutdown") streams.delete(argument);
		if (verb === "del") worker.deleted.push(key);
		if (subject === "stat") return "# pxname\n";
		if (subject === "table" && worker.hasTable)
			return "# table: link, type: string\n0xa: key=a.link/192.0.2.1:1 use=1\n0xb: key=c.link/192.0.2.1:2 use=1\n";
		if (subject !== "sess") return "\n";

		const dump = ([pointer, [frontend, source, server]]: [string, string[]]) =>
			`${pointer}: source=${source}\n  frontend=${frontend} listener=? (id=1)\n  server=s addr=${server}\n`;
		return [...streams].map(dump).join("");
	}
	return worker;
}

async function disconnect(previous: ReturnType<typeof startWorker>, peers: readonly Peer[] = []) {
	const [clock, current] = [new FakeClock(), startWorker()];
	const proxy = { ask: current.send, knowsBackend: () => clock.monotonicMs() < 3_000 };
	const processes = { proxy, mapPath: "map", previousWorkers: async () => [previous.send] };
	// The machine connects again before HAProxy has dropped its certificate.
	clock.after(2_000, () => current.streams.set("0x1", ["link", "192.0.2.1:1", "172.17.0.2:80"]));

	const { signal } = new AbortController();
	const result = disconnectRemovedPeer(traces, () => peers, processes, { clock, signal }).catch(({ code }) => code);
	await clock.advanceAsync(700_000);
	return [await result, ...[current, previous].map(({ streams }) => [...streams.keys()].join())];
}

test("closes only the removed machine's streams, in all workers, even if another machine has the same source", async () => {
	const previous = startWorker();
	expect(await disconnect(previous)).toEqual([undefined, "0x2,0x4", "0x2,0x4"]);
	expect(previous.deleted).toContain("peer://a.link/");
});

test("spares a stream that did not come from a client", async () => {
	const previous = startWorker();
	previous.streams.set("0x5", ["GLOBAL", "unix:1", "10.0.0.2:8303"]);
	expect(await disconnect(previous)).toEqual([undefined, "0x2,0x4", "0x2,0x4,0x5"]);
});

test("spares the connections to a new machine at the same address", async () => {
	const peers = [{ ...m2, name: "new.link" }];
	expect(await disconnect(startWorker(), peers)).toEqual([undefined, "0x2,0x3,0x4", "0x2,0x3,0x4"]);
});

test("fails if a worker does not record its connections, but closes the others", async () => {
	const previous = startWorker();
	previous.hasTable = false;
	expect(await disconnect(previous)).toEqual(["HAPROXY_TIMEOUT", "0x2,0x4", "0x1,0x2,0x4"]);
});

test("spares the connections of a machine that has joined again with the same certificate", async () => {
	const [previous, all] = [startWorker(), "0x1,0x2,0x3,0x4"];
	expect(await disconnect(previous, [{ ...m2, name: "c.link", port: 1 }, m2])).toEqual([undefined, all, all]);
	expect(previous.deleted).toEqual([]);
});

test.each<[string, Peer[], Peer[], string[]]>([
	["has gone without a removal", [m2], [], []],
	["is listed after another one", [m2], [{ ...m2, node: "m1", nodeId: "1" }, m2], []],
	["had no ID", [{ ...m2, nodeId: undefined } as never], [m2], []],
	[
		"had no ID at first, and was replaced",
		[{ ...m2, nodeId: undefined } as never, m2],
		[{ ...m2, nodeId: "3" }],
		["m2"],
	],
])("a machine that %s counts as having left only if it was replaced", (_, before, after, departed) => {
	const history = new PeerHistory();
	for (const peer of before) history.update([peer], () => false);
	expect([...history.update(after, () => false).keys()]).toEqual(departed);
});

test.each([
	["HAProxy keeps one of the certificates", { knowsBackend: (name: string) => name === "peer_a.link" }, "not reloaded"],
	["HAProxy's backends are unknown", { knowsBackend: () => undefined }, "not reloaded"],
	["the current worker fails", { ask: () => Promise.reject(new Error("silent")) }, "silent"],
	["streams keep appearing", { ask: (command: string) => startWorker().send(command) }, "keep appearing"],
])("does not report success if %s", async (_, changes, reason) => {
	const [clock, current] = [new FakeClock(), startWorker()];
	const proxy = { ask: current.send, knowsBackend: () => false, ...changes };
	const processes = { proxy, mapPath: "map", previousWorkers: async () => [] };
	const both = { ...traces, names: ["a.link", "b.link"] };

	const { signal } = new AbortController();
	const result = disconnectRemovedPeer(both, () => [], processes, { clock, signal }).catch(String);
	await clock.advanceAsync(700_000);
	expect([await result, current.deleted]).toEqual([expect.stringContaining(reason), []]);
});

test.each([
	[600_000, undefined],
	[600_001, "HAPROXY_TIMEOUT"],
])("if a sweep fails after %d ms and the next would succeed, the error is %s", async (elapsedMs, code) => {
	const clock = new FakeClock();
	const previousWorkers = async () => {
		if (clock.monotonicMs() >= elapsedMs) return [];
		clock.advance(elapsedMs);
		throw new Error("silent");
	};
	const processes = { proxy: { ask: startWorker().send, knowsBackend: () => false }, mapPath: "map", previousWorkers };

	const { signal } = new AbortController();
	const result = disconnectRemovedPeer(traces, () => [], processes, { clock, signal }).catch((error) => error.code);
	await new Promise(setImmediate);
	await clock.advanceAsync(1_000);
	expect(await result).toBe(code);
});

test("finds the old workers of the master, and all workers of retired masters", async () => {
	const dir = scratchDir();
	for (const name of ["current.sock", "master-a.sock", "master-a.sock.old", "old-master-a.sock"]) {
		const server = createServer((socket) =>
			socket.once("data", (line) => {
				const isList = String(line).startsWith("show proc");
				socket.end(isList ? "1 worker\n# old workers\n2 worker\n\n" : `${name} ${String(line).split(" ")[0]}\n\n`);
			}),
		);
		await once(server.listen(dir.path(name)), "listening");
		onTestFinished(() => void server.close());
	}
	dir.write("master-killed.sock", "");

	const list = async (retiredDir?: string) => {
		const workers = await listPreviousWorkers(dir.path("current.sock"), retiredDir, 60_000);
		return Promise.all(workers.map(async (send) => (await send("show info")).trim()));
	};
	expect(await list(dir.path("."))).toEqual(["current.sock @!2", "master-a.sock @!1", "master-a.sock @!2"]);
	expect([await list(), await list(dir.path("absent"))]).toEqual([["current.sock @!2"], ["current.sock @!2"]]);
	await expect(list(dir.path("master-killed.sock"))).rejects.toMatchObject({ code: "ENOTDIR" });

	// A master that is unreachable for another reason may still have workers.
	symlinkSync("master-loop.sock", dir.path("master-loop.sock"));
	await expect(list(dir.path("."))).rejects.toMatchObject({ cause: { code: "ELOOP" } });
});
