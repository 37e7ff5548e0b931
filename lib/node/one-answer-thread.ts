import { existsSync } from "node:fs";
import { basename } from "node:path";
import { Worker, type WorkerOptions } from "node:worker_threads";

/** Returns the built program of a thread, which is next to the running one, or undefined. When the sources run, it is in dist/. */
export function threadProgram(fileName: string): URL | undefined {
	const program = new URL(import.meta.url.endsWith(".ts") ? `../../dist/${fileName}` : fileName, import.meta.url);
	return existsSync(program) ? program : undefined;
}

/** Starts a thread and resolves with its first message. Fails if it ends without one. */
export function answerOfThread<Response>(program: URL, options: WorkerOptions): Promise<Response> {
	return new Promise((resolve, reject) => {
		const worker = new Worker(program, options);
		worker.on("message", resolve);
		worker.on("error", reject);
		worker.on("exit", () => reject(new Error(`the thread ${basename(program.pathname)} has ended without a result`)));
	});
}
