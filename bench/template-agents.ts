import { type ChildProcess, spawn } from "node:child_process";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { type Client, createClient } from "../client/index.ts";
import { toolsDir } from "./agents.ts";

const longestMs = 120_000;

/** The agent from which the programs read. */
export interface SourceAgent {
	readonly host: string;
	readonly client: Client;
	close(): void;
}

/** Starts a development agent that accepts one connection for each watch, and waits for its leader. */
export async function startSource(kind: "consul" | "disco", host: string): Promise<SourceAgent> {
	const options = ["agent", "-dev", "-bind", host, "-client", host, "-log-level", "error"];
	const limits = ["-hcl", "limits { http_max_conns_per_client = 5000 }"];
	const child =
		kind === "consul"
			? spawn(tool("consul"), [...options, ...limits], { stdio: "ignore" })
			: spawn(process.execPath, [`${dist}/disco.js`, ...options, ...limits], { stdio: "ignore" });
	const client = createClient({ address: `${host}:8500` });

	await until(`${kind} on ${host}: a leader`, () =>
		client.status.leader().then(
			(leader) => leader !== "",
			() => false,
		),
	);

	return {
		host,
		client,
		close() {
			client.close();
			child.kill("SIGKILL");
		},
	};
}

/** The directory that contains the built programs. */
export const dist = process.env["BENCH_DIST"] ?? "dist";

/** Returns the path of a program that disco is compared with, from `scripts/test-tools.sh` or from the PATH. */
export function tool(name: string): string {
	const installed = join(toolsDir, name);
	return existsSync(installed) ? installed : name;
}

/**
 * Returns the CPU time of all threads of a process with nanosecond precision (`/proc/PID/stat` counts in steps of 10
 * ms).
 */
export function cpuMs(child: ChildProcess): number {
	let nanoseconds = 0;
	for (const thread of readdirSync(`/proc/${child.pid}/task`)) {
		try {
			nanoseconds += Number(readFileSync(`/proc/${child.pid}/task/${thread}/schedstat`, "utf8").split(" ")[0]);
		} catch {
			// The thread has just exited. Neither program stops threads during a measurement.
		}
	}
	return nanoseconds / 1e6;
}

/** Returns the memory that a process uses. */
export function residentMb(child: ChildProcess): number {
	const pages = Number(readFileSync(`/proc/${child.pid}/statm`, "utf8").split(" ")[1]);
	return (pages * 4_096) / 1e6;
}

/** Resolves when the program has used almost no CPU time for half a second. Fails after two minutes. */
export async function waitUntilIdle(child: ChildProcess): Promise<void> {
	await until(`${child.spawnfile} is idle`, async () => {
		const beforeMs = cpuMs(child);
		await new Promise((resolve) => setTimeout(resolve, 500));
		return cpuMs(child) - beforeMs <= 10;
	});
}

/** Polls the condition every 2 ms until it holds. Fails after two minutes. */
export async function until(what: string, seen: () => boolean | Promise<boolean>): Promise<void> {
	const endMs = performance.now() + longestMs;
	while (!(await seen())) {
		if (performance.now() > endMs) throw new Error(`not seen within ${longestMs} ms: ${what}`);
		await new Promise((resolve) => setTimeout(resolve, 2));
	}
}

/** Calls `run(0)` to `run(count - 1)`, several at the same time. */
export async function inParallel(
	count: number,
	atOnce: number,
	run: (each: number) => Promise<unknown>,
): Promise<void> {
	let next = 0;
	const worker = async () => {
		while (next < count) await run(next++);
	};
	await Promise.all(Array.from({ length: atOnce }, worker));
}

/** Stops a program the way a user would. */
export async function stopProgram(child: ChildProcess): Promise<void> {
	if (child.exitCode !== null || child.signalCode !== null) return;
	const closed = new Promise((resolve) => child.once("close", resolve));
	child.kill("SIGINT");
	await closed;
}
