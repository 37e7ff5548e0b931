import { readdirSync, readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { outcome } from "../../test/support/programs.ts";
import { programPath } from "../../test/support/tools.ts";
import { spread } from "../statistics.ts";
import type { Site } from "./row.ts";

export const managementToken = "6b1c3f0e-7a52-4d0b-9a77-1f2e3d4c5b6a";
const runSecondsMax = 60;

/** Returns the words that start one of disco's programs or a peer. */
export function programWords(name: string): readonly [string, ...string[]] {
	return name.startsWith("disco") ? [process.execPath, resolve(`dist/${name}.js`)] : [programPath(name)];
}

/** Returns the options with which a program runs at a site. */
export function siteOptions({ agent, dir }: Site) {
	return { cwd: dir, env: { HOME: dir, CONSUL_HTTP_ADDR: `${agent.host}:8500`, CONSUL_HTTP_TOKEN: managementToken } };
}

/** Runs a program to its end, and returns its CPU time in milliseconds. Its output goes to the site's file `stdout`. */
export async function runMs(site: Site, name: string, args: readonly string[], exitCodes = [0]): Promise<number> {
	// Bash prints milliseconds, whereas /usr/bin/time and /proc/PID/stat count in steps of 10 ms.
	const script = `TIMEFORMAT='%3U %3S'; time timeout -s KILL ${runSecondsMax} "$@" </dev/null >stdout 2>stderr`;
	const options = { ...siteOptions(site), timeoutMs: 2_000 * runSecondsMax };
	const { exitCode, stderr } = await outcome("bash", ["-c", script, "bash", ...programWords(name), ...args], options);
	if (!exitCodes.includes(exitCode)) {
		const reason = readFileSync(join(site.dir, "stderr"), "utf8").slice(-300).trim();
		throw new Error(`${name} exited with ${exitCode}: ${reason}`);
	}

	const [user, system] = stderr.split(" ");
	return 1_000 * (Number(user) + Number(system));
}

/** Returns the CPU time of a running process in milliseconds, without that of its children. */
export function threadsMs(pid: number | undefined): number {
	const threadMs = (thread: string) =>
		Number.parseInt(readFileSync(`/proc/${pid}/task/${thread}/schedstat`, "utf8"), 10) / 1e6;
	return readdirSync(`/proc/${pid}/task`).reduce((sum, thread) => sum + threadMs(thread), 0);
}

/** Waits up to ten seconds until a process is nearly idle, and returns its CPU time in milliseconds. */
export async function settledMs(pid: number | undefined): Promise<number> {
	let lastMs = threadsMs(pid);
	for (let round = 0; round < 100; round++) {
		await sleep(100);
		const beforeMs = lastMs;
		lastMs = threadsMs(pid);
		if (lastMs - beforeMs < 2) break;
	}
	return lastMs;
}

/** Returns the median of three samples, or the first sample if it takes more than a second of CPU time. */
export async function medianMs(sample: (round: number) => Promise<number>): Promise<number> {
	const firstMs = await sample(0);
	return firstMs > 1_000 ? firstMs : spread([firstMs, await sample(1), await sample(2)]).median;
}
