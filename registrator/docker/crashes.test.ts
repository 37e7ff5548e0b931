import { expect, it } from "vitest";
import type { MergedRoute, Tool } from "../../protocol/api/index.ts";
import { withCrashLoops } from "../../protocol/routes/index.ts";
import { parseContainer } from "./container.ts";
import { Crashes } from "./crashes.ts";

const startMs = Date.UTC(2026, 0, 1);
const endMs = startMs + 60_000;
const instances = [{ Service: "web", ID: "web-2" }];
const listing = (exitCode?: number) => [{ id: "c", name: "web-2", running: !exitCode, exitCode, digest: "" }];

interface Run {
	readonly exitCode: number;
	readonly isOutOfMemory?: boolean;
	readonly policy?: { readonly Name: string; readonly MaximumRetryCount?: number };
	readonly signal?: readonly [signal: number | undefined, timeMs: number];
	readonly isUnwatched?: boolean;
	readonly hasNoService?: boolean;
	readonly bootMs?: number;
}

function afterRun({ exitCode, isOutOfMemory, policy, signal, isUnwatched, hasNoService, bootMs = 0 }: Run): Crashes {
	const crashes = new Crashes(() => bootMs);
	crashes.running("c", hasNoService ? [] : instances);
	if (isUnwatched) crashes.streamOpened();

	const [StartedAt, FinishedAt] = [startMs, endMs].map((timeMs) => new Date(timeMs).toISOString());
	const State = { StartedAt, FinishedAt, ExitCode: exitCode, OOMKilled: isOutOfMemory };
	const inspect = { Id: "c", Name: "/web-2", State, RestartCount: 2, HostConfig: { RestartPolicy: policy } };
	crashes.ended(parseContainer(inspect), []);

	if (signal !== undefined) crashes.recordSignal("c", ...signal);
	return crashes;
}

it.each<[string, Run]>([
	["an error", { exitCode: 1 }],
	["a segmentation fault", { exitCode: 139 }],
	["a SIGKILL that Docker has not sent", { exitCode: 137 }],
	["an error long after a reload", { exitCode: 1, signal: [1, startMs + 1] }],
	["an error after a restart by hand", { exitCode: 1, signal: [15, startMs - 1] }],
	["an error after the last restart", { exitCode: 1, policy: { Name: "on-failure", MaximumRetryCount: 2 } }],
	["an error that was not watched", { exitCode: 1, isUnwatched: true }],
	["a lack of memory that was not watched", { exitCode: 137, isOutOfMemory: true, isUnwatched: true }],
])("%s is a crash", (_, run) => {
	expect(afterRun(run).problems(new Set())).toMatchObject([
		{ Code: "container-crashed", Container: "web-2", Instances: instances },
	]);
});

it.each<[string, Run]>([
	["success", { exitCode: 0 }],
	["docker stop, even with an error", { exitCode: 1, signal: [15, startMs + 1] }],
	["docker kill", { exitCode: 137, signal: [9, endMs] }],
	["podman stop", { exitCode: 137, signal: [undefined, endMs - 10_000] }],
	["a fatal docker kill -s HUP", { exitCode: 129, signal: [1, endMs - 1] }],
	["a SIGTERM of the machine", { exitCode: 143 }],
	["a SIGKILL that was not watched", { exitCode: 137, isUnwatched: true }],
	["a power cut before the last boot", { exitCode: 255, isUnwatched: true, bootMs: endMs + 1 }],
	["a power cut with a restart policy", { exitCode: 255, isUnwatched: true, policy: { Name: "always" } }],
	["a power cut of a container without services", { exitCode: 255, isUnwatched: true, hasNoService: true }],
	["docker stop of a program that then exits with 255", { exitCode: 255, signal: [15, endMs], isUnwatched: true }],
	["staying down despite a restart policy", { exitCode: 1, policy: { Name: "unless-stopped" }, isUnwatched: true }],
	["an error of a container without services", { exitCode: 1, hasNoService: true }],
])("%s is not a crash", (_, run) => {
	expect(afterRun(run).problems(new Set())).toEqual([]);
});

it("a container that a power cut has left stopped is reported until another one provides its service", () => {
	const crashes = afterRun({ exitCode: 255, isUnwatched: true, bootMs: endMs - 5_000 });

	expect(crashes.problems(new Set(["other"]))).toMatchObject([
		{ Code: "container-crashed", Container: "web-2", Advice: expect.stringContaining("--restart unless-stopped") },
	]);
	expect(crashes.problems(new Set(["web"]))).toEqual([]);
});

it("a crash stays through listings and reconnections, and needs no second inspection", () => {
	const crashes = afterRun({ exitCode: 137 });
	crashes.streamOpened();

	expect(crashes.listed(listing(137))).toEqual([]);
	expect(crashes.problems(new Set())).toHaveLength(1);
	expect(new Crashes(() => 0).listed(listing(137))).toEqual(["c"]);
});

it.each<[string, (crashes: Crashes) => unknown]>([
	["a start", (crashes) => crashes.started("c")],
	["a removal", (crashes) => crashes.forget("c")],
	["a start without an event", (crashes) => crashes.listed(listing())],
	["a removal without an event", (crashes) => crashes.listed([])],
])("%s ends the problem", (_, act) => {
	const crashes = afterRun({ exitCode: 1 });
	act(crashes);
	expect(crashes.problems(new Set())).toEqual([]);
});

it("a crashed container counts in its routes", () => {
	const route = { Service: "web", State: "ok", Ready: 1, Total: 1, Problems: [], Instances: [] };
	const tool = { Node: "m1", Problems: afterRun({ exitCode: 137, isOutOfMemory: true }).problems(new Set()) };

	expect(withCrashLoops([route as unknown as MergedRoute], [tool as Tool])).toMatchObject([
		{
			State: "degraded",
			Cause: "container-crashed",
			Total: 2,
			Problems: ["container web-2 ran out of memory (exit code 137)"],
		},
	]);
});
