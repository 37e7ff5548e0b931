import { rmSync, writeFileSync } from "node:fs";
import { afterAll, beforeAll, expect, test } from "vitest";
import { listProcesses, readProcess } from "../../lib/process/process-table.ts";
import { newHost } from "../support/addresses.ts";
import { type DevAgent, discoWords, startDevAgent } from "../support/dev-agents.ts";
import { eventually } from "../support/programs.ts";
import { useDir } from "./directory.ts";

/** Tests `-exec` with commands that exit and with programs that keep running. */
const { path, file, content, run, shows, daemon } = useDir();
let agent: DevAgent;
beforeAll(async () => {
	agent = await startDevAgent(discoWords, newHost());
});
afterAll(() => agent.stop());

const put = (value: string) => agent.client.kv.put("k", value);

/** Starts disco-template with a script that appends the rendered text to the file `runs`, and then runs `rest`. */
async function start(command: string, rest: string, ...args: string[]) {
	await put("1");
	file("t", '{{ key "k" }}');
	const script = `#!/bin/sh\ncd ${path("")}\ncat out >>runs\n${rest}\n`;
	writeFileSync(path(command.split(" ")[0] ?? ""), script, { mode: 0o755 });
	const template = `${path("t")}:${path("out")}`;
	return daemon("-consul-addr", agent.address, "-template", template, "-exec", path(command), ...args);
}

test("reload runs after each change, also after it has failed, and SIGTERM ends disco-template", async () => {
	const started = await start("reload", '[ "$(cat out)" = 2 ]');
	await eventually("the failure", () => /ERR.*reload" exited with non-zero status 1/.test(started.output()));
	await put("2");
	await eventually("the success", () => started.output().includes("ran command"));
	await put("3");
	await eventually("the retry", () => content("runs")?.endsWith("33"));
	await put("4");
	await expect.poll(() => content("runs")).toMatch(/^1+23+4+$/);
	await started.stop();
	expect(await started.exited).toMatchObject({ code: 12 });
});

test("a change does not interrupt a reload, and causes another one", async () => {
	file("hold", "");
	await start("reload.sh", "while [ -e hold ]; do sleep 0.02; done; printf . >>runs");
	await shows("runs", "1");

	// The first reload is released promptly, because after five seconds it would count as a program and be restarted.
	await put("2");
	rmSync(path("hold"));
	await shows("runs", "1.2.");

	// A later one is held until a second disco-template has started and rendered the change.
	file("hold", "");
	await put("3");
	await shows("runs", "1.2.3");
	await put("4");
	await run("-once", "-consul-addr", agent.address, "-template", `${path("t")}:${path("seen")}`);
	expect([content("seen"), content("out"), content("runs")]).toEqual(["4", "3", "1.2.3"]);

	rmSync(path("hold"));
	await shows("runs", "1.2.3.4.");
});

test("a program with the option --reload is restarted, and disco-template ends with it", async () => {
	const started = await start("app --reload", '[ "$(cat out)" != 3 ] || exit 7; exec sleep 60');
	await shows("runs", "1");
	await put("2");
	await shows("runs", "12");
	await put("3");
	expect(await started.exited).toMatchObject({ code: 7 });
});

test("disco-template says why it ends with another child", async () => {
	const started = await start("apply", "");
	expect(await started.exited).toMatchObject({ code: 0 });
	expect(started.output()).toMatch(/exiting because .*apply" exited with status 0.*SOURCE:DESTINATION:COMMAND/);
});

test("-exec-mode command repeats a command with any name", async () => {
	await start("apply", "", "-exec-mode=command");
	await shows("runs", "1");
	await put("2");
	await shows("runs", "12");
});

test.each(["-once", "-compat", "-exec-mode=supervise"])("with %s, disco-template ends with reload", async (flag) => {
	const started = await start("reload", "exit 5", flag);
	expect(await started.exited).toMatchObject({ code: 5 });
	expect(started.output().includes("exiting because")).toBe(flag === "-exec-mode=supervise");
});

test("a failed command runs again after a restart, until it has succeeded", async () => {
	file("t", "text");
	const render = (command: string) => run("-once", "-template", `${path("t")}:${path("out")}:${command}`);

	expect(await render("false")).toMatchObject({ exitCode: 14 });
	expect(await render("echo reloaded")).toMatchObject({ exitCode: 0, stdout: "reloaded\n" });
	expect(await render("echo reloaded")).toMatchObject({ exitCode: 0, stdout: "" });
});

test.each(["template", "exec"])("a %s command that stops disco-template runs twice for one change", async (kind) => {
	file("t", "text");
	const command = `echo run >>${path("runs")}; kill $PPID; sleep 0.2; exit 1`;
	const template = `${path("t")}:${path("out")}`;
	const args = kind === "exec" ? [template, "-exec-mode=command", "-exec", command] : [`${template}:${command}`];

	for (const _ of ["first", "second"]) expect(await run("-template", ...args)).toMatchObject({ exitCode: 12 });

	const third = daemon("-template", ...args);
	await eventually("the refusal", () => third.output().includes("no attempts are left for this change"));
	expect(content("runs")).toBe("run\nrun\n");
});

test("the log shows no argument of a command", async () => {
	file("t", "text");
	const command = "PASSWORD='a hidden1' false -phidden2";
	const { stderr } = await run("-once", "-template", `${path("t")}:${path("out")}:${command}`, "-exec", "true hidden3");

	expect(stderr).toContain('command "false ..." exited');
	expect(stderr).not.toContain("hidden");
});

test("a program that has been deleted is not stopped for a restart", async () => {
	const started = await start("app", "exec sleep 60");
	await shows("runs", "1");

	rmSync(path("app"));
	await put("2");
	await eventually("the report", () => started.output().includes("no such program; keeping the running program"));
	expect(started.child.exitCode).toBeNull();
});

test("after SIGQUIT, a change neither interrupts the program's shutdown nor starts a successor", async () => {
	const draining = "printf q >>runs; until [ $(cat out) = 2 ]; do sleep 0.02; done; sleep 0.3; exit 5";
	const started = await start("app", `trap '${draining}' QUIT; printf . >>runs; while :; do sleep 0.02; done`);
	await shows("runs", "1.");

	started.child.kill("SIGQUIT");
	await shows("runs", "1.q");
	await put("2");
	expect(await started.exited).toMatchObject({ code: 5 });
	expect(content("runs")).toBe("1.q");
});

test("an empty reload signal leaves the program alone", async () => {
	const started = await start("app", "exec sleep 60", "-exec-reload-signal=");
	await shows("runs", "1");
	for (const value of ["2", "3"]) {
		await put(value);
		await shows("out", value);
	}

	await started.stop();
	expect(started.output().match(/started program/g)).toHaveLength(1);
});

test("SIGTERM during a restart ends disco-template instead of getting lost", async () => {
	const script = `trap 'kill $PPID' INT; trap : TERM; printf . >>runs; while :; do sleep 0.02; done`;
	const started = await start("app", script, "-exec-kill-timeout=1s");
	await shows("runs", "1.");

	await put("2");
	expect(await started.exited).toMatchObject({ code: 12 });
	expect(content("runs")).toBe("1.");
});

test.each([
	["a template's command", (command: string) => [`:${command}`]],
	["a first reload", (command: string) => ["", "-exec", command]],
	["an -exec command", (command: string) => ["", "-exec-mode", "command", "-exec", command]],
])("%s ends with its killed tool, so it cannot load old data later, but its daemon stays", async (_, flagsFor) => {
	const script = `cd ${path("")}; setsid -f sh -c 'echo $$ >daemon; exec sleep 60' >&- 2>&-; echo $$ >command; sleep 60`;
	writeFileSync(path("reload"), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
	file("t", "text");
	const [suffix, ...flags] = flagsFor(path("reload"));
	const started = daemon("-consul-addr", agent.address, "-template", `${path("t")}:${path("out")}${suffix}`, ...flags);

	await eventually("the command", () => content("command") && content("daemon"));
	const isAlive = (name: string) => readProcess(Number(content(name)))?.isAlive === true;
	await eventually(
		"its watchdog",
		() => listProcesses().filter(({ parent }) => parent === started.child.pid).length > 1,
	);
	started.child.kill("SIGKILL");

	await eventually("the end of the command", () => !isAlive("command"));
	expect(isAlive("daemon")).toBe(true);
	process.kill(Number(content("daemon")));
});
