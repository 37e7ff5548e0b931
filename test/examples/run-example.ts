import { execFileSync } from "node:child_process";
import { readdirSync, readFileSync, symlinkSync } from "node:fs";
import { join, resolve } from "node:path";
import { expect, test } from "vitest";
import { newHost } from "../support/addresses.ts";
import { busyboxDirectory, findProgram } from "../support/busybox.ts";
import { outcome } from "../support/programs.ts";

/** A runnable example: its script, and the output that readers must see. */
export interface Example {
	/** The path relative to examples/. */
	readonly script: string;
	readonly shows: readonly (string | RegExp)[];
	/** A command that runs the script and needs root. */
	readonly wrapper?: readonly string[];
}

/**
 * Runs the examples like a reader would, with dash and with BusyBox alone. Each must succeed, print what its page
 * promises, and leave no process behind.
 */
export function testExamples(list: readonly Example[]): void {
	for (const { script, shows, wrapper = [] } of list) {
		test.each(["dash", "BusyBox"])(`${script} with %s`, async (shell) => {
			const host = newHost();
			const path = resolve("examples", script);
			const [program = "sh", ...args] = [...wrapper, ...shellWords(shell, path), path];
			const { exitCode, stdout, stderr } = await outcome(program, args, { env: { HOST: host }, timeoutMs: 110_000 });
			expect(exitCode, `${stdout}\n${stderr}`).toBe(0);
			for (const text of shows) {
				if (typeof text === "string") expect(stdout).toContain(text.replaceAll("HOST", host));
				else expect(stdout).toMatch(text);
			}
			// If a loop is killed during a pause, its `sleep` runs a little longer.
			await expect.poll(() => processesWith(`HOST=${host}`), { timeout: 10_000 }).toEqual([]);
		});
	}
}

/**
 * Returns the command that runs the script. With BusyBox, the script finds only the programs listed on its `needs`
 * line.
 */
function shellWords(shell: string, script: string): readonly string[] {
	if (shell === "dash") return [findProgram("dash")];

	const needs = /^needs (.*)$/m.exec(readFileSync(script, "utf8"))?.[1] ?? "";
	const programs = needs.replace(/"\$\{\w+:-(\w+)\}"/g, "$1").split(" ");

	// The Python on the PATH can be a version manager's script, which needs Bash.
	const directory = busyboxDirectory(programs.filter((name) => name !== "python3"));
	if (programs.includes("python3")) {
		const python = execFileSync("python3", ["-c", "import sys; print(sys.executable)"], { encoding: "utf8" });
		symlinkSync(python.trim(), join(directory, "python3"));
	}

	return ["env", `PATH=${directory}`, join(directory, "sh")];
}

/** Returns the command lines of the processes that have this environment variable. */
function processesWith(variable: string): readonly string[] {
	return readdirSync("/proc")
		.filter((name) => /^\d+$/.test(name))
		.flatMap((pid) => {
			try {
				const environment = readFileSync(`/proc/${pid}/environ`, "utf8").split("\0");
				if (!environment.includes(variable)) return [];
				return [readFileSync(`/proc/${pid}/cmdline`, "utf8").replaceAll("\0", " ")];
			} catch {
				// The process has exited in the meantime, or belongs to another user.
				return [];
			}
		});
}
