import { setMaxListeners } from "node:events";
import { expect, onTestFinished, test } from "vitest";
import { FakeClock } from "../lib/env/testing/index.ts";
import { DiscoError } from "../lib/errors.ts";
import { AgentReturn, reportingTo } from "./agent-return.ts";
import { HttpStatusError } from "./errors.ts";
import type { Requester } from "./http/request.ts";
import { type WatchOptions, watch } from "./watch.ts";

/** Starts watches of an agent that is away. `requests` has the path of each request, and `current` counts the reads. */
function watchAbsentAgent(count: number, options: Partial<WatchOptions> = {}) {
	const clock = new FakeClock();
	const stop = new AbortController();
	setMaxListeners(0, stop.signal);
	onTestFinished(() => stop.abort());
	const world = { clock, agent: "away" as "away" | "electing" | "serving", requests: [] as string[], current: 0 };

	const request = async ({ path }: { readonly path: string }) => {
		world.requests.push(path);
		if (world.agent === "away" && path !== "/on-old-connection")
			throw new DiscoError("AGENT_UNREACHABLE", "refused", { retryable: true });
		if (path === "/unknown-datacenter" || (path === "/data" && world.agent === "electing"))
			throw new HttpStatusError(500, "", "no answer");
		return { status: 200, headers: {}, body: Buffer.from(world.agent === "serving" ? '"10.0.0.1:8300"' : '""') };
	};
	const agentReturn = new AgentReturn({ request }, clock);
	const requester = reportingTo(agentReturn, { request } as unknown as Requester);

	async function follow(path: string) {
		const read = async () => {
			await requester.request({ path });
			return { value: "", index: 1, knownLeader: true, lastContactMs: 0 };
		};
		const results = watch(read, { clock, random: { next: () => 1 }, signal: stop.signal, agentReturn, ...options });
		if (!(await results.next()).done) world.current++;
	}
	for (let each = 0; each < count; each++) void follow("/data");

	return Object.assign(world, { follow, requester });
}

test.each([5_000, 150_000])("after %i ms without the agent, all watches are current two seconds later", async (ms) => {
	const world = watchAbsentAgent(50);
	await world.clock.advanceAsync(ms);
	world.agent = "serving";
	await world.clock.advanceAsync(2_000);
	expect(world.current).toBe(50);
});

test("an agent that stays away gets one request every two seconds, and none once it is back", async () => {
	const world = watchAbsentAgent(50);
	await world.clock.advanceAsync(10_000);
	world.requests.length = 0;
	await world.clock.advanceAsync(60_000);
	expect(world.requests).toEqual(Array(30).fill("/v1/status/leader"));

	world.agent = "serving";
	await world.clock.advanceAsync(2_000);
	world.requests.length = 0;
	await world.clock.advanceAsync(60_000);
	expect(world.requests).toEqual([]);
});

test("if only an old connection works, its responses do not make the watches ask without a pause", async () => {
	const world = watchAbsentAgent(1);
	await world.clock.advanceAsync(100_000);
	world.requests.length = 0;
	for (let each = 0; each < 100; each++) {
		await world.requester.request({ path: "/on-old-connection" });
		await world.clock.advanceAsync(10);
	}
	expect(world.requests.filter((path) => path === "/data")).toHaveLength(1);
});

test("the response to any request ends the pauses", async () => {
	const world = watchAbsentAgent(3);
	await world.clock.advanceAsync(100_000);
	world.agent = "serving";
	await world.requester.request({ path: "/other" });
	await world.clock.advanceAsync(0);
	expect(world.current).toBe(3);
});

test("a leader's return ends the pauses too", async () => {
	const world = watchAbsentAgent(3);
	await world.clock.advanceAsync(100_000);
	world.agent = "electing";
	await world.clock.advanceAsync(140_000);
	world.agent = "serving";
	await world.clock.advanceAsync(2_000);
	expect(world.current).toBe(3);
});

test("a watch that fails although the agent serves keeps its long pauses", async () => {
	const world = watchAbsentAgent(0);
	world.agent = "serving";
	void world.follow("/unknown-datacenter");
	await world.clock.advanceAsync(600_000);
	expect(world.requests.filter((path) => path === "/unknown-datacenter").length).toBeLessThan(20);
});

test("a watch with a limit of attempts uses them up", async () => {
	const attempts: number[] = [];
	const world = watchAbsentAgent(0, {
		hasAttemptLimit: true,
		onError: ({ attempt }) => (attempts.push(attempt) < 12 ? "retry" : "stop"),
	});
	const ended = world.follow("/data").catch((error: unknown) => error);
	await world.clock.advanceAsync(600_000);
	expect(await ended).toMatchObject({ code: "AGENT_UNREACHABLE" });
	expect(attempts).toHaveLength(12);
});
