import { expect, it } from "vitest";
import { inSlices } from "../../../lib/async/in-slices.ts";
import { withoutPause } from "../../../lib/async/steps.ts";
import { hurriedClock } from "../../../lib/env/testing/hurried-clock.ts";
import { StateStore, WatchSet } from "../index.ts";

const value = new Uint8Array([1]);
const count = 40_000;

/** Returns a store with 40,000 keys whose slices run when the test calls `runSlices`. */
function createFilledStore() {
	const slices: (() => void)[] = [];
	const clock = hurriedClock((slice) => slices.push(slice));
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
		clock,
		slices,
		runSlices,
		put: (index: number, key: string) => store.kvWrite(index, { operation: "set", key, value, flags: 1n }),
	};
}

it("returns short lists and cached lists synchronously", () => {
	const { clock, store } = createFilledStore();
	expect(inSlices(store.kvList("many/0000"), clock)).toEqual(withoutPause(store.kvList("many/0000")));
	expect(inSlices(store.kvKeys("none", "/"), clock)).toEqual(withoutPause(store.kvKeys("none", "/")));
	const all = withoutPause(store.kvList("many/"));
	expect(inSlices(store.kvList("many/"), clock)).toBe(all);
});

it("gives many keys later, as they were at the call, once for all who ask meanwhile", async () => {
	const { clock, store, runSlices, put } = createFilledStore();
	const asked = inSlices(store.kvList("many/"), clock);
	const names = inSlices(store.kvKeys("many/", ""), clock);
	expect(asked).toBeInstanceOf(Promise);

	put(count + 1, "elsewhere");
	const again = inSlices(store.kvList("many/"), clock);
	put(count + 2, "many/039999");
	store.kvWrite(count + 3, { operation: "delete-tree", prefix: "many/01" });
	put(count + 4, "many/x");

	const later = inSlices(store.kvList("many/"), clock);
	await runSlices();
	expect(await again).toBe(await asked);

	const [before, after] = [await asked, await later];
	expect([before.index, before.value.length, before.value.at(-1)?.flags]).toEqual([count, count, 0n]);
	expect((await names).value).toEqual(before.value.map(({ key }) => key));
	expect(after).toEqual(withoutPause(store.kvList("many/")));
	expect([after.index, after.value.length]).toEqual([count + 4, count - 10_000 + 1]);

	// The first result is outdated, so only the second one is cached.
	expect(inSlices(store.kvList("many/"), clock)).toBe(after);
});

it("does not cache an outdated result if the query was repeated after a change", async () => {
	const { clock, store, runSlices, put } = createFilledStore();
	const before = inSlices(store.kvList("many/"), clock);
	put(count + 1, "many/000000");

	const after = inSlices(store.kvList("many/"), clock);
	await runSlices();
	expect([(await before).index, (await after).index]).toEqual([count, count + 1]);
	expect(withoutPause(store.kvList("many/"))).toBe(await after);

	// The same list is read in one piece while it is read in slices.
	put(count + 2, "many/000001");
	const sliced = inSlices(store.kvList("many/"), clock);
	expect(withoutPause(store.kvList("many/")).index).toBe(count + 2);

	await runSlices();
	expect((await sliced).index).toBe(count + 2);
	put(count + 3, "many/000002");
	expect(withoutPause(store.kvList("many/")).index).toBe(count + 3);
});

it("registers the result's dependencies before the result is ready", async () => {
	const { clock, store, runSlices, put } = createFilledStore();
	const watchSet = new WatchSet();
	const asked = inSlices(store.kvList("many/", watchSet), clock);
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
