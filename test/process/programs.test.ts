import { once } from "node:events";
import { expect, test } from "vitest";
import { readProcFile } from "../../lib/process/process-table.ts";
import { whileRunning } from "../support/programs.ts";
import { basicRows, testServers } from "./tool-tests.ts";

/** Tests that both tools restart, reload and stop real servers, however these are started. */

const { startTool } = testServers(basicRows);

test.each(["su -c", "runuser -u root -- sh -c"])("behind %s, a program gets its time to finish", async (wrapper) => {
	// These wrappers kill their child two seconds after SIGTERM.
	const script = "trap 'sleep 2.5; echo finished; exit' TERM; echo working; while :; do sleep 0.05; done";
	const exec = { command: [...wrapper.split(" "), "exec ./app.sh"] };
	const tool = startTool("template", "words", { exec }, { "app.sh": `#!/bin/sh\n${script}\n` });
	await whileRunning([tool], "the start", () => tool.output().includes("working"));

	tool.signal("SIGTERM");
	await once(tool.child, "close");
	expect(tool.output()).toContain("finished");
});

test.each(["env", "template"] as const)(
	"a killed disco-%s stops its program, but not a detached proxy",
	async (name) => {
		const script = "(setsid sleep 1000 >/dev/null 2>&1 &); trap '' TERM; echo working; exec sleep 1001";
		const exec = { command: ["./app.sh"], kill_timeout: "1s" };
		const config = name === "env" ? { exec, prefix: [{ path: "app", optional: true }] } : { exec };
		const tool = startTool(name, "words", config, { "app.sh": `#!/bin/sh\n${script}\n` });
		await whileRunning(
			[tool],
			"the start",
			() => tool.output().includes("working") && tool.output().includes("started"),
		);

		tool.signal("SIGKILL");
		await once(tool.child, "close");
		expect(tool.output()).toMatch(/with SIGKILL because its supervisor has died.*make it exit on that signal/);
		const commandLines = () => tool.processes().map(({ pid }) => readProcFile(pid, "cmdline"));
		await expect.poll(commandLines).toEqual([["sleep", "1000", ""].join("\0")]);
	},
);

/** Reads a line from the terminal, and then reports who sends it SIGINT. The kernel appears as PID 0. */
const interactive = `import signal
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGINT])
print("read", open("/dev/tty").readline(), flush=True)
while True: print("from", "tool" if signal.sigwaitinfo([signal.SIGINT]).si_pid else "terminal", flush=True)
`;

test.each([
	["env", "terminal"],
	["template", "terminal"],
	["env", "tool"],
] as const)("disco-%s: a program keeps the terminal, and gets one SIGINT from the %s", async (name, sender) => {
	const exec = { command: ["python3", "app.py"], kill_timeout: "1s" };
	const config = name === "env" ? { exec, prefix: [{ path: "app", optional: true }] } : { exec };
	const tool = startTool(name, "a terminal", config, { "app.py": interactive });

	tool.child.stdin.write("hello\n");
	await whileRunning([tool], "the input", () => tool.output().includes("read hello"));

	if (sender === "terminal") tool.child.stdin.write("\x03");
	else tool.signal("SIGINT");
	await once(tool.child, "close");
	expect(tool.output().match(/from (tool|terminal)/g)).toEqual([`from ${sender}`]);
});
