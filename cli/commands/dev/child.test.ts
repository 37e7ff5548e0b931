import { spawn } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { startChild } from "./child.ts";
import { startGuard } from "./guard.ts";

const dir = () => join(mkdtempSync(join(tmpdir(), "disco-dev-")), ".disco");
const guardOf = (path: string) => startGuard({ data: join(path, "data"), removable: [path] });

/**
 * Returns the state of a process: `Z` if it has exited but has not been reaped, or an empty string if it does not
 * exist.
 */
function state(pid: number): string {
	try {
		const stat = readFileSync(`/proc/${pid}/stat`, "utf8");
		return stat.slice(stat.lastIndexOf(")") + 2).split(" ")[0] ?? "";
	} catch {
		return "";
	}
}

describe("children of disco dev", () => {
	it("end even when they ignore SIGTERM, with what they started", async () => {
		const guard = guardOf(dir());
		const lines: string[] = [];
		const child = startChild({
			command: "/bin/sh",
			args: ["-c", "trap '' TERM; sleep 60 & echo $!; while true; do sleep 1; done"],
			guard,
			onLine: (line) => void lines.push(line),
		});
		await expect.poll(() => lines.length).toBe(1);
		await child?.stop();
		expect(await child?.ended).toBe("signal SIGKILL");
		await expect.poll(() => state(Number(lines[0]))).toMatch(/^[ZX]?$/);
		await guard.close();
	});

	it("are reported when they cannot be started", () => {
		const guard = guardOf(dir());
		const lines: string[] = [];
		const options = { command: "/nonexistent", args: [], guard, onLine: (line: string) => void lines.push(line) };
		expect(startChild(options)).toBeUndefined();
		return expect
			.poll(() => lines.join())
			.toContain("ENOENT")
			.then(() => guard.close());
	});
});

describe("guard", () => {
	it("ends what it was told of and removes the files when its pipe ends", async () => {
		const path = dir();
		mkdirSync(path);
		for (const name of ["haproxy.cfg", "pid", "data"]) writeFileSync(join(path, name), "x");
		const guard = guardOf(path);
		const [one, two, kept] = [0, 1, 2].map(() => spawn("sleep", ["60"], { detached: true, stdio: "ignore" }));
		const pids = [one, two, kept].map((child) => child?.pid ?? 0);
		for (const pid of pids) guard.watch(pid);
		guard.unwatch(pids[2] ?? 0);
		await guard.close();
		await expect.poll(() => pids.map(state).slice(0, 2).join("")).toMatch(/^[ZX]*$/);
		expect(state(pids[2] ?? 0)).not.toMatch(/^[ZX]?$/);
		expect(existsSync(path)).toBe(false);
		kept?.kill("SIGKILL");
	});
});
