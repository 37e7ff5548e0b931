import { expect, test } from "vitest";
import { FakeClock } from "../../../lib/env/testing/index.ts";
import { parseTrafficQuestion } from "./balancer-traffic.ts";
import { toBalancerTurn } from "./balancer-turn.ts";
import { RequestRelay } from "./request-relay.ts";

test.each([
	[() => parseTrafficQuestion(["a"], [], "other"), "value for view"],
	[() => parseTrafficQuestion(Array.from({ length: 10_000 }, String), [], "counts"), "in total"],
	[() => parseTrafficQuestion(["a"], [], "counts", "x".repeat(10_000)), "value for probe"],
	[() => toBalancerTurn({ Balancer: "x".repeat(33) } as never), "1 to 32"],
])("the message %# for the balancers is refused", (parse, reason) => {
	expect(parse).toThrow(reason);
});

test("the number of balancers that wait for questions is limited", async () => {
	const [relay, stop] = [new RequestRelay(new FakeClock()), new AbortController()];
	const turn = (at: number) => relay.turn("n", { Balancer: `b${at}` }, { maxWaitMs: 1_000, signal: stop.signal });
	const turns = Promise.allSettled(Array.from({ length: 101 }, (_, at) => turn(at)));
	stop.abort();
	expect((await turns).at(-1)).toMatchObject({ reason: { message: expect.stringContaining("100 balancers") } });
});
