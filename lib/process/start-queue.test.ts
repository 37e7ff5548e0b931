import { expect, it } from "vitest";
import { createProcessStartQueue } from "./start-queue.ts";

it("lets only a few start at a time, in order, and the next one when one has ended", async () => {
	const turns = createProcessStartQueue(2);
	const order: number[] = [];
	const releases = new Map<number, () => void>();

	const all = Array.from({ length: 4 }, async (_, at) => {
		const release = await turns.acquire();
		order.push(at);
		releases.set(at, release);
	});

	await Promise.all(all.slice(0, 2));
	expect(order).toEqual([0, 1]);
	releases.get(1)?.();
	releases.get(1)?.();
	await all[2];
	expect(order).toEqual([0, 1, 2]);

	// No more processes exit, but a long-running process gives up its slot after a while.
	await all[3];
	expect(order).toEqual([0, 1, 2, 3]);
});

it("lets the event loop run between two starts", async () => {
	const turns = createProcessStartQueue(100);
	let rounds = 0;
	const count = () => {
		rounds++;
		counting = setImmediate(count);
	};
	let counting = setImmediate(count);
	const seen = await Promise.all(Array.from({ length: 20 }, () => turns.acquire().then(() => rounds)));
	clearImmediate(counting);
	expect(new Set(seen).size).toBeGreaterThanOrEqual(19);
});
