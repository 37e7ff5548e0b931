import { execFileSync } from "node:child_process";
import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { toInvocation } from "./command.ts";
import { runCommand } from "./run-command.ts";

const environment = { PATH: process.env["PATH"] ?? "" };

describe("commands", () => {
	it.each([
		[{ text: "reload" }, { file: "reload", args: [], shell: false }],
		[{ text: "a b | c" }, { file: "sh", args: ["-c", "a b | c"], shell: true }],
		[{ argv: ["a", "b c"] }, { file: "a", args: ["b c"], shell: false }],
	])("%j", (command, wanted) => expect(toInvocation(command)).toMatchObject(wanted));

	it.each([
		[{ text: "exit 3" }, 'command "exit ..." exited with non-zero status 3'],
		[{ text: "no-such-program-xyz" }, "no such program"],
		[{ text: "kill -9 $$" }, "was killed by SIGKILL"],
	])("%j fails", async (command, message) => {
		await expect(runCommand(command, { environment, timeoutMs: 5_000 })).rejects.toThrow(message);
	});

	// The test depends on how Linux limits descriptors.
	it.skipIf(process.platform !== "linux").for([false, true])(
		"without a free descriptor, a command counts as not started (capture: %s)",
		(capture) => {
			const script = `
				import { openSync } from "node:fs";
				import { classifyCommandError } from "./lib/process/attempts.ts";
				import { runCommand } from "./lib/process/run-command.ts";
				await import("execa");
				try { for (;;) openSync("/dev/null"); } catch {}
				const options = { environment: {}, timeoutMs: 0, capture: ${capture} };
				console.log(await runCommand({ text: "exit 0" }, options).catch(classifyCommandError));`;
			const node = [process.execPath, "--import=tsx", "--input-type=module", "-e", script];
			expect(String(execFileSync("sh", ["-c", 'ulimit -n 256 && exec "$@"', "sh", ...node]))).toBe("unstarted\n");
		},
	);

	// Other systems than Linux get execa's pipes.
	it.for([process.platform, "darwin"])(
		"nothing waits for a daemon that keeps the output open, and it can still write after our exit (%s)",
		{ timeout: 60_000 },
		async (platform) => {
			const dir = mkdtempSync(join(tmpdir(), "disco-daemon-"));
			onTestFinished(() => rmSync(dir, { recursive: true }));

			const daemon = `while [ -d ${dir} -a ! -e ${dir}/go ]; do sleep 0.05; done; seq 100000 && seq 100000 >&2 && touch ${dir}/alive`;
			const script = `
				import { runCommand } from "./lib/process/run-command.ts";
				Object.defineProperty(process, "platform", { value: "${platform}" });
				const options = { environment: process.env, timeoutMs: 20000, capture: true };
				console.log(await runCommand({ text: "(${daemon}) & echo refused; exit 3" }, options).catch(String));`;
			const output = execFileSync(process.execPath, ["--import=tsx", "--input-type=module", "-e", script]);
			expect(String(output)).toContain("non-zero status 3: refused");

			writeFileSync(join(dir, "go"), "");
			await expect.poll(() => existsSync(join(dir, "alive")), { timeout: 20_000 }).toBe(true);
		},
	);

	it("the timeout kills all processes that a command has started", async () => {
		const run = runCommand({ text: "sleep 60; true" }, { environment, timeoutMs: 100 });
		await expect(run).rejects.toThrow(/did not finish within its time limit of 100ms.*SIGKILL, so raise its timeout/);
	});
});
