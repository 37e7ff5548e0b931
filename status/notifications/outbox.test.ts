import { expect, it } from "vitest";
import { FakeClock } from "../../lib/env/testing/index.ts";
import type { Change } from "./message.ts";
import { createOutbox } from "./outbox.ts";
import type { SendFailure } from "./send.ts";

function outbox(...failures: SendFailure[]) {
	const clock = new FakeClock();
	const sent: { texts: string[]; leftOut: number }[] = [];
	const queue = createOutbox({
		name: "URL 1",
		async send({ Changes, LeftOut }) {
			sent.push({ texts: Changes.map(({ Text }) => Text), leftOut: LeftOut });
			return failures.shift();
		},
		onEmpty() {},
		clock,
		logger: { info() {}, warn() {}, error() {} },
		signal: new AbortController().signal,
	});

	const post = (text: string, thenMs: number) => {
		queue([{ Text: text } as Change]);
		return clock.advanceAsync(thenMs);
	};

	return { post, sent };
}

it("waits as long as the receiver asks, and keeps the newest changes", async () => {
	const { post, sent } = outbox({ reason: "429", waitMs: 600_000 });
	for (let at = 0; at < 299; at++) await post(String(at), 2_000);
	expect(sent).toHaveLength(1);
	await post("299", 60_000);
	expect(sent.slice(1)).toEqual([{ texts: Array.from({ length: 200 }, (_, at) => String(at + 100)), leftOut: 100 }]);
});

it("does not repeat a message that was refused", async () => {
	const { post, sent } = outbox({ reason: "404", waitMs: undefined });
	await post("a", 600_000);
	await post("b", 600_000);
	expect(sent.map(({ texts }) => texts)).toEqual([["a"], ["b"]]);
});

it("sends fewer than 250 messages a day, and loses no change for that", async () => {
	const { post, sent } = outbox();
	for (let at = 0; at < 720; at++) await post("a", 120_000);
	await post("a", 600_000);
	expect(sent.length).toBeLessThan(250);
	expect(sent.flatMap(({ texts }) => texts)).toHaveLength(721);
});
