import { expect, it } from "vitest";
import { StateStore, WatchSet } from "../index.ts";

const value = new Uint8Array([1]);
const count = 40_000;

/** Returns a store with 40,000 keys whose slices run when the test calls `runSlices`. */
function filled() {
	const slices: (() => void)[] = [];
	const store = new StateStore({ wakeSlices: (slice) => slices.push(slice), hashSecret: String });
	for (let number = 0; number < count; number++) {
		const key = `many/${String(number).padStart(6, "0")}`;
		store.kvWrite(number + 1, { operation: "set", key, value, flags: 0n });
	}
	const runSlices = async () => {
		while (slices.length > 0) {
			slices.shift()?.();
			await new Promise((resolve) => setImmediate(resolve));
		}
	};
	return {
		store,
		slices,
		runSlices,
		put: (index: number, key: string) => store.kvWrite(index, { operation: "set", key, value, flags: 1n }),
	};
}

it("gives few keys at once, and what is remembered", () => {
	const { store } = filled();
	expect(store.kvListInSlices("many/0000")).toEqual(store.kvList("many/0000"));
	expect(store.kvKeysInSlices("none", "/")).toEqual(store.kvKeys("none", "/"));
	const all = store.kvList("many/");
	expect(store.kvListInSlices("many/")).toBe(all);
});

it("gives many keys later, as they were at the call, once for all who ask meanwhile", async () => {
	const { store, runSlices, put } = filled();
	const asked = store.kvListInSlices("many/");
	const names = store.kvKeysInSlices("many/", "");
	expect(asked).toBeInstanceOf(Promise);
	expect(store.kvListInSlices("many/")).toBe(asked);
	put(count + 1, "elsewhere");
	expect(store.kvListInSlices("many/")).toBe(asked);
	put(count + 2, "many/039999");
	store.kvWrite(count + 3, { operation: "delete-tree", prefix: "many/01" });
	put(count + 4, "many/x");
	const later = store.kvListInSlices("many/");
	expect(later).not.toBe(asked);
	await runSlices();
	const [before, after] = [await asked, await later];
	expect([before.index, before.value.length, before.value.at(-1)?.flags]).toEqual([count, count, 0n]);
	expect((await names).value).toEqual(before.value.map(({ key }) => key));
	expect(after).toEqual(store.kvList("many/"));
	expect([after.index, after.value.length]).toEqual([count + 4, count - 10_000 + 1]);
	// The first answer is outdated, so only the second one is remembered.
	expect(store.kvListInSlices("many/")).toBe(after);
});

it("remembers no outdated answer if the query was asked again after a change", async () => {
	const { store, runSlices, put } = filled();
	const before = store.kvListInSlices("many/");
	put(count + 1, "many/000000");
	const after = store.kvListInSlices("many/");
	await runSlices();
	expect([(await before).index, (await after).index]).toEqual([count, count + 1]);
	expect(store.kvList("many/")).toBe(await after);
	// The same list is read in one piece while it is read in slices.
	put(count + 2, "many/000001");
	const sliced = store.kvListInSlices("many/");
	expect(store.kvList("many/").index).toBe(count + 2);
	await runSlices();
	expect((await sliced).index).toBe(count + 2);
	put(count + 3, "many/000002");
	expect(store.kvList("many/").index).toBe(count + 3);
});

it("notes what the answer depends on before it is there", async () => {
	const { store, runSlices, put } = filled();
	const watchSet = new WatchSet();
	const asked = store.kvListInSlices("many/", watchSet);
	let woken = 0;
	watchSet.wait(() => woken++);
	put(count + 1, "elsewhere");
	await runSlices();
	expect(woken).toBe(0);
	put(count + 2, "many/new");
	await runSlices();
	expect(woken).toBe(1);
	expect((await asked).value).toHaveLength(count);
});
