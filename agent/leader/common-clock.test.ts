import { expect, it } from "vitest";
import { FakeClock, settle } from "../../lib/env/testing/index.ts";
import { type Logger, silentLogger } from "../../lib/log/index.ts";
import { agreedRange, createCommonClock } from "./common-clock.ts";

const hourMs = 3_600_000;
const infinity = Number.POSITIVE_INFINITY;

/** Sets up a server whose clock is `aheadMs` ahead. `others` lists the clock offsets of the other servers. */
function setUp({ aheadMs = 0, others }: { readonly aheadMs?: number; readonly others: readonly number[] }) {
	const right = new FakeClock();
	const given = { aheadMs, others };
	const own = {
		nowMs: () => right.nowMs() + given.aheadMs,
		monotonicMs: () => right.monotonicMs(),
		after: right.after.bind(right),
	};
	const lines: string[] = [];
	const logger: Logger = { ...silentLogger, warn: (text) => void lines.push(text) };

	const clock = createCommonClock({
		clock: own,
		others: () => given.others.map((_, at) => String(at)),
		fetchTime: async (address) => {
			const differenceMs = given.others[Number(address)] ?? Number.NaN;
			if (Number.isNaN(differenceMs)) throw new Error("no answer");
			return right.nowMs() + differenceMs;
		},
		isAlone: () => given.others.length === 0,
		logger,
	});

	clock.begin();
	/** Returns how far the common clock is ahead of the true time. */
	const error = async () => {
		await settle();
		return clock.nowMs() - right.nowMs();
	};

	return { right, given, clock, lines, error };
}

it.each([
	["right", 0, [20, -20], 0],
	["a little wrong", 5_000, [0, 0], 5_000],
	["hours ahead", 3 * hourMs, [0, 0], 0],
	["hours behind", -3 * hourMs, [0, 0], 0],
	["hours ahead, and so is one of four others", 3 * hourMs, [0, 0, 0, 3 * hourMs], 0],
	["right, and another one is not", 0, [3 * hourMs, 0], 0],
	["different from the only other one", 3 * hourMs, [0], 3 * hourMs],
	["the only one", 3 * hourMs, [], 3 * hourMs],
])("a server whose clock is %s", async (_, aheadMs, others, expected) => {
	const { error, lines } = setUp({ aheadMs, others });
	expect(await error()).toBe(expected);
	expect(lines).toHaveLength(expected === aheadMs ? 0 : 1);
	if (lines.length > 0) expect(lines[0]).toContain(`3h0m0s ${aheadMs > 0 ? "ahead of" : "behind"}`);
});

it("follows the others after a jump of its clock, and its own when it is right again", async () => {
	const { given, clock, right, error } = setUp({ others: [0, 0] });
	expect(await error()).toBe(0);
	await right.advanceAsync(hourMs);
	given.aheadMs = hourMs;
	expect(clock.isCompared()).toBe(false);

	right.advance(0);
	expect(await error()).toBe(0);
	expect(clock.isCompared()).toBe(true);

	given.aheadMs = 3_000;
	clock.nowMs();
	right.advance(0);
	expect(await error()).toBe(3_000);

	clock.close();
	expect(right.pendingCount).toBe(0);
});

it("deletes nothing until another server has replied, or none has replied for a while", async () => {
	const { clock, right } = setUp({ others: [Number.NaN, Number.NaN] });
	await right.advanceAsync(20_000);
	expect(clock.isCompared()).toBe(false);
	await right.advanceAsync(20_000);
	expect(clock.isCompared()).toBe(true);
});

it.each([
	[[], -infinity, infinity],
	[[1], -infinity, infinity],
	[[2, 1], 1, 2],
	[[1, 2, 3], 1, 3],
	[[4, 3, 2, 1], 2, 3],
])("others at %j: right are times from %d to %d", (others, earliestMs, latestMs) => {
	expect(agreedRange(others)).toEqual({ earliestMs, latestMs });
});
