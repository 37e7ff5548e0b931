import { expect, it, onTestFinished } from "vitest";
import { scratchDir } from "../../test/support/scratch.ts";
import { silentLogger } from "../log/index.ts";
import { nodeClock } from "../node/clock.ts";
import { ChildSupervisor, logKill } from "./child-supervisor.ts";
import { SupervisedProgram } from "./supervisor.ts";

function setUp(script: string, killTimeoutMs = 3_600_000) {
	const dir = scratchDir();
	const warnings: string[] = [];
	const log = { ...silentLogger, warn: (message: string) => void warnings.push(message) };
	const supervisor = new ChildSupervisor(log, { compat: false });
	const programs: SupervisedProgram[] = [];
	onTestFinished(() => supervisor.kill("the test is over"));

	async function launch() {
		const args = ["-c", `${script}; echo up >'${dir.path("up")}'; exec sleep 1000`];
		const stopSpec = { shell: false, scope: "tree", killSignal: "SIGTERM", killTimeoutMs } as const;
		const spec = { ...stopSpec, file: "sh", args, env: process.env, onKill: logKill("app", log) };
		const program = await SupervisedProgram.start(spec, nodeClock);
		programs.push(program);
		return { name: "app", program, wasFile: true, ended: program.exited };
	}

	async function start() {
		const child = await supervisor.start(launch);
		if (child === undefined) throw new Error("the child was not started");
		await expect.poll(() => dir.read("up")).toBe("up\n");
		return child;
	}

	return { supervisor, launch, start, programs, warnings };
}

it("does not take the exit of a replaced child for its own, and logs nothing if it obeys", async () => {
	const { supervisor, start, warnings } = setUp("true");
	const exit = supervisor.ownExit(await start());
	await supervisor.vacate();
	expect([await exit, supervisor.phase, warnings]).toEqual([undefined, "idle", []]);
});

it("logs the SIGKILL after the kill timeout with its remedy", async () => {
	const { supervisor, start, warnings } = setUp("trap '' TERM", 50);
	await start();
	await supervisor.stop();
	expect(warnings).toEqual([expect.stringMatching(/killed app with SIGKILL.*exit on SIGTERM, or raise the timeout/)]);
});

it("stops a child that is just starting, and starts no other", async () => {
	const { supervisor, launch, programs } = setUp("true");
	const starting = supervisor.start(launch);
	await supervisor.stop();
	expect([await starting, await supervisor.start(launch)]).toEqual([undefined, undefined]);
	expect(programs.map(({ hasExited }) => hasExited)).toEqual([true]);
});

it("starts no other child after a forwarded SIGTERM", async () => {
	const { supervisor, start, launch } = setUp("true");
	const exit = supervisor.ownExit(await start());
	supervisor.forward("SIGTERM");
	expect([await supervisor.isLeaving(), await exit]).toEqual([true, { code: null, signal: "SIGTERM" }]);

	supervisor.forget();
	expect(await supervisor.start(launch)).toBeUndefined();
});
