import { expect, it } from "vitest";
import { FakeClock } from "../../lib/env/testing/index.ts";
import { FairQueue, type QueuedRequest } from "../util/fair-queue/index.ts";
import { TcpThrottle } from "./tcp-throttle.ts";

it("answers a few questions per turn, and retries after the queue was full", () => {
	const clock = new FakeClock();
	const queue = new FairQueue(clock);
	queue.canRunNow = () => false;

	const entered: QueuedRequest[] = [];
	queue.enqueue = (queued) => void entered.push(queued);
	let answered = 0;

	const proceed = () => {
		while (turns.tryAcquire()) answered++;
	};

	const turns: TcpThrottle = new TcpThrottle("10.0.0.1", { queue, clock }, proceed);
	proceed();
	proceed();
	expect([answered, entered.length]).toEqual([0, 1]);

	entered[0]?.run();
	expect([answered, entered.length]).toEqual([8, 2]);
	entered[1]?.reject();
	proceed();
	expect([answered, entered.length]).toEqual([8, 2]);

	clock.advance(500);
	entered[2]?.run();
	expect([answered, entered.length]).toEqual([16, 4]);
});
