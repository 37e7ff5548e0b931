import { chmodSync, existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { newHost } from "../support/addresses.ts";
import { eventually, outcome, succeed } from "../support/programs.ts";
import { program, startAgent, type TestAgent, temporaryDir } from "./support.ts";

/** A shell would create the file `ran` if it evaluated this key. */
const awkward = "app/a b:c;$(touch ran)`touch ran`'*";
let agent: TestAgent;
beforeAll(async () => {
	agent = await startAgent(newHost());
	await agent.client.kv.put(awkward, "the value");
	await agent.client.agent.registerService({ Name: "payments" });
});
afterAll(() => agent.kill("SIGKILL"));

/** Completion gives up on the agent after half a second, but a busy machine may take that long to respond. */
const slowTimers = `const { setTimeout: real } = globalThis;
globalThis.setTimeout = (callback, ms = 0, ...rest) => real(callback, ms * 60, ...rest);`;

/**
 * Creates a directory with `disco` for the PATH and one shell's completion script, under the name that the shell looks
 * for.
 */
async function prepareShell(shell: string, name: string) {
	const dir = temporaryDir();
	writeFileSync(join(dir, "slow.cjs"), slowTimers);
	writeFileSync(join(dir, "disco"), `#!/bin/sh\nexec ${process.execPath} -r ${dir}/slow.cjs ${program} "$@"\n`);
	chmodSync(join(dir, "disco"), 0o755);
	writeFileSync(join(dir, name), await succeed(process.execPath, [program, "completion", shell]));
	const env = {
		PATH: `${dir}:${process.env["PATH"]}`,
		HOME: dir,
		XDG_CONFIG_HOME: dir,
		CONSUL_HTTP_ADDR: agent.httpAddress,
	};
	return { dir, run: (script: string, by = shell) => succeed(by, ["-c", script], { env, cwd: dir }) };
}

describe("completion", () => {
	it("fish", async () => {
		const { run } = await prepareShell("fish", "disco.fish");
		const lines = ["kv g", "kv get -b", "trace pa", String.raw`kv get app/a\ `, "validate disco.f"];
		const output = await run(`source disco.fish; ${lines.map((line) => `complete -C 'disco ${line}'`).join("; ")}`);
		expect(output.split("\n").map((line) => line.split("\t")[0])).toEqual([
			"get",
			"-base64",
			"payments",
			awkward,
			"disco.fish",
			"",
		]);
	});

	// Runs the shell in a terminal, presses TAB for a subcommand, a directory and a key, and runs the line.
	it.each([
		["bash", "disco.bash", "--norc", "source ./disco.bash"],
		["zsh", "_disco", "-f", "fpath=($PWD $fpath); autoload -Uz compinit; compinit -u -D"],
		["zsh", "_disco", "-f", "autoload -Uz compinit; compinit -u -D; source ./_disco"],
	])("%s, %s %s after %s", async (shell, name, option, start) => {
		const { dir, run } = await prepareShell(shell, name);
		const script = `
zmodload zsh/zpty
zpty -b terminal "${shell} ${option} -i"
read_until() {
	local all="" piece=""
	while [[ $all != *$1* ]]; do zpty -r terminal piece && all+=$piece || sleep 0.1; done
	print -r -- "$all"
}
zpty -w terminal '${start}; PS1=""; echo READ""Y'
read_until READY
zpty -n -w terminal $'disco kv ge\\tap\\ta\\\\ b:\\t; echo EN""DED\\n'
read_until ENDED
zpty -d terminal`;

		expect(await run(script, "zsh")).toContain("the value");
		expect(existsSync(join(dir, "ran"))).toBe(false);
	});
});

const disco = (...words: string[]) =>
	outcome(process.execPath, [program, ...words], { env: { CONSUL_HTTP_ADDR: agent.httpAddress } });

describe("names of services", () => {
	it("status leads to the instances of a service whose check fails, even if it is named like a subcommand", async () => {
		await disco("services", "register", "-name=list", "-port=1", "-check-http=/health", "-check-interval=1s");
		await eventually("the check's result", async () => (await agent.client.health.checks("list")).value[0]?.Output);
		expect((await disco("status")).stdout).toMatch(/\nNext: +disco services -- list\n$/);
		expect((await disco("services", "--", "list")).stdout).toMatch(/^list is DOWN.*\n {4}connection refused/s);
		expect(JSON.parse((await disco("services", "-format=json")).stdout)).toMatchObject([
			{ Name: "list", State: "DOWN", Serving: 0, Total: 1 },
			{ Name: "payments", State: "healthy" },
		]);
	});

	it.each([
		["services", 1],
		["trace", 0],
		["dns", 1],
	])("%s suggests a name for a mistyped one", async (command, expected) => {
		const { exitCode, stdout, stderr } = await disco(command, "paymnets");
		expect([exitCode, stdout + stderr]).toEqual([expected, expect.stringContaining('did you mean "payments"?')]);
	});
});
