import { expect, it } from "vitest";
import { type Client, DiscoError, HttpStatusError } from "../../client/index.ts";
import { FakeClock, settle } from "../../lib/env/testing/index.ts";
import { joinKeyReads } from "./joined-key-reads.ts";

type Get = Client["kv"]["get"];
type Txn = Client["txn"]["get"];

/** A fake agent with the keys 0 to 199, except those in `missing`. */
function world({ missing = [] as readonly string[], txn = undefined as Txn | undefined }) {
	const requests: string[] = [];
	const clock = new FakeClock();
	const pair = (key: string) => ({
		Key: key,
		Value: null,
		Flags: 0,
		LockIndex: 0,
		CreateIndex: 1,
		ModifyIndex: 10 + Number(key),
	});
	const headers = { knownLeader: true, lastContactMs: 5 };

	const single: Get = async (key, options) => {
		requests.push(key);
		if (options?.signal?.aborted === true) throw new DiscoError("REQUEST_ABORTED", "cancelled");
		const value = missing.includes(key) ? undefined : pair(key);
		return { ...headers, value, index: value?.ModifyIndex ?? 999 };
	};

	const together: Txn = async (keys, options) => {
		requests.push(`${options?.consistency} ${keys.length}`);
		const errors = keys.flatMap((key, OpIndex) => (missing.includes(key) ? [{ OpIndex, What: "doesn't exist" }] : []));
		if (errors.length > 0) return { ...headers, index: 0, value: { committed: false, errors } };
		return { ...headers, index: 0, value: { committed: true, pairs: keys.map(pair) } };
	};

	const client = { kv: { get: single }, txn: { get: txn ?? together } } as unknown as Client;
	const get = joinKeyReads(client, clock);

	const readAll = async (count: number, signal = new AbortController().signal) => {
		const responses = Promise.allSettled(
			Array.from({ length: count }, (_, key) => get(String(key), { consistency: "stale", signal })),
		);
		await settle();
		await clock.advanceAsync(0);
		return (await responses).map((response) =>
			response.status === "fulfilled" ? response.value.index : response.reason.code,
		);
	};

	return { get, requests, readAll };
}

const indexes = (count: number) => Array.from({ length: count }, (_, key) => 10 + key);

it("reads many keys with few requests, and few keys one by one", async () => {
	const { readAll, requests } = world({});
	expect(await readAll(150)).toEqual(indexes(150));
	expect(requests).toEqual(["stale 64", "stale 64", "stale 22"]);
	expect(await readAll(2)).toEqual(indexes(2));
	expect(requests.slice(3)).toEqual(["0", "1"]);
});

it("reads missing keys alone, and the others together again", async () => {
	const { readAll, requests } = world({ missing: ["3", "5"] });
	expect(await readAll(8)).toEqual([10, 11, 12, 999, 14, 999, 16, 17]);
	expect(requests).toEqual(["stale 8", "3", "5", "stale 6"]);
});

it("never blocks together, and never reads other datacenters together", async () => {
	const { get, requests } = world({});
	await Promise.all(["1", "2", "3", "4"].map((key) => get(key, { index: 7 })));
	await Promise.all(["1", "2", "3", "4"].map((key) => get(key, { datacenter: "dc2" })));
	expect(requests).toEqual(["1", "2", "3", "4", "1", "2", "3", "4"]);
});

it("reads all keys alone after the agent has refused a transaction", async () => {
	let count = 0;
	const txn: Txn = async () => {
		count++;
		throw new HttpStatusError(403, "Permission denied", "refused");
	};
	const { readAll, requests } = world({ txn });
	expect(await readAll(5)).toEqual(indexes(5));
	expect(await readAll(5)).toEqual(indexes(5));
	expect([count, requests.length]).toEqual([1, 10]);
});

it.each([
	["errors without a position", { committed: false, errors: [] }],
	["no errors", { committed: false, errors: null }],
	["an unknown position", { committed: false, errors: [{ OpIndex: 99, What: "refused" }] }],
	["entries that are left out", { committed: true, pairs: [{ Key: "1", ModifyIndex: 11 }] }],
])("reads all keys alone after an answer with %s", async (_, value) => {
	const txn = (async () => ({ knownLeader: true, lastContactMs: 0, index: 0, value })) as unknown as Txn;
	const { readAll, requests } = world({ txn });
	expect(await readAll(5)).toEqual(indexes(5));
	expect(requests).toEqual(["0", "1", "2", "3", "4"]);
});

it("ends cancelled reads immediately", async () => {
	const { readAll } = world({ txn: () => new Promise(() => {}) });
	const abort = new AbortController();
	const responses = readAll(5, abort.signal);
	await settle();
	abort.abort();
	expect(await responses).toEqual(Array.from({ length: 5 }, () => "REQUEST_ABORTED"));
});

it("does not read cancelled keys again when their transaction fails", async () => {
	let fail = () => {};
	const txn: Txn = () =>
		new Promise((_, reject) => (fail = () => reject(new DiscoError("AGENT_UNREACHABLE", "closed"))));
	const { readAll, requests } = world({ txn });
	const abort = new AbortController();
	const responses = readAll(4, abort.signal);
	await settle();
	abort.abort();
	await responses;
	fail();
	await settle();
	expect(requests).toEqual(["0", "1", "2", "3"]);
});
