import { expect, it } from "vitest";
import type { Client, WatchQuery } from "../../client/index.ts";
import { FakeClock, fakeRandom } from "../../lib/env/testing/index.ts";
import { followQuery } from "./following.ts";

it("stops reporting a failed read soon after the agent recovers, even if nothing has changed", async () => {
	const [clock, ended] = [new FakeClock(), new AbortController()];
	const waits: number[] = [];
	let problem: string | undefined;

	const read = async ({ index, waitMs }: WatchQuery) => {
		if (waits.push(waitMs) === 2) throw new Error("no leader");
		if (index > 0) await new Promise<void>((resolve) => void clock.after(waitMs, resolve));
		return { value: "same", index: 7, knownLeader: true, lastContactMs: 0 };
	};

	const onError = (_: string, message: string | undefined) => {
		problem = message;
	};

	const following = {
		client: {} as Client,
		clock,
		random: fakeRandom(1),
		waitMs: 60_000,
		signal: ended.signal,
		onError,
	};
	const all = followQuery(following, "a key", read);

	await all.next();
	const next = all.next();
	await clock.advanceAsync(500);
	expect(problem).toBe("no leader");

	await clock.advanceAsync(1_000);
	expect([problem, waits.at(-1)]).toEqual([undefined, 60_000]);
	ended.abort();
	await clock.advanceAsync(60_000);
	expect((await next).done).toBe(true);
});
