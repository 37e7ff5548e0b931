import { expect, it } from "vitest";
import { withoutPause } from "../../lib/async/steps.ts";
import { fakeRandom } from "../../lib/env/testing/index.ts";
import { type KvWrite, StateStore, type TxnOperation } from "./index.ts";
import { WatchSet } from "./watch-set.ts";

const keyCount = 2_000;
const origin = { timeMs: 1_000, author: "ops" };
const deleteAll: TxnOperation = {
	kind: "kv",
	verb: "delete-tree",
	key: "app/",
	value: new Uint8Array(),
	flags: 0n,
	index: 0,
	session: "",
};

/** Returns a store with keys inside and next to the prefix `app/`, and the slices that it schedules. */
function createFilledStore(): { readonly store: StateStore; readonly slices: (() => void)[] } {
	const slices: (() => void)[] = [];
	const store = new StateStore({ wakeSlices: (slice) => slices.push(slice), hashSecret: String });
	store.setKvHistoryRules([{ prefix: "", revisionsMax: 2 }]);
	let index = 1;
	const set = (key: string) =>
		store.kvWrite(++index, { operation: "set", key, value: Uint8Array.of(index), flags: 0n }, origin);
	for (const key of ["ap", "app", "b", "b/deleted"]) set(key);
	for (let number = 0; number < keyCount; number++) set(`app/${number}`);
	for (let number = 0; number < 20; number++) set(`app/${number}`);
	store.kvWrite(++index, { operation: "delete", key: "b/deleted" });
	store.kvWrite(++index, { operation: "delete", key: "app/7" });
	return { store, slices };
}

const results = (store: StateStore) => [
	...["", "a", "app", "app/", "app/1", "app/7", "b/"].map((prefix) => withoutPause(store.kvList(prefix))),
	...["", "app/"].map((prefix) => withoutPause(store.kvKeys(prefix, "/"))),
	...["b", "app/0", "app/3", "app/7", "app/1999", "app/none"].map((key) => [store.kvGet(key), store.kvHistory(key)]),
	store.counts().kv,
];

it("has the same results and snapshot as a store that deletes one key after another", async () => {
	const { store, slices } = createFilledStore();
	const other = createFilledStore().store;
	store.kvWrite(9_000, { operation: "delete-tree", prefix: "app/" }, origin);
	other.txn(9_000, [deleteAll], origin);
	expect(results(store)).toEqual(results(other));
	let count = 0;
	for (; (store.completeWrite() ?? store.settled()) !== undefined; count++) {
		for (const slice of slices.splice(0)) slice();
		await new Promise((resolve) => setImmediate(resolve));
		expect(results(store)).toEqual(results(other));
	}
	expect(count).toBeGreaterThan(3);
	expect([...store.snapshot().records]).toEqual([...other.snapshot().records]);
});

/** Returns a snapshot's records as text, with the lengths of their values. */
const content = (store: StateStore) =>
	JSON.stringify([...store.snapshot().records], (_, value: unknown) =>
		value instanceof Uint8Array ? value.length : typeof value === "bigint" ? String(value) : value,
	);

it("has the same state in the end, whenever later writes come and whatever the history forgets", async () => {
	const random = fakeRandom(7);
	const { store, slices } = createFilledStore();
	const other = createFilledStore().store;
	const both = [store, other];

	// These values fill the history, so that its eviction order matters.
	const value = new Uint8Array(100_000);
	let index = 9_000;

	const write = (make: () => KvWrite) => {
		const change = make();
		index++;
		for (const each of both) each.kvWrite(index, change, origin);
	};

	const set = (flags: number): KvWrite => ({ operation: "set", key: anyKey(), value, flags: BigInt(flags) });
	const anyKey = () => `app/${Math.floor(random.next() * keyCount)}`;
	let unsettled = 0;

	for (let round = 0; round < 2; round++) {
		for (let number = 0; number < keyCount; number++)
			write(() => ({ operation: "set", key: `app/${number}`, value, flags: BigInt(index) }));
		index++;
		store.kvWrite(index, { operation: "delete-tree", prefix: "app/" }, origin);
		other.txn(index, [deleteAll], origin);
		for (let number = 0; number < 300; number++) {
			write(() => (random.next() < 0.7 ? set(number) : { operation: "delete", key: anyKey() }));
			const operations: TxnOperation[] = [anyKey(), anyKey(), "b"].map((key) => ({
				...deleteAll,
				verb: "set",
				key,
				value,
			}));
			if (random.next() < 0.3) operations.push({ ...deleteAll, verb: "check-index", index: 1 });
			index++;
			for (const each of both) each.txn(index, operations, origin);
			if (store.settled() !== undefined) unsettled++;
			if (random.next() < 0.05) {
				for (const slice of slices.splice(0)) slice();
				await new Promise((resolve) => setImmediate(resolve));
			}
		}
		if (round === 0) expect(content(store)).toBe(content(other));
	}

	expect(content(store)).toBe(content(other));
	expect(unsettled).toBeGreaterThan(100);
});

it("completes the delete within the next write or snapshot that does not wait", () => {
	const [{ store }, { store: other }, { store: third }] = [
		createFilledStore(),
		createFilledStore(),
		createFilledStore(),
	];
	for (const each of [store, other]) each.kvWrite(9_000, { operation: "delete-tree", prefix: "app/" }, origin);
	third.txn(9_000, [deleteAll], origin);
	expect([...other.snapshot().records]).toEqual([...third.snapshot().records]);
	for (const each of [store, third])
		each.kvWrite(9_001, { operation: "set", key: "app/1", value: Uint8Array.of(1), flags: 0n }, origin);
	expect([...store.snapshot().records]).toEqual([...third.snapshot().records]);
});

it("wakes only the queries that watch a deleted key, or a prefix at or next to one", () => {
	const { store, slices } = createFilledStore();
	const woken: string[] = [];

	const wait = (name: string, read: (watchSet: WatchSet) => unknown) => {
		const watchSet = new WatchSet();
		read(watchSet);
		watchSet.wait(() => woken.push(name));
	};

	for (const key of ["app", "app/12", "app/none", "b"]) wait(`key ${key}`, (watchSet) => store.kvGet(key, watchSet));
	for (const prefix of ["", "app", "app/12", "app/none", "b"])
		wait(`prefix ${prefix}`, (watchSet) => withoutPause(store.kvList(prefix, watchSet)));
	store.kvWrite(9_000, { operation: "delete-tree", prefix: "app/" });
	while (slices.length > 0) slices.shift()?.();

	// As in Consul, an empty prefix is affected by changes to its neighboring keys.
	expect(woken.sort()).toEqual(["key app/12", "prefix ", "prefix app", "prefix app/12", "prefix app/none"]);
});
