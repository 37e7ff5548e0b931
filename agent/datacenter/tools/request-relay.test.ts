import { expect, it } from "vitest";
import { FakeClock } from "../../../lib/env/testing/index.ts";
import { toBalancerTurn } from "./balancer-turn.ts";
import { RequestRelay } from "./request-relay.ts";

const all = { Address: "", Route: "", After: "", Follow: false, Limit: 10 };
const waits = { maxWaitMs: 5_000 };

it("merges the responses by time, lists unresponsive balancers, and keeps their position in the cursor", async () => {
	const clock = new FakeClock();
	const relay = new RequestRelay(clock);
	const turns = ["a", "b", "c"].map((Balancer) => relay.turn(Balancer, { Balancer }, waits));
	const read = relay.read({ ...all, After: "a-3.c-9" }, ["a", "old"]);
	const questions = await Promise.all(turns);
	expect(questions).toMatchObject([{ After: 3 }, { After: -1 }, { After: 9 }]);

	for (const [Balancer, Time] of Object.entries({ a: "2", b: "1" }))
		void relay.turn(
			Balancer,
			toBalancerTurn({ Balancer, Question: questions[0]?.ID ?? 0, Log: { Last: 4, Requests: [{ Time }] } }),
			waits,
		);

	clock.advance(3_000);
	expect(await read).toMatchObject({
		Requests: [{ Node: "b" }, { Node: "a" }],
		Silent: ["c", "old"],
		Cursor: "c-9.a-4.b-4",
	});
});

it("the traffic of a balancer that ignores the question is unknown", async () => {
	const relay = new RequestRelay(new FakeClock());
	const [turn] = ["new", "old"].map((Balancer) => relay.turn(Balancer, { Balancer }, waits));
	const report = relay.traffic({ Routes: [], Services: ["web"], View: "counts" }, ["new", "gone"]);

	const Question = (await turn)?.ID ?? 0;
	void relay.turn("new", toBalancerTurn({ Balancer: "new", Question, Log: { Traffic: [{ Service: "web" }] } }), waits);
	void relay.turn("old", toBalancerTurn({ Balancer: "old", Question, Log: {} }), waits);

	expect(await report).toMatchObject({
		Balancers: [{ Node: "new", Routes: [{ Service: "web" }] }],
		Silent: ["gone", "old"],
	});
});

it("limits the readers", async () => {
	const relay = new RequestRelay(new FakeClock());
	void relay.turn("a", { Balancer: "a" }, waits);
	await expect(Promise.all(Array.from({ length: 17 }, () => relay.read(all, [])))).rejects.toThrow("16 readers");
});

it("does not wait while the agent stops", async () => {
	expect(
		await new RequestRelay(new FakeClock()).turn("a", { Balancer: "a" }, { ...waits, signal: AbortSignal.abort() }),
	).toBeNull();
});
