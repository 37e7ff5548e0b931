import { expect, it } from "vitest";
import { FakeClock } from "../../lib/env/testing/fake-clock.ts";
import type { DiscoError } from "../../lib/errors.ts";
import type { Writes } from "../adapters/write-search.ts";
import type { Session } from "../session.ts";
import { awaitConversion } from "./conversions.ts";
import type { Target } from "./target.ts";

const [listens, doesNotListen, hasNoGrep] = [0, 1, 127];

interface Setup {
	readonly command?: "deploy" | "rollback";
	readonly target?: object;
	readonly state?: object;
	readonly restarts?: number;
	/** The exit code of the command that looks for an open port. */
	readonly exitCode?: number;
	readonly writes?: Writes;
	readonly ageMs?: number;
	readonly isDryRun?: boolean;
}

/** Begins to replace a database that has been converting for 50 of its 60 seconds. */
function replace({ command = "deploy", exitCode = doesNotListen, ageMs = 50_000, ...setup }: Setup = {}) {
	const clock = new FakeClock();
	const hostClock = { nowMs: 1_000_000 + ageMs };
	const State = { Status: "running", StartedAt: new Date(1_000_000).toISOString(), ...setup.state };
	const container = { Name: "shop-db-1", Config: {}, RestartCount: setup.restarts ?? 0, State };
	const engine = {
		nowMs: async () => hostClock.nowMs,
		startCommand: async () => async () => exitCode,
		findWrites: async () => setup.writes ?? "written",
	};
	const target: unknown = {
		action: "stop-first",
		wasLeftConverting: true,
		dataPath: "/data",
		service: { name: "db", definition: {} },
		host: { engine, disco: { Image: "disco-edge" }, containers: async () => [container] },
		onHost: "",
		containers: [],
		...setup.target,
	};

	const run = { clock, hostClock, State, lines: [] as string[], outcome: "waits" };
	const output = { line: (text: string) => run.lines.push(text), warn() {} };
	const { signal } = new AbortController();
	const session: unknown = { clock, signal, output, conversionMs: 60_000, userOptions: { isDryRun: setup.isDryRun } };
	awaitConversion(command, target as Target, session as Session).then(
		() => Object.assign(run, { outcome: "continues" }),
		({ code }: DiscoError) => Object.assign(run, { outcome: code === "DEPLOY_FAILED" ? "refuses" : "crashes" }),
	);
	return run;
}

it.each<[string, string, Setup]>([
	["waits", "the database does not listen yet", {}],
	["waits", "the new version would start first", { target: { action: "start-first" } }],
	["waits", "only a health check can tell", { exitCode: hasNoGrep, state: { Health: { Status: "starting" } } }],
	["waits", "the search for changed files has no result", { writes: "unknown" }],
	["waits", "a site is still writing to its own files", { target: { servesVisitors: true } }],
	["refuses", "it is a rollback", { command: "rollback" }],
	["refuses", "the conversion's time is up", { ageMs: 60_000 }],
	["continues", "it is a dry run", { isDryRun: true }],
	["continues", "the database listens", { exitCode: listens, state: { Health: { Status: "starting" } } }],
	["continues", "the database is healthy", { state: { Health: { Status: "healthy" } } }],
	["continues", "nothing can tell whether it is ready", { exitCode: hasNoGrep }],
	["continues", "the database has stopped", { state: { Status: "exited" } }],
	["continues", "the database has restarted", { restarts: 1 }],
	["continues", "no command has left a conversion", { target: { wasLeftConverting: false } }],
	["continues", "the database is not replaced", { target: { action: "none" } }],
	["continues", "the database has written nothing", { writes: "unwritten" }],
])("the command %s if %s", async (outcome, _, setup) => {
	const run = replace(setup);
	await run.clock.advanceAsync(3_000);
	expect(run.outcome).toBe(outcome);
});

it.each([
	["continues", "the conversion ends", "exited", 0],
	["refuses", "the time is up on the database's host", "running", 10_000],
])("a waiting deployment says so once, and %s when %s", async (outcome, _, Status, laterMs) => {
	const run = replace();
	await run.clock.advanceAsync(3_000);
	run.State.Status = Status;
	run.hostClock.nowMs += laterMs;
	await run.clock.advanceAsync(3_000);

	expect(run.outcome).toBe(outcome);
	expect(run.lines).toEqual([expect.stringMatching(/shop-db-1.*\/data.* 10 s .*docker compose stop db/)]);
});
