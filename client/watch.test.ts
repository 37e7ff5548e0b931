import { expect, test } from "vitest";
import type { Clock } from "../lib/env/index.ts";
import { DiscoError } from "../lib/errors.ts";
import { HttpStatusError } from "./errors.ts";
import { type ReadResult, type WatchFailure, type WatchOptions, type WatchQuery, watch } from "./index.ts";

type Step =
	| { readonly index: number; readonly value?: string; readonly tookMs?: number }
	| { readonly error: DiscoError; readonly tookMs?: number };

/** Creates a clock that jumps to each timer as soon as it is set. `pauses` collects the requested delays. */
function jumpingClock() {
	let nowMs = 0;
	const pauses: number[] = [];

	const clock: Clock = {
		nowMs: () => nowMs,
		monotonicMs: () => nowMs,
		after(delayMs, callback) {
			pauses.push(delayMs);
			let cancelled = false;
			setImmediate(() => {
				if (cancelled) return;
				nowMs += delayMs;
				callback();
			});
			return {
				cancel: () => {
					cancelled = true;
				},
			};
		},
	};

	return {
		clock,
		pauses,
		pass: (ms: number) => {
			nowMs += ms;
		},
	};
}

/** Watches scripted responses until the script ends. */
async function follow(script: readonly Step[], options: Partial<WatchOptions> = {}) {
	const { clock, pauses, pass } = jumpingClock();
	const controller = new AbortController();
	const asked: number[] = [];
	const given: (string | number)[] = [];

	const read = async ({ index }: WatchQuery): Promise<ReadResult<string>> => {
		asked.push(index);
		const step = script[asked.length - 1];
		if (step === undefined) {
			controller.abort();
			throw new Error("aborted");
		}
		pass(step.tookMs ?? ("error" in step ? 0 : 1000));
		if ("error" in step) throw step.error;
		return { value: step.value ?? "", index: step.index, knownLeader: true, lastContactMs: 0 };
	};

	let failure: unknown;
	try {
		for await (const response of watch(read, {
			clock,
			random: { next: () => 0.5 },
			signal: controller.signal,
			...options,
		})) {
			given.push(response.value === "" ? response.index : response.value);
		}
	} catch (error) {
		failure = error;
	}

	return { asked, given, pauses, failure };
}

const down = new DiscoError("AGENT_UNREACHABLE", "down", { retryable: true });
const badGateway = new HttpStatusError(502, "", "bad gateway");
const denied = new DiscoError("HTTP_STATUS", "denied");

test("yields the first response, and then each one with a new index", async () => {
	const { asked, given } = await follow([{ index: 5 }, { index: 5 }, { index: 7 }, { index: 7 }]);
	expect(asked).toEqual([0, 5, 5, 7, 7]);
	expect(given).toEqual([5, 7]);
});

test("starts again from 0 if the index goes backwards, and does not yield the older response", async () => {
	const { asked, given } = await follow([
		{ index: 9, value: "new" },
		{ index: 4, value: "older" },
		{ index: 4, value: "again" },
		{ index: 6, value: "next" },
	]);
	expect(asked).toEqual([0, 9, 0, 4, 6]);
	expect(given).toEqual(["new", "again", "next"]);
});

test("polls if a response has no index", async () => {
	const { asked, given, pauses } = await follow([
		{ index: 0, value: "a" },
		{ index: 0, value: "b" },
	]);
	expect(asked).toEqual([0, 0, 0]);
	expect(given).toEqual(["a", "b"]);
	expect(pauses).toEqual([2000, 2000]);
});

test("pauses if an agent does not block, but follows a burst of changes immediately", async () => {
	const burst = Array.from({ length: 40 }, (_, i) => ({ index: i + 1, tookMs: 1 }));
	const { given, pauses } = await follow(burst);
	expect(given).toHaveLength(40);
	expect(pauses).toHaveLength(20);
	expect(new Set(pauses)).toEqual(new Set([200]));
});

test("repeats failed reads with growing pauses, which start from the beginning after a success", async () => {
	const heard: WatchFailure[] = [];
	const { given, pauses, asked } = await follow(
		[{ index: 3 }, { error: down }, { error: down }, { error: down }, { index: 4 }, { error: down }],
		{
			backoff: { firstMs: 100, maxMs: 250 },
			onError: (failure) => {
				heard.push(failure);
				return "retry";
			},
		},
	);

	expect(given).toEqual([3, 4]);
	expect(asked).toEqual([0, 3, 0, 0, 0, 4, 0]);
	expect(pauses).toEqual([75, 150, 187.5, 75]);
	expect(heard.map(({ attempt }) => attempt)).toEqual([1, 2, 3, 1]);
});

test("does not block after an outage, because the agent may have lost its data and its indexes", async () => {
	const { asked, given } = await follow([
		{ index: 90, value: "old" },
		{ error: down },
		{ index: 5, value: "unsure" },
		{ index: 5, value: "new" },
		{ error: down },
		{ index: 5, value: "another, by chance of the same index" },
		{ index: 6, value: "next" },
	]);
	expect(asked).toEqual([0, 90, 0, 0, 5, 0, 5, 6]);
	expect(given).toEqual(["old", "new", "another, by chance of the same index", "next"]);
});

test.each([
	["a timeout", [new DiscoError("REQUEST_TIMEOUT", "no response", { retryable: true })]],
	["an outage behind a proxy", [badGateway, badGateway]],
])("does not block after a query was lost in %s", async (_name, errors) => {
	const failures = errors.map((error) => ({ error, tookMs: 1_000 }));
	const { asked, given } = await follow([{ index: 9, value: "old" }, ...failures, { index: 9, value: "new" }]);
	expect(asked.slice(-2)).toEqual([0, 9]);
	expect(given).toEqual(["old", "new"]);
});

test("ends with errors that a retry cannot fix, unless onError decides otherwise", async () => {
	const { given, failure } = await follow([{ index: 1 }, { error: down }, { error: denied }, { index: 2 }]);
	expect(given).toEqual([1]);
	expect(failure).toBe(denied);
});

test("onError can end the loop with the error", async () => {
	expect((await follow([{ error: down }], { onError: () => "stop" })).failure).toBe(down);
});

test("the signal ends a pause immediately", async () => {
	const controller = new AbortController();
	const never: Clock = { nowMs: () => 0, monotonicMs: () => 0, after: () => ({ cancel: () => {} }) };
	const responses = watch(() => Promise.reject(down), {
		clock: never,
		random: { next: () => 0 },
		signal: controller.signal,
		onError: () => {
			setImmediate(() => controller.abort());
			return "retry";
		},
	});
	expect(await responses.next()).toEqual({ done: true, value: undefined });
});

test.each([
	["504", new HttpStatusError(504, "", "gateway timeout")],
	["a closed connection", new DiscoError("AGENT_UNREACHABLE", "closed", { retryable: true })],
])("a quiet query that a proxy ends with %s is no failure, unless the next read fails too", async (_, error) => {
	const attempts: number[] = [];
	const onError = ({ attempt }: WatchFailure) => {
		attempts.push(attempt);
		return "retry" as const;
	};
	const cutOff = { error, tookMs: 30_000 };

	const { asked } = await follow([{ index: 5 }, cutOff, { index: 5 }, cutOff, { index: 5 }, cutOff, cutOff], {
		onError,
	});
	expect(asked.slice(0, 7)).toEqual([0, 5, 0, 5, 0, 5, 0]);
	expect(attempts).toEqual([1]);
});
