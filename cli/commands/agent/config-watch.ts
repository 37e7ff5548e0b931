import { type BigIntStats, readdirSync, statSync } from "node:fs";
import { join } from "node:path";

/**
 * How often the files are checked for changes. Polling needs only a few system calls and misses no change. The kernel's
 * notifications are less reliable: they are lost if a file changes while the watch is being set up, and network file
 * systems never send them.
 */
const pollMs = 500;

/**
 * Watches the configuration files. Create it before reading them, so that a change between reading them and calling
 * `start` is noticed.
 */
export interface ConfigWatch {
	/**
	 * Starts polling, which implements `auto_reload_config`. Calls `onChange` after files (or files in the directories)
	 * have been written, added or removed, once they have stayed the same for one more poll.
	 */
	start(onChange: () => void): void;
	stop(): void;
	/** Returns the total size of the files. */
	bytes(): number;
}

export function watchConfig(paths: readonly string[]): ConfigWatch {
	let lastReported = fingerprint(paths);
	let previous = lastReported;
	let timer: NodeJS.Timeout | undefined;

	return {
		start(onChange) {
			timer = setInterval(() => {
				const current = fingerprint(paths);
				// Files are often written in several steps, so report a change only when two polls in a row agree.
				if (current !== lastReported && current === previous) {
					lastReported = current;
					onChange();
				}
				previous = current;
			}, pollMs);
			timer.unref();
		},
		stop: () => clearInterval(timer),
		bytes: () => paths.flatMap(listFiles).reduce((sum, file) => sum + Number(tryStat(file)?.size ?? 0), 0),
	};
}

/**
 * Returns a string that changes whenever one of the files does. It lists their names, sizes, modification times and
 * inodes. A file that cannot be read counts as missing.
 */
function fingerprint(paths: readonly string[]): string {
	return paths.flatMap((path) => listFiles(path).map((file) => `${file} ${describeFile(file)}`)).join("\n");
}

/** Returns the files in a directory, or the path itself if it is not a readable directory. */
function listFiles(path: string): readonly string[] {
	try {
		return readdirSync(path)
			.sort()
			.map((name) => join(path, name));
	} catch {
		return [path];
	}
}

function describeFile(file: string): string {
	const found = tryStat(file);
	return found === undefined ? "gone" : `${found.mtimeNs} ${found.size} ${found.ino}`;
}

function tryStat(file: string): BigIntStats | undefined {
	try {
		return statSync(file, { bigint: true });
	} catch {
		return undefined;
	}
}
