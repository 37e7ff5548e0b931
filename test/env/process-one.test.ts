import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { reaperScript, reaperVariable } from "../../lib/process/process-one.ts";
import { newHost } from "../support/addresses.ts";
import { type DevAgent, discoWords, startDevAgent } from "../support/dev-agents.ts";
import { background, eventually, outcome } from "../support/programs.ts";
import { bundleDiscoEnv } from "./program.ts";

const dir = mkdtempSync(join(tmpdir(), "disco-env-one-"));
const discoEnv = join(dir, "disco-env.mjs");
/**
 * Runs disco-env as PID 1 of a new PID namespace, as in a container. On Node 22.15 and later, it replaces itself with
 * the shell.
 */
const { execve } = process as { readonly execve?: unknown };
const reaper = execve === undefined ? ["env", `${reaperVariable}=1`, "sh", "-c", reaperScript(false), "disco-env"] : [];
const inNamespace = ["--pid", "--fork", "--mount-proc", "--kill-child", ...reaper, process.execPath, discoEnv];

describe("disco-env as process 1", () => {
	let agent: DevAgent;
	const env = () => ({ CONSUL_HTTP_ADDR: agent.address, CONSUL_HTTP_TOKEN: "", "odd.name": "kept" });
	beforeAll(async () => {
		await bundleDiscoEnv(discoEnv);
		agent = await startDevAgent(discoWords, newHost());
		await agent.client.kv.put("app/A", "1");
	});
	afterAll(async () => {
		await agent?.stop();
		rmSync(dir, { recursive: true, force: true });
	});

	test("collects orphans that have ended, and passes on the child's arguments, variables and exit code", async () => {
		const script = join(dir, "orphans.sh");
		// PID 1 adopts both processes, because the shells that started them have exited. Each reports just before it exits.
		writeFileSync(
			script,
			`sh -c '(echo 1 >> ${dir}/ending) & exit 0'
			sh -c '(echo 2 >> ${dir}/ending) & exit 0'
			until [ "$(wc -l < ${dir}/ending 2>/dev/null)" = 2 ]; do sleep 0.05; done
			tries=0
			while zombies=$(grep -l '^State:.Z' /proc/[0-9]*/status 2>/dev/null | wc -l); [ "$zombies" != 0 ] && [ $tries -lt 100 ]; do
				tries=$((tries + 1)); sleep 0.05
			done
			echo "zombies=$zombies odd=$(tr '\\0' '\\n' < /proc/$$/environ | grep '^odd') mark=$(env | grep -c ${reaperVariable}) words=$*"
			exit 7`,
		);

		const { exitCode, stdout } = await outcome(
			"unshare",
			[...inNamespace, "-prefix", "app", "sh", script, "a b", "$c"],
			{
				env: env(),
			},
		);

		expect({ exitCode, stdout }).toEqual({ exitCode: 7, stdout: "zombies=0 odd=odd.name=kept mark=0 words=a b $c\n" });
	});

	test("becomes the program with -replace, which gets default signals and blocking pipes", async () => {
		const script = join(dir, "no-first-line");
		const state =
			"$(sed -n 's/^SigIgn:\\s*0*//p' /proc/$$/status) $(($(sed -n 's/^flags:\\s*//p' /proc/$$/fdinfo/2) & 04000))";
		writeFileSync(script, `echo "$$ $A $1 ${state}"; exit 7`, { mode: 0o755 });

		const args = [...inNamespace, "-replace", "-log-level", "info", "-prefix", "app", script, "a b"];
		const expected =
			execve === undefined
				? { exitCode: 13, stderr: expect.stringContaining("needs Node 22.15") }
				: { exitCode: 7, stdout: "1 1 a b  0\n" };
		expect(await outcome("unshare", args, { env: env() })).toMatchObject(expected);
	});

	test("passes several signals on to the child, and returns its exit code", async () => {
		const line =
			'trap "echo usr1" USR1; trap "echo ttin" TTIN; trap "echo ttou" TTOU; trap "echo term; exit 9" TERM; echo ready; while :; do sleep 0.05; done';
		const running = background("unshare", [...inNamespace, "-prefix", "app", "sh", "-c", line], { env: env() });
		await eventually("ready", () => running.output().includes("ready"));

		// unshare itself is outside the namespace, and its only child is PID 1.
		const [first = 0] = childrenOf(running.child.pid ?? 0);

		for (const [signal, said] of [
			["SIGUSR1", "usr1\n"],
			["SIGUSR1", "usr1\nusr1\n"],
			["SIGTTIN", "ttin"],
			["SIGTTOU", "ttou"],
			["SIGTERM", "term"],
		] as const) {
			process.kill(first, signal);
			await eventually(`${signal}: ${running.output()}`, () => running.output().includes(said));
		}

		expect((await running.exited).code).toBe(9);
	});

	test("after SIGKILL neither the child nor its processes remain", async () => {
		const seconds = `${100_000 + process.pid}.5`;
		const line = `sleep ${seconds} & exec sleep ${seconds}`;
		const running = background("unshare", [...inNamespace, "-prefix", "app", "sh", "-c", line], { env: env() });
		await eventually("two processes", () => processesWith(`sleep\0${seconds}`).length === 2);
		const [own = 0] = processesWith(discoEnv)
			.filter((pid) => !processesWith("unshare\0").includes(pid))
			.slice(-1);
		process.kill(own, "SIGKILL");
		await running.exited;
		await eventually("nothing is left", () => processesWith(`sleep\0${seconds}`).length === 0);
	});
});

/** Returns the processes whose command line contains this text. */
function processesWith(words: string): number[] {
	return readdirSync("/proc")
		.filter((name) => /^\d+$/.test(name))
		.filter((pid) => {
			try {
				return readFileSync(`/proc/${pid}/cmdline`, "utf8").includes(words);
			} catch {
				return false;
			}
		})
		.map(Number);
}

function childrenOf(pid: number): number[] {
	return readFileSync(`/proc/${pid}/task/${pid}/children`, "utf8").trim().split(" ").map(Number);
}
