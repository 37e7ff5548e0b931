import { expect, it } from "vitest";
import { FakeClock } from "../../lib/env/testing/index.ts";
import { FairQueue, type QueuedRequest } from "../util/fair-queue/index.ts";
import { TcpTurns } from "./tcp-turns.ts";

it("answers a few questions per turn, and retries after the queue was full", () => {
	const clock = new FakeClock();
	const queue = new FairQueue(clock);
	queue.isFree = () => false;

	const entered: QueuedRequest[] = [];
	queue.enter = (queued) => void entered.push(queued);
	let answered = 0;

	const proceed = () => {
		while (turns.next()) answered++;
	};

	const turns: TcpTurns = new TcpTurns("10.0.0.1", { queue, clock }, proceed);
	proceed();
	proceed();
	expect([answered, entered.length]).toEqual([0, 1]);

	entered[0]?.run();
	expect([answered, entered.length]).toEqual([8, 2]);
	entered[1]?.refuse();
	proceed();
	expect([answered, entered.length]).toEqual([8, 2]);

	clock.advance(500);
	entered[2]?.run();
	expect([answered, entered.length]).toEqual([16, 4]);
});
