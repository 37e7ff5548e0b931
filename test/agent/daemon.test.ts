import { execFileSync } from "node:child_process";
import { chmodSync, existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { newNetwork } from "../support/addresses.ts";
import { eventually, outcome } from "../support/programs.ts";
import { program, startAgent, temporaryDir } from "./support.ts";

const network = newNetwork();

const host = `${network}.41`;

it("reloads changed configuration files, keeps the old configuration if the new one is invalid, and writes a PID file", async () => {
	const dir = temporaryDir();
	const files = join(dir, "config");
	mkdirSync(files);

	const write = (text: string) => writeFileSync(join(files, "services.hcl"), text);
	write('service { name = "first" }');
	const pidFile = join(dir, "disco.pid");
	const agent = await startAgent(host, {
		args: [`-config-dir=${files}`, "-auto-reload-config", `-pid-file=${pidFile}`],
	});

	try {
		const names = async () => Object.keys(await agent.client.agent.services()).sort();
		expect(await names()).toEqual(["first"]);
		expect(readFileSync(pidFile, "utf8").trim()).toBe(String(agent.child.pid));
		write('service { name = "second" }');
		await eventually("the new service", async () => (await names()).join() === "second");
		write('service { nam = "third" }');
		await eventually("a refusal", () => Promise.resolve(/unknown key .?"nam/.test(agent.output())));
		expect(agent.output()).toContain(`${join(files, "services.hcl")}:1:`);
		expect(await names()).toEqual(["second"]);
	} finally {
		agent.client.close();
		agent.child.kill("SIGTERM");
		await agent.ended;
	}

	expect(existsSync(pidFile)).toBe(false);
});

it("writes its log to syslog, with priorities", async () => {
	const dir = temporaryDir();
	// Replaces the system's `logger` and saves its input.
	const got = join(dir, "got");
	writeFileSync(join(dir, "logger"), `#!/bin/sh\nexec cat > ${got}\n`);
	chmodSync(join(dir, "logger"), 0o755);

	const path = process.env["PATH"];
	process.env["PATH"] = `${dir}:${path}`;

	const agent = await startAgent(`${network}.42`, {
		args: ["-syslog", "-hcl", 'syslog_facility = "DAEMON" log_level = "info"'],
	}).finally(() => {
		process.env["PATH"] = path;
	});

	await eventually("a line", () => Promise.resolve(existsSync(got) && readFileSync(got, "utf8").includes("ready")));
	await agent.kill("SIGTERM");
	// 30 = 3 * 8 + 6: the facility `daemon` and the severity `info`.
	expect(readFileSync(got, "utf8")).toMatch(/^<30>.*\[INFO\].*ready/m);
});

it("disco debug writes an archive for troubleshooting", async () => {
	const dir = temporaryDir();
	const agent = await startAgent(`${network}.43`);
	try {
		const output = join(dir, "fault");
		const args = ["debug", "-duration=1s", "-interval=500ms", "-output", output, "-http-addr", agent.httpAddress];
		expect(await outcome(process.execPath, [program, ...args])).toMatchObject({ exitCode: 0, stderr: "" });
		const list = execFileSync("tar", ["-tzf", `${output}.tar.gz`], { encoding: "utf8" });
		expect(list.trim().split("\n")).toEqual(expect.arrayContaining(["agent.json", "agent.log", "metrics/0000s.json"]));
		const self = execFileSync("tar", ["-xzOf", `${output}.tar.gz`, "agent.json"], { encoding: "utf8" });
		expect(JSON.parse(self)).toMatchObject({ Config: { NodeName: "n1" } });
	} finally {
		await agent.kill("SIGKILL");
	}
});
