import { expect, onTestFinished, test } from "vitest";
import type { Client } from "../../client/index.ts";
import { FakeClock, fakeRandom, settle } from "../../lib/env/testing/index.ts";
import { Secret } from "../certificates/secret.ts";
import { type Peer, PeerDirectory } from "./peers.ts";

const prefix = "disco/routes/state/links/";
const secret = new Secret(Buffer.alloc(32, 1), fakeRandom(1));
const otherSecret = new Secret(Buffer.alloc(32, 2), fakeRandom(2));

const record = { nodeId: "id-2", name: "m2.link", certificate: "PEM of m2", port: 8303 };
const peer: Peer = { node: "m2", ...record, address: "10.0.0.2" };
const member = { Node: "m2", ID: "id-2", Address: "10.0.0.2" };
const seal = (fields: object = {}, by = secret, node = "m2") =>
	by.seal(JSON.stringify({ ...record, ...fields }), prefix + node);

/** Runs a directory against an agent whose blocking queries return when the test says so. */
function startDirectory() {
	const stop = new AbortController();
	const waiting = new Map<string, (response: object) => void>();
	const block = (subject: string) => new Promise((resolve) => waiting.set(subject, resolve));
	const writes: { key: string; value: string; signal: unknown }[] = [];
	const client = {
		kv: {
			list: block,
			put: async (key: string, value: string, options: { signal: unknown }) => writes.push({ key, value, ...options }),
		},
		catalog: { nodes: () => block("nodes") },
	} as unknown as Client;

	const seen = { changes: 0 };
	const directory = new PeerDirectory({
		...{ client, clock: new FakeClock(), random: fakeRandom(3), waitMs: 1_000, signal: stop.signal },
		onChange: () => seen.changes++,
		onError: () => {},
	});
	const running = directory.run();

	let index = 0;
	const respond = async (subject: string, value: readonly object[]) => {
		await settle();
		waiting.get(subject)?.({ value, index: ++index });
		await settle();
	};
	const setNodes = (...nodes: readonly object[]) => respond("nodes", nodes);
	const setRecords = (records: Readonly<Record<string, string>>) =>
		respond(
			prefix,
			Object.entries(records).map(([node, text]) => ({ Key: prefix + node, Value: btoa(text) })),
		);

	onTestFinished(async () => {
		stop.abort();
		await Promise.all([setNodes(), setRecords({}), running]);
	});
	return { directory, setNodes, setRecords, writes, seen, signal: stop.signal };
}

test.each<[string, object, string | undefined]>([
	["has the same name and ID", {}, "10.0.0.2"],
	["has moved", { Address: "2001:DB8:0::2" }, "2001:db8::2"],
	["has the same name, but another ID", { ID: "id-3" }, undefined],
	["has the same name, but no ID", { ID: "" }, undefined],
	["has the same ID, but another name", { Node: "m3" }, undefined],
	["has a host name as its address", { Address: "m2.example.com" }, undefined],
])("a peer needs the node that published its record: the node %s", async (_, change, address) => {
	const { directory, setNodes, setRecords } = startDirectory();
	await setNodes({ ...member, ...change });

	await setRecords({ m2: seal() });
	expect(directory.peers(secret, [])).toEqual([{ ...peer, address }]);

	// The rule also holds for a peer that is only remembered.
	await setRecords({ m2: seal({}, otherSecret) });
	expect(directory.peers(secret, [peer])).toEqual([{ ...peer, address }]);
});

const { nodeId: _, ...peerWithoutId } = peer;

test.each<[string, Record<string, string>, Peer[], Peer[]]>([
	["in cleartext is ignored", { m2: JSON.stringify(record) }, [], []],
	["with another secret is ignored", { m2: seal({}, otherSecret) }, [], []],
	["that was copied from another node's key is ignored", { m2: seal({}, secret, "m3") }, [], []],
	["without a node ID is ignored", { m2: seal({ nodeId: undefined }) }, [], []],
	["that is unreadable does not change a known peer", { m2: seal({ port: 1 }, otherSecret) }, [peer], [peer]],
	["that is unreadable does not stand for another known peer", { m2: "x" }, [{ ...peer, node: "m3" }], []],
	["that is unreadable does not keep a known peer without a node ID", { m2: "x" }, [peerWithoutId], []],
	["replaces the known certificate", { m2: seal() }, [{ ...peer, certificate: "older" }], [peer]],
	["that was deleted removes a known peer", {}, [peer], []],
])("a record %s", async (_, records, known, expected) => {
	const { directory, setNodes, setRecords } = startDirectory();
	await setNodes(member);
	await setRecords(records);

	expect(directory.peers(secret, known)).toEqual(expected);
});

test.each(["nodes", "records"])("lists and publishes nothing while only the %s are known", async (known) => {
	const { directory, setNodes, setRecords, writes, seen } = startDirectory();
	await (known === "nodes" ? setNodes(member) : setRecords({}));
	await directory.publish("m2", record, record.port, secret);

	expect(directory.peers(secret, [peer])).toBeUndefined();
	expect(writes).toEqual([]);
	expect(seen.changes).toBe(1);
});

test("a node counts as removed only once the agent has listed the records without it", async () => {
	const { directory, setRecords } = startDirectory();
	expect(directory.isRemoved("m2")).toBe(false);

	await setRecords({ m2: "unreadable" });
	expect([directory.isRemoved("m2"), directory.isRemoved("m3")]).toEqual([false, true]);
});

test.each<[string, Record<string, string>, number]>([
	["is missing", {}, 1],
	["has the ID of a previous machine", { m2: seal({ nodeId: "older" }) }, 1],
	["has a previous certificate", { m2: seal({ certificate: "older" }) }, 1],
	["has another port", { m2: seal({ port: 1 }) }, 1],
	["has another secret", { m2: seal({}, otherSecret) }, 1],
	["is up to date", { m2: seal() }, 0],
])("publishes an encrypted record without the private key, if needed: the record %s", async (_, records, count) => {
	const { directory, setNodes, setRecords, writes, signal } = startDirectory();
	await setNodes(member);
	await setRecords(records);

	const identity = { name: record.name, certificate: record.certificate, privateKey: "private" };
	await directory.publish("m2", identity, record.port, secret);

	const opened = writes.map((write) => ({ ...write, value: secret.open(write.value, write.key) }));
	expect(opened).toEqual(Array(count).fill({ key: `${prefix}m2`, value: JSON.stringify(record), signal }));
});
