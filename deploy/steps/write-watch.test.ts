import { expect, it } from "vitest";
import { FakeClock } from "../../lib/env/testing/fake-clock.ts";
import type { WriteSearch } from "../adapters/write-search.ts";
import type { Context } from "../context.ts";
import type { Container } from "../plan/container.ts";
import type { Target } from "./target.ts";
import { WriteWatch } from "./write-watch.ts";

interface Setup {
	/** The seconds after the container's start at which it writes. */
	readonly writesAt: readonly number[];
	readonly ageSeconds?: number;
	readonly listens?: boolean;
	readonly target?: object;
	readonly hasDisco?: boolean;
}

function watch({ writesAt, ageSeconds = 60, listens = false, hasDisco = true, ...setup }: Setup) {
	const clock = new FakeClock();
	const startMs = clock.nowMs() - 1_000 * ageSeconds;
	const State = { Status: "running", StartedAt: new Date(startMs).toISOString() };
	const container = { Id: "db", Config: {}, RestartCount: 0, State } as Container;

	const timesMs = writesAt.map((seconds) => startMs + 1_000 * seconds);
	const engine = {
		nowMs: async () => clock.nowMs(),
		startCommand: async () => async () => (listens ? 0 : 1),
		findWrites: async (_: Container, { sinceMs }: WriteSearch) =>
			timesMs.some((atMs) => sinceMs <= atMs && atMs <= clock.nowMs()) ? "written" : "unwritten",
	};
	const host = { engine, disco: hasDisco ? {} : undefined, containers: async () => [container] };
	const target = { dataPath: "/data", hasNewImage: true, service: {}, containers: [], host, ...setup.target };

	const warnings: string[] = [];
	const context = { clock, output: { warn: (text: string) => warnings.push(text) } } as unknown as Context;
	return { writes: new WriteWatch(target as unknown as Target, context), container, clock, warnings };
}

const site = { servesVisitors: true };

it.each<[string, boolean, Setup]>([
	["a database that has written", true, { writesAt: [1] }],
	["a database that has written, and listens", true, { writesAt: [1], listens: true }],
	["a database whose data only its predecessor has written", false, { writesAt: [-1] }],
	["a database that is about to write", true, { writesAt: [8], ageSeconds: 1 }],
	["a database on a host that cannot search", true, { writesAt: [], hasDisco: false }],
	["a database with only new settings", false, { writesAt: [1], target: { hasNewImage: false, containers: [{}] } }],
	["a site that keeps writing", true, { writesAt: [40], target: site }],
	["a site that wrote only at its start", false, { writesAt: [1], target: site }],
	["a site that writes, but listens", false, { writesAt: [59], listens: true, target: site }],
])("%s must keep running: %s", async (_, expected, setup) => {
	const { writes, container, clock } = watch(setup);
	const result = writes.mustKeepRunning([container]);
	await clock.advanceAsync(20_000);
	expect(await result).toBe(expected);
});

it("counts the writes from before a restart", async () => {
	const { writes, container, clock } = watch({ writesAt: [1] });
	const State = { ...container.State, StartedAt: new Date(clock.nowMs()).toISOString() };

	writes.track([container]);
	expect(await writes.find([{ ...container, State }])).toBe("written");
});

it("says once why it assumes a write", async () => {
	const { writes, container, warnings } = watch({ writesAt: [], hasDisco: false });
	expect([await writes.hasWritten([container]), await writes.hasWritten([container])]).toEqual([true, true]);
	expect(warnings).toEqual([expect.stringContaining("needs disco-edge")]);
});
