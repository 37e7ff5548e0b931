import { spawn } from "node:child_process";
import { once } from "node:events";
import { expect, it } from "vitest";
import { isGroupRunning } from "./group.ts";

it.skipIf(process.platform !== "linux")("does not count ended processes that no parent has collected", async () => {
	// The shell starts a process and then execs `sleep`, which never reaps the exited child.
	const child = spawn("sh", ["-c", "sh -c 'echo $$; exec sleep 0' & exec sleep 60"], {
		detached: true,
		stdio: ["ignore", "pipe", "ignore"],
	});
	const leader = child.pid as number;
	await once(child.stdout, "data");
	expect(isGroupRunning(leader)).toBe(true);
	process.kill(leader, "SIGKILL");
	await once(child, "exit");
	await expect.poll(() => isGroupRunning(leader)).toBe(false);
});
