import { spawn } from "node:child_process";
import { once } from "node:events";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { signalProcess } from "../../lib/process/group.ts";
import { readProcess } from "../../lib/process/process-table.ts";
import { newHost } from "../support/addresses.ts";
import { type DevAgent, discoWords, startDevAgent } from "../support/dev-agents.ts";
import { eventually, outcome } from "../support/programs.ts";

/** Tests that the children of `disco lock` and `disco watch` do not outlive them, and the exit code of `disco lock`. */

let agent: DevAgent;
beforeAll(async () => {
	agent = await startDevAgent(discoWords, newHost());
});
afterAll(() => agent.stop());

/** The shell exits immediately on SIGTERM, but the process that it started takes a moment. */
const job = `sh -c 'trap "sleep 0.3; exit" TERM; echo $$; while :; do sleep 0.02; done' & wait`;

async function start(args: readonly string[], variables: Readonly<Record<string, string>> = {}) {
	const [program = "", ...words] = [...discoWords, ...args, job];
	const env = { PATH: process.env["PATH"], CONSUL_HTTP_ADDR: agent.address, ...variables };
	const command = spawn(program, words, { env, detached: true, stdio: ["ignore", "pipe", "ignore"] });
	const exited = once(command, "exit");

	const [line] = await once(command.stdout, "data");
	const pid = Number(String(line));
	onTestFinished(() => {
		command.kill("SIGKILL");
		signalProcess(pid, "SIGKILL");
	});

	const signal = (name: NodeJS.Signals) => process.kill(-(command.pid as number), name);
	return { lockPid: command.pid, signal, exited, isJobAlive: () => readProcess(pid)?.isAlive === true };
}

test.each([
	["lock", "SIGHUP"],
	["lock", "SIGQUIT"],
	["watch", "SIGHUP"],
] as const)("after %s gets %s, it ends only when all processes of its job have ended", async (name, signal) => {
	const started = await start(name === "lock" ? ["lock", `jobs/${signal}`] : ["watch", "-type=nodes"]);

	started.signal(signal);
	// The job has not finished, which is a failure only for `disco lock`.
	expect(await started.exited).toEqual([name === "lock" ? 2 : 0, null]);
	expect(started.isJobAlive()).toBe(false);
});

test.each([
	[[], 1],
	[["-child-exit-code=false"], 0],
])("disco lock with %j exits with %i if it is stopped while it waits", async (flags, exitCode) => {
	const prefix = `jobs/waits-${exitCode}`;
	await start(["lock", prefix]);
	const [program = "", ...words] = [...discoWords, "lock", "-verbose", ...flags, prefix, "true"];
	const waiting = spawn(program, words, { env: { PATH: process.env["PATH"], CONSUL_HTTP_ADDR: agent.address } });
	onTestFinished(() => void waiting.kill("SIGKILL"));

	await once(waiting.stdout, "data");
	waiting.kill("SIGTERM");
	expect(await once(waiting, "exit")).toEqual([exitCode, null]);
});

test.each([
	["lock jobs/usr1", "USR1"],
	["watch -type=nodes", "QUIT"],
])("as process 1, disco %s passes SIG%s on", async (args, signal) => {
	const script = `trap 'echo graceful; exit 0' ${signal}; kill -${signal} 1; while :; do sleep 0.02; done`;
	const words = ["--pid", "--fork", "--mount-proc", "--kill-child", ...discoWords, ...args.split(" "), script];

	const { exitCode, stdout } = await outcome("unshare", words, { env: { CONSUL_HTTP_ADDR: agent.address } });
	expect({ exitCode, stdout }).toEqual({ exitCode: 0, stdout: "graceful\n" });
});

test("the job of a killed disco lock is ended", async () => {
	const started = await start(["lock", "jobs/killed"]);

	// The watchdog starts a moment after the job.
	const children = async () => (await outcome("ps", ["-ww", "-o", "args=", "--ppid", String(started.lockPid)])).stdout;
	await eventually("the watchdog", async () => (await children()).includes("disco-watchdog"));

	started.signal("SIGKILL");
	expect(await eventually("the end of the job", () => !started.isJobAlive())).toBe(true);
});

test("under nohup, the job keeps running with its lock", async () => {
	const started = await start(["lock", "jobs/nohup"], { _: "/usr/bin/nohup" });

	started.signal("SIGHUP");
	const held = (await agent.client.kv.get("jobs/nohup/.lock")).value?.Session ?? "";
	const { value: sessions } = await agent.client.session.list();

	expect(sessions.find(({ ID }) => ID === held)?.Name).toBe('disco lock for "sh ..." at jobs/nohup');
	await expect(agent.client.lock("jobs/nohup", { signal: AbortSignal.timeout(1_000) })).rejects.toThrow("stopped");
	expect(started.isJobAlive()).toBe(true);
});

test.each([
	["exit 7", [], {}, 2],
	["kill -KILL $$", [], {}, 2],
	["true", [], {}, 0],
	["kill $PPID; sleep 60", [], {}, 2],
	["trap 'exit 0' TERM; kill $PPID; while :; do sleep 0.02; done", [], {}, 0],
	["kill $PPID; sleep 60", [], { DISCO_COMPAT: "1" }, 0],
	["exit 7", ["-child-exit-code=false"], {}, 0],
	["exit 7", [], { DISCO_COMPAT: "1" }, 0],
	["exit 7", ["-child-exit-code"], { DISCO_COMPAT: "1" }, 2],
])("disco lock runs %j with %j and %j, and exits with %i", async (command, flags, variables, exitCode) => {
	const [program = "", ...words] = [...discoWords, "lock", ...flags, "jobs/exit", command];
	const env = { CONSUL_HTTP_ADDR: agent.address, ...variables };
	expect(await outcome(program, words, { env })).toMatchObject({ exitCode });
});
