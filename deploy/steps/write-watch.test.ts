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
	readonly container?: object;
	readonly engine?: object;
	readonly host?: object;
}

function watch({ writesAt, ageSeconds = 60, listens = false, hasDisco = true, ...setup }: Setup) {
	const clock = new FakeClock();
	const startMs = clock.nowMs() - 1_000 * ageSeconds;
	const State = { Status: "running", StartedAt: new Date(startMs).toISOString() };
	const container = { Id: "db", Name: "db", Config: {}, RestartCount: 0, State, ...setup.container } as Container;

	const timesMs = writesAt.map((seconds) => startMs + 1_000 * seconds);
	const engine = {
		nowMs: async () => clock.nowMs(),
		startCommand: async () => async () => (listens ? 0 : 1),
		findWrites: async (_: Container, { sinceMs }: WriteSearch) =>
			timesMs.some((atMs) => sinceMs <= atMs && atMs <= clock.nowMs()) ? "written" : "unwritten",
		...setup.engine,
	};
	const host = { engine, disco: hasDisco ? {} : undefined, containers: async () => [container], ...setup.host };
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
	["a database that has crashed", false, { writesAt: [1], container: { RestartCount: 1 } }],
	["a database whose start Docker has recorded late", true, { writesAt: [-0.05] }],
	["a database that listens before its first write", false, { writesAt: [8], ageSeconds: 1, listens: true }],
	["a database that writes only after ten seconds", false, { writesAt: [13], ageSeconds: 5 }],
	["a database whose start lies in the future", false, { writesAt: [], ageSeconds: -3_600 }],
	["a site that has exited meanwhile", false, { writesAt: [59], target: site, host: { containers: async () => [] } }],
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

it("counts the writes since the creation of a container that it first sees after a restart", async () => {
	const { writes, container, clock } = watch({ writesAt: [-10] });
	const Created = new Date(clock.nowMs() - 80_000).toISOString();
	expect(await writes.find([{ ...container, Created, RestartCount: 1 }])).toBe("written");
});

it("ignores containers that have never run, and examines all others", async () => {
	const { writes, container } = watch({ writesAt: [-10] });
	const unstarted = { ...container, State: { Status: "created" } } as Container;
	writes.track([unstarted]);
	expect(await writes.find([unstarted, container])).toBe("unwritten");

	const findWrites = async ({ Id }: Container) => (Id === "second" ? "written" : "unwritten");
	const replicas = [container, { ...container, Id: "second" }];
	expect(await watch({ writesAt: [], engine: { findWrites } }).writes.find(replicas)).toBe("written");
});

it("warns only if a search has no result", async () => {
	for (const result of ["written", "unwritten", "unknown"]) {
		const { writes, container, warnings } = watch({ writesAt: [], engine: { findWrites: async () => result } });
		expect(await writes.hasWritten([container])).toBe(result !== "unwritten");
		expect(warnings).toEqual(result === "unknown" ? [expect.stringContaining("has failed or taken too long")] : []);
	}
});

it("trusts a search that has found a write for five seconds, and remembers the conversion for good", async () => {
	const results = ["written"];
	const engine = { findWrites: async () => results.shift() ?? "unwritten" };
	const { writes, container, clock } = watch({ writesAt: [], engine });
	const seen = [writes.hasSeenConversion];

	for (const waitMs of [0, 4_999, 1]) {
		clock.advance(waitMs);
		seen.push(await writes.mustKeepRunning([container]));
	}
	expect([...seen, writes.hasSeenConversion]).toEqual([false, true, true, false, true]);
});

it("does not protect a site because another container does not listen", async () => {
	const other = { Id: "other", RestartCount: 0, State: { Status: "running" }, Config: {} };
	const { writes, container, clock } = watch({
		writesAt: [59],
		target: site,
		host: { containers: async () => [other] },
	});
	const result = writes.mustKeepRunning([container]);
	await clock.advanceAsync(20_000);
	expect(await result).toBe(false);
});

it.each([
	["reaches it", false, [true, false], [], true],
	["does not reach it", false, [false, undefined], [], false],
	["is silent", false, [true], ["m2"], false],
	["does not reach it, but its port is open", true, [false], [], true],
])(
	"asks whether a container with a route listens, while a balancer %s",
	async (_, listens, reachable, Silent, expected) => {
		const Instances = reachable.map((Reachable) => ({ Node: "m1", ID: "db:80", Reachable }));
		const agent = {
			instances: async () => [{ container: "db", service: "db", id: "db:80" }],
			traffic: async (services: readonly string[]) => ({
				Silent,
				Balancers: [{ Routes: services.includes("db") ? [{ Instances }] : [] }],
			}),
		};
		const { writes, container, clock } = watch({
			writesAt: [],
			listens,
			target: { hasRoute: true },
			host: { agent, node: "m1" },
		});
		const result = writes.listens(container);
		await clock.advanceAsync(1_000);
		expect(await result).toBe(expected);
	},
);

it("a site that has stopped converting is let go immediately, although it wrote a moment ago", async () => {
	let exitCode = 1;
	const engine = { startCommand: async () => async () => exitCode };
	const { writes, container, clock } = watch({ writesAt: [59], target: site, engine });
	const mustKeepRunning = async () =>
		(await Promise.all([writes.mustKeepRunning([container]), clock.advanceAsync(500)]))[0];
	expect(await mustKeepRunning()).toBe(true);
	exitCode = 0;
	expect(await mustKeepRunning()).toBe(false);
});

it("a site that has restarted since it was listed is not converting", async () => {
	const host = { containers: async (): Promise<object[]> => [{ ...container, RestartCount: 1 }] };
	const { writes, container } = watch({ writesAt: [59], target: site, host });
	expect(await writes.mustKeepRunning([container])).toBe(false);
});

it.each([
	["a container of ten seconds is not waited for", 10, 0],
	["the wait for a first write has a limit", -3_600, 11],
])("%s", async (_, ageSeconds, seconds) => {
	const { writes, container, clock } = watch({ writesAt: [], ageSeconds });
	const ended = writes.awaitFirstWrite([container]).then(() => clock.monotonicMs());
	await clock.advanceAsync(0);
	await clock.advanceAsync(20_000);
	expect(Math.round((await ended) / 1_000)).toBe(seconds);
});
