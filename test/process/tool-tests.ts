import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { get } from "node:http";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { text } from "node:stream/consumers";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { signalProcess } from "../../lib/process/group.ts";
import { listProcesses, readProcLink } from "../../lib/process/process-table.ts";
import { freePort } from "../agent/support.ts";
import { newHost } from "../support/addresses.ts";
import { busyboxDirectory } from "../support/busybox.ts";
import { type DevAgent, discoWords, startDevAgent } from "../support/dev-agents.ts";
import { eventually, whileRunning } from "../support/programs.ts";
import { reloadSignals, type ServerName, servers } from "./servers.ts";

export const ways = [
	"words",
	"one string",
	"a script",
	"process 1",
	"a terminal",
	"nohup",
	"flock",
	"su",
	"no ps",
] as const;
type Way = (typeof ways)[number];
export type Action = "env restarts" | "template restarts" | "template reloads";
export type Row = readonly [Action, ServerName, Way];

/** These rows use each server and each way to start it at least once. */
export const basicRows: readonly Row[] = [
	["env restarts", "npm", "words"],
	["env restarts", "flask", "a terminal"],
	["env restarts", "uvicorn", "process 1"],
	["template reloads", "gunicorn", "a script"],
	["template reloads", "nginx", "one string"],
	["template restarts", "haproxy", "a script"],
	["template reloads", "haproxy", "flock"],
	["template reloads", "nginx", "su"],
	["env restarts", "npm", "su"],
	["template reloads", "nginx", "no ps"],
	["env restarts", "flask", "nohup"],
];

function commandFor(way: Way, command: string): string | readonly string[] {
	if (way === "one string") return command;
	if (way === "a script") return "./start.sh";

	if (way === "flock") return ["flock", "lock", ...command.split(" ")];
	if (way === "su") return ["su", "--preserve-environment", "-c", `PATH=${process.env["PATH"]} ${command}; exit`];
	return command.split(" ");
}

/**
 * Declares a test for each row, in which a tool restarts or reloads a real server and then stops it. Returns the
 * function that starts a tool, so that other tests of the file can use the same agent.
 */
export function testServers(rows: readonly Row[]) {
	const host = newHost();
	let agent: DevAgent;
	beforeAll(async () => {
		agent = await startDevAgent(discoWords, host);
	});
	afterAll(() => agent.stop());

	/** Starts a tool in a new directory with these files. All processes that work in it belong to the test. */
	function startTool(tool: "env" | "template", way: Way, config: object, files: Readonly<Record<string, string>>) {
		const cwd = mkdtempSync(join(tmpdir(), "disco-programs-"));
		for (const [name, content] of Object.entries({ ...files, "tool.json": JSON.stringify(config) })) {
			writeFileSync(join(cwd, name), content, { mode: 0o755 });
		}

		const processes = () => listProcesses().filter(({ pid }) => readProcLink(pid, "cwd") === cwd);
		onTestFinished(() => {
			for (const { pid } of processes()) signalProcess(pid, "SIGKILL");
			rmSync(cwd, { recursive: true, force: true });
		});

		let words = [process.execPath, resolve(`dist/disco-${tool}.js`), "-config=tool.json"];
		if (way === "process 1") words = ["unshare", "--pid", "--fork", "--mount-proc", "--kill-child", ...words];
		if (way === "a terminal") words = ["script", "-qec", `exec ${words.join(" ")}`, "/dev/null"];
		if (way === "nohup") words = ["setsid", "nohup", ...words];

		// With a version manager such as pyenv, these programs are Bash scripts.
		const programs = ["flask", "gunicorn", "uvicorn", "npm", "nginx", "haproxy", "bash"];
		const env = {
			PATH: way === "no ps" ? busyboxDirectory(programs) : process.env["PATH"],
			// Bash sets this variable to the program that it starts.
			...(way === "nohup" && { _: "/usr/bin/nohup" }),
			HOME: cwd,
			CONSUL_HTTP_ADDR: agent.address,
			npm_config_update_notifier: "false",
		};
		const child = spawn(words[0] ?? "", words.slice(1), { cwd, env });
		let output = "";
		for (const stream of [child.stdout, child.stderr]) {
			stream.on("data", (chunk) => {
				output += chunk;
			});
		}

		function signal(name: NodeJS.Signals): void {
			const isWrapped = way === "process 1" || way === "a terminal";
			for (const { pid, parent } of processes()) if ((isWrapped ? parent : pid) === child.pid) process.kill(pid, name);
		}

		return { child, processes, signal, output: () => output };
	}

	async function served(port: number): Promise<string> {
		const [response] = await once(get({ host, port, agent: false }), "response");
		return text(response);
	}

	test.each(rows)("%s %s, started as %s", async (action, name, way) => {
		const port = await freePort(host);
		const expression = '{{ key "app/VALUE" }}';
		const { command, files, template = expression } = servers(host, port, expression)[name];

		const exec = {
			command: commandFor(way, command),
			// Make sure that SIGKILL cannot make the test pass.
			kill_timeout: "1h",
			...(name === "gunicorn" && { kill_signal: "SIGTERM" }),
			...(action === "template reloads" && { reload_signal: reloadSignals[name] }),
		};
		const isEnv = action === "env restarts";
		const source = isEnv
			? { prefix: [{ path: "app" }] }
			: { template: [{ contents: template, destination: "app.conf" }] };

		await agent.client.kv.put("app/VALUE", "old");
		const tool = startTool(
			isEnv ? "env" : "template",
			way,
			{ ...source, exec },
			{ ...files, "start.sh": `#!/bin/sh\n${command}\n` },
		);
		await whileRunning([tool], "the old value", async () => (await served(port)) === "old");

		// A shell sends this signal to its jobs' process groups when its terminal closes.
		if (way === "nohup") process.kill(-(tool.child.pid as number), "SIGHUP");

		await agent.client.kv.put("app/VALUE", "new");
		// A worker of the old server that starts late also reads the new file.
		await whileRunning(
			[tool],
			"the restart or reload",
			() => tool.output().match(/\[INFO\].* (started|sent) /g)?.length === 2,
		);
		await whileRunning([tool], "the new value", async () => (await served(port)) === "new");

		if (way === "a terminal") tool.child.stdin.write("\x03");
		else tool.signal("SIGTERM");
		await eventually("the end of the tool", () => tool.child.exitCode !== null).catch((cause: unknown) => {
			throw new Error(`${tool.output()}\nstill running: ${JSON.stringify(tool.processes())}`, { cause });
		});

		await expect(served(port)).rejects.toThrow("ECONNREFUSED");
		await expect.poll(tool.processes).toEqual([]);
		expect(tool.output().match(/\[INFO\].* started /g)).toHaveLength(action === "template reloads" ? 1 : 2);
	});

	return { startTool };
}
