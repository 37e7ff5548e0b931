import { devNull } from "node:os";
import { execa } from "execa";
import { exchange } from "./agents.ts";

/** Reads a large response and returns the worst latency of another request during that time. */
export async function worstLatencyDuringRead(
	host: string,
	path: string,
): Promise<{ readonly slowestMs: number; readonly elapsedMs: number; readonly sizeBytes: number }> {
	const { result: sizeBytes, ...times } = await worstLatencyDuring(host, () => downloadSize(host, path));
	return { ...times, sizeBytes };
}

/** Starts a task, and returns its result and the worst latency of a small request while it ran. */
export async function worstLatencyDuring<Result>(
	host: string,
	start: () => Promise<Result>,
): Promise<{ readonly slowestMs: number; readonly elapsedMs: number; readonly result: Result }> {
	const startMs = performance.now();
	let isOver = false;

	// Spawning a process blocks this one, so do it before the first probe.
	const task = start().finally(() => {
		isOver = true;
	});

	let slowestMs = 0;
	const probing = (async () => {
		while (!isOver) {
			const askedMs = performance.now();
			await exchange(host, "GET", "/v1/status/leader", undefined, { timeoutMs: 60_000 });
			slowestMs = Math.max(slowestMs, performance.now() - askedMs);
			await new Promise((resolve) => setTimeout(resolve, 2));
		}
	})();

	const result = await task;
	const elapsedMs = performance.now() - startMs;
	await probing;

	return { slowestMs, elapsedMs, result };
}

/**
 * Reads and discards a response in a separate process, because reading many megabytes would delay the probes in this
 * one.
 */
async function downloadSize(host: string, path: string): Promise<number> {
	const { stdout } = await execa("curl", [
		"-sf",
		"-o",
		devNull,
		"-w",
		"%{size_download}",
		`http://${host}:8500${path}`,
	]);
	return Number(stdout);
}
