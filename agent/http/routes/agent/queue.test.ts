import { expect, it } from "vitest";
import { createQueue } from "./queue.ts";

it("drops the oldest items above its limit, and listens to its signal once", async () => {
	const listeners = new Set<() => void>();
	const signal = {
		aborted: false,
		addEventListener: (_: "abort", listener: () => void) => void listeners.add(listener),
		removeEventListener: (_: "abort", listener: () => void) => void listeners.delete(listener),
	};
	const queue = createQueue<number>(2, signal);

	for (const item of [1, 2, 3]) queue.push(item);
	const items = queue.items()[Symbol.asyncIterator]();
	expect([await items.next(), await items.next()].map(({ value }) => value)).toEqual([2, 3]);

	for (const item of [4, 5, 6]) {
		const next = items.next();
		queue.push(item);
		expect((await next).value).toBe(item);
		expect(listeners.size).toBe(1);
	}

	const end = items.next();
	signal.aborted = true;
	for (const listener of listeners) listener();
	expect((await end).done).toBe(true);
	expect(listeners.size).toBe(0);
});
