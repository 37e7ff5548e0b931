import { existsSync } from "node:fs";
import { basename } from "node:path";
import { Worker, type WorkerOptions } from "node:worker_threads";

/**
 * Returns the URL of a worker thread's built script, or undefined if it does not exist. The script is next to the
 * running program, or in dist/ when running from source.
 */
export function findThreadScript(fileName: string): URL | undefined {
	const program = new URL(import.meta.url.endsWith(".ts") ? `../../dist/${fileName}` : fileName, import.meta.url);
	return existsSync(program) ? program : undefined;
}

/** Starts a worker thread and resolves with its first message. Rejects if the thread exits without sending one. */
export function runOneShotThread<Result>(program: URL, options: WorkerOptions): Promise<Result> {
	return new Promise((resolve, reject) => {
		const worker = new Worker(program, options);
		worker.on("message", resolve);
		worker.on("error", reject);
		worker.on("exit", () => reject(new Error(`worker thread ${basename(program.pathname)} exited without a result`)));
	});
}
