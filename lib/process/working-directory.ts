import { isMainThread } from "node:worker_threads";
import { errorCode } from "../errors.ts";

// Node remembers the path from its first `cwd` until the next `chdir`, so ask before the directory can be replaced.
ifDirectoryExists(() => process.cwd());

/**
 * Enters the directory that has the working directory's path now. Commands are started by that path, so after the
 * directory was replaced, relative paths would otherwise lead to other files here than in a command.
 */
export function followWorkingDirectory(): void {
	if (!isMainThread) return;

	ifDirectoryExists(() => {
		process.chdir(process.cwd());
		process.cwd();
	});
}

/** Whoever needs a missing directory reports it. A process with only absolute paths works without it. */
function ifDirectoryExists(step: () => void): void {
	try {
		step();
	} catch (error) {
		if (errorCode(error) === undefined) throw error;
	}
}
