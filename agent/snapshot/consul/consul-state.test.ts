import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { withoutPause } from "../../../lib/async/steps.ts";
import { encode, type Value } from "../../../lib/msgpack/index.ts";
import { read, startServer, write } from "../../datacenter/testing/test-server.ts";
import { registerRequest } from "../../rpc/wire/catalog-structs.ts";
import type { KvRecord, SnapshotRecord } from "../../state/index.ts";
import { freeForm, policyMsgpack, roleMsgpack, tokenMsgpack } from "../../structs/index.ts";
import { decodeArchive } from "../archive.ts";
import { convertConsulState } from "./consul-state.ts";

// The archives in testing/ were saved by Consul 1.14.4. The JSON files next to them hold recorded requests to that
// Consul and its responses.

const file = (name: string) => readFileSync(fileURLToPath(new URL(`testing/${name}`, import.meta.url)));

async function restored(name: string) {
	const server = await startServer();
	const archive = file(name);
	const piece = async function* pieces() {
		yield new Uint8Array(archive);
	};
	const restoring = server.endpoints.snapshot.restore(piece(), write);
	let isOver = false;

	const over = () => {
		isOver = true;
	};

	restoring.then(over, over);
	while (!isOver) await server.clock.advanceAsync(1);
	await restoring;

	return server;
}

describe("a snapshot of Consul", () => {
	it("keeps keys with their flags, locks and indexes", async () => {
		const { endpoints } = await restored("keys.snap");
		const { requests } = JSON.parse(file("keys.json").toString()) as {
			readonly requests: readonly {
				readonly path: string;
				readonly index: number;
				readonly body: readonly RecordedKey[];
			}[];
		};
		const all = requests.find(({ path }) => path === "/v1/kv/?recurse");
		const { value, index } = await endpoints.kv.list("", read);

		expect(value.map(shownKey)).toEqual(all?.body.map((key) => ({ Session: undefined, ...key })));
		expect(index).toBeGreaterThanOrEqual(all?.index ?? Number.POSITIVE_INFINITY);
		expect((await endpoints.session.list(read)).value.map(({ name, ttl }) => [name, ttl]).sort()).toEqual([
			["endless", ""],
			["maintained", "24h"],
			["ttl", "30s"],
		]);
	});

	it("keeps the catalog, queries, coordinates and settings", async () => {
		const { endpoints, store } = await restored("catalog.snap");
		expect((await endpoints.catalog.nodes(read)).value.map(({ node }) => node)).toEqual(["ext1", "Ext2", "origin"]);
		const node = (await endpoints.catalog.node("ext1", read)).value;
		expect(node).toMatchObject({
			node: { address: "10.0.0.1", meta: { rack: "r1" }, createIndex: 8 },
			services: expect.arrayContaining([expect.objectContaining({ id: "bare", node: "ext1" })]),
		});
		expect((await endpoints.query.list(read)).value.length).toBeGreaterThan(0);
		expect((await endpoints.coordinate.node("ext1", read)).value).toHaveLength(1);
		expect(store.autopilot().value).toMatchObject({ minQuorum: 3, lastContactThresholdMs: 300 });
	});

	it("lets every waiting client hear of the next change", async () => {
		const { endpoints, store } = await restored("catalog.snap");
		const { requests } = JSON.parse(file("catalog.json").toString()) as {
			readonly requests: readonly { readonly path: string; readonly index: number }[];
		};
		const newest = Math.max(...requests.map(({ index }) => index));
		const registration = { node: "new", id: "", address: "10.0.0.9", datacenter: "dc1", checks: [] };
		await endpoints.catalog.register(
			{ ...registration, taggedAddresses: null, meta: null, skipNodeUpdate: false },
			write,
		);
		expect(store.nodes().index).toBeGreaterThan(newest);
	});
});

interface RecordedKey {
	readonly Key: string;
}

function shownKey(key: KvRecord) {
	return {
		LockIndex: key.lockIndex,
		Key: key.key,
		Flags: Number(key.flags),
		Value: key.value.length === 0 ? null : Buffer.from(key.value).toString("base64"),
		Session: key.session,
		CreateIndex: key.createIndex,
		ModifyIndex: key.modifyIndex,
	};
}

/** Returns a state with these records, each given by its type number and encoded value. */
function encodeState(...records: readonly (readonly [number, Uint8Array])[]): Uint8Array {
	const parts = records.flatMap(([type, value]) => [Uint8Array.of(type), value]);
	return Buffer.concat([encode(freeForm, { LastIndex: 50 }), ...parts]);
}

function convert(state: Uint8Array) {
	const skipped = new Map<string, number>();
	const records: SnapshotRecord[] = [];
	withoutPause(convertConsulState(state, skipped, (record) => records.push(record)));
	return { records, skipped };
}

describe("the state of a snapshot of Consul", () => {
	it("may have policies, roles and tokens", () => {
		const link = [{ id: "p", name: "" }];
		const { records } = convert(
			encodeState(
				[19, encode(policyMsgpack, { ...policyMsgpack.zero, id: "p", name: "web", modifyIndex: 7 })],
				[23, encode(roleMsgpack, { ...roleMsgpack.zero, id: "r", name: "r", policies: link })],
				[17, encode(tokenMsgpack, { ...tokenMsgpack.zero, accessorId: "a", secretId: "s", policies: link })],
				[17, encode(tokenMsgpack, { ...tokenMsgpack.zero, secretId: "of a version before 1.4" })],
				[16, encode(freeForm, { Key: "acl-token-bootstrap", Value: 9 })],
			),
		);
		expect(records).toMatchObject([
			{ kind: "acl-policy", value: { id: "p", name: "web", modifyIndex: 7 } },
			{ kind: "acl-role", value: { id: "r", policies: ["p"] } },
			{ kind: "acl-token", value: { accessorId: "a", secretId: "s", policies: ["p"] } },
			{ kind: "indexes" },
			{ kind: "acl-indexes", value: { policies: 50, tokens: 50, bootstrap: 9 } },
		]);
	});

	it("may have records that disco does not have, which are counted", () => {
		const entry: Value = { Kind: "service-defaults" };
		const { skipped } = convert(
			encodeState([22, encode(freeForm, entry)], [22, encode(freeForm, entry)], [0x80 | 99, encode(freeForm, 1)]),
		);
		expect([...skipped]).toEqual([
			["ConfigEntry", 2],
			["type 99", 1],
		]);
	});

	it("may come from Consul 1.10, which has no peers, or from 1.21, which has more fields and records", () => {
		const { PeerName: _, ...old } = registerRequest.zero;
		const node = { ...old, Node: "n", Address: "10.0.0.1", Datacenter: "dc1" } as unknown as Value;
		const index = (Key: string) => [16, encode(freeForm, { Key, Value: 20 })] as const;
		const indexes = { kind: "service-index", value: { service: "web", index: 20 } };
		const from110 = convert(encodeState([0, encode(freeForm, node)], index("service.web")));
		expect(from110.records).toMatchObject([{ kind: "node", value: { node: "n" } }, {}, {}, indexes]);
		const newer = { ...(node as object), PeerName: "", Locality: { Region: "r", Zone: "z" }, Later: [1] };
		const resource = Buffer.from("bytes in another format");
		const from121 = convert(
			encodeState([0, encode(freeForm, newer)], index("peer.~:service.web"), [42, encode(freeForm, resource)]),
		);
		expect(from121.records).toMatchObject([{ kind: "node", value: { node: "n" } }, {}, {}, indexes]);
		expect([...from121.skipped]).toEqual([["Resource", 1]]);
	});

	it("is refused with an error if it is damaged", async () => {
		const { state } = await decodeArchive([file("catalog.snap")]);
		fc.assert(
			fc.property(fc.nat(state.length - 1), fc.nat(255), fc.boolean(), (at, byte, isCut) => {
				const damaged = isCut ? state.subarray(0, at) : Uint8Array.from(state);
				if (!isCut) damaged[at] = byte;
				try {
					convert(damaged);
				} catch (error) {
					expect(error).toMatchObject({ code: expect.stringMatching(/^SNAPSHOT_INVALID$|^MSGPACK_/) });
				}
			}),
		);
	});
});

it("pauses between records that it leaves out", () => {
	const intention = [12, 0x80];
	const state = Uint8Array.from([0x80, ...Array.from({ length: 50_000 }, () => intention).flat()]);
	const skipped = new Map<string, number>();
	expect([...convertConsulState(state, skipped, () => undefined)].length).toBeGreaterThan(40);
	expect([...skipped.values()]).toEqual([50_000]);
});
