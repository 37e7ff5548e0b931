import { expect, it } from "vitest";
import { FakeClock, settle } from "../../lib/env/testing/index.ts";
import { createStartOrder } from "./start-order.ts";

it("is busy while first reads wait for their turn, and for a moment after the last one has begun", async () => {
	const clock = new FakeClock();
	const order = createStartOrder(clock);
	const responses: (() => void)[] = [];
	const reads = Array.from({ length: 66 }, () =>
		order.runInitialRead(() => new Promise<void>((resolve) => void responses.push(resolve))),
	);

	await settle();
	expect([responses.length, order.isBusy()]).toEqual([64, true]);
	for (const response of responses.splice(0, 2)) response();
	await settle();
	expect([responses.length, order.isBusy()]).toEqual([64, true]);

	clock.advance(50);
	expect(order.isBusy()).toBe(false);
	for (const response of responses) response();
	await Promise.all(reads);
});
