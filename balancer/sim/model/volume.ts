import type { Files } from "../../../edge/files.ts";
import { type Clock, pause } from "../../../lib/env/index.ts";

/** The files and locks that the containers of disco-edge share. */
export class Volume {
	readonly #texts = new Map<string, string>();
	/** The process that holds each lock. */
	readonly #locks = new Map<string, object>();

	/** Returns the view of one process. `durationMs` returns how long an asynchronous operation takes. */
	mount(process: object, clock: Clock, durationMs: () => number): Files {
		const texts = this.#texts;
		const locks = this.#locks;

		return {
			exists: (path) => texts.has(path),
			readOrEmpty: (path) => texts.get(path) ?? "",
			write: (path, text) => void texts.set(path, text),
			async writeAtomic(path, text) {
				await pause(durationMs(), clock);
				texts.set(path, text);
			},
			rename(from, to) {
				const text = texts.get(from);
				if (text === undefined) throw new Error(`ENOENT: ${from}`);
				texts.delete(from);
				texts.set(to, text);
			},
			remove: (path) => void texts.delete(path),
			makeDir: (path) => void texts.set(path, ""),
			async tryLock(path) {
				await pause(durationMs(), clock);
				if (locks.has(path)) return "taken";
				locks.set(path, process);
				return { release: () => void locks.delete(path) };
			},
		};
	}

	create(path: string): void {
		this.#texts.set(path, "");
	}

	/** Called when a process has ended. */
	releaseLocks(process: object): void {
		for (const [path, holder] of this.#locks) if (holder === process) this.#locks.delete(path);
	}
}
