import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import type { Clock } from "../env/index.ts";
import { FakeClock } from "../env/testing/index.ts";
import { nodeClock } from "../node/clock.ts";
import { readProcess } from "./process-table.ts";
import { type ProgramSpec, SupervisedProgram } from "./supervisor.ts";

/** Runs a script in its own directory, and waits until it has written a process ID to the file `pid`. */
async function start(script: string, spec: Partial<ProgramSpec> = {}, clock: Clock = nodeClock) {
	const directory = mkdtempSync(join(tmpdir(), "disco-supervisor-"));
	const path = (name: string) => join(directory, name);
	const read = (name: string) => (existsSync(path(name)) ? readFileSync(path(name), "utf8") : "");

	// The kill timeout is longer than the test timeout, so SIGKILL cannot mask a signal that never arrived.
	const defaults = { file: "sh", shell: false, scope: "tree", killSignal: "SIGINT", killTimeoutMs: 3_600_000 } as const;
	const args = ["-c", `cd ${directory}; exec >/dev/null 2>&1; ${script}`];
	const program = await SupervisedProgram.start(
		{ ...defaults, args, env: { PATH: process.env["PATH"] ?? "" }, ...spec },
		clock,
	);
	onTestFinished(() => {
		program.kill();
		rmSync(directory, { recursive: true });
	});

	await expect.poll(() => read("pid")).not.toBe("");
	return { program, path, read, isAlive: () => readProcess(Number(read("pid")))?.isAlive === true };
}

const server = `${process.execPath} -e 'fs.writeFileSync("pid", String(process.pid)); setTimeout(() => {}, 1e6)'`;

it.each([
	["a program in the foreground", `${server}; true`],
	["a background job, which ignores SIGINT", "sh -c 'echo $$ >pid; exec sleep 1000' & wait"],
	["a daemon", "(setsid sh -c 'echo $$ >pid; exec sleep 1000' &); sleep 1000 & wait"],
])("a stop ends %s", async (_, script) => {
	const { program, isAlive } = await start(script);
	await program.stop();
	expect(isAlive()).toBe(false);
});

it("kills a grandchild that ignores all signals", async () => {
	const { program, isAlive } = await start("trap '' INT TERM; sleep 1000 & echo $! >pid; wait", { killTimeoutMs: 50 });
	await program.stop();
	expect(isAlive()).toBe(false);
});

it("lets a script with a trap stop its program", async () => {
	const script = "trap 'kill -USR1 $!; wait $!; kill -l $? >cause' TERM; sh -c 'echo $$ >pid; exec sleep 1000' & wait";
	const { program, read } = await start(script, { killSignal: "SIGTERM" });
	await program.stop();
	expect(read("cause")).toBe("USR1\n");
});

it.each([
	[0, true],
	[1, false],
])("after the exit status %i, a daemon survives: %s", async (status, survives) => {
	const { program, isAlive } = await start(`sleep 1000 & echo $! >pid; exit ${status}`, { killSignal: "SIGTERM" });
	await program.exited;
	await program.cleanUp();
	expect(isAlive()).toBe(survives);
});

it("a reload waits for the handler, and spares the shell and the rest of a pipeline", async () => {
	const app = `echo $$ >pid; until [ -e go ]; do sleep 0.02; done; trap "echo reloaded; exit" HUP; while :; do sleep 0.02; done`;
	const { program, path, read } = await start(`sh -c '${app}' | cat >log; exit 7`);

	const reloaded = program.reload("SIGHUP");
	writeFileSync(path("go"), "");
	await reloaded;

	expect(await program.exited).toEqual({ code: 7, signal: null });
	expect(read("log")).toBe("reloaded\n");
});

it("a reload does not wait forever for a handler", async () => {
	const clock = new FakeClock();
	const { program } = await start("echo $$ >pid; exec sleep 1000", {}, clock);

	await Promise.all([program.reload("SIGHUP"), clock.advanceAsync(6_000)]);
	expect(await program.exited).toEqual({ code: null, signal: "SIGHUP" });
});
