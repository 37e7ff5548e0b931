import { spawn } from "node:child_process";
import { closeSync, constants, openSync } from "node:fs";
import { utilityVariables } from "../secret-variables.ts";

/**
 * Takes an OS lock on a file or directory, and returns the descriptor that holds it, or "taken" if the lock is already
 * held. Returns undefined if the `flock` program is missing or the file system does not support locks.
 *
 * Node cannot lock files itself, but a lock that a child takes on an inherited descriptor outlives the child.
 */
export async function tryFlock(path: string): Promise<number | "taken" | undefined> {
	const descriptor = openSync(path, constants.O_RDONLY);
	const child = spawn("flock", ["-n", "3"], {
		env: utilityVariables(),
		stdio: ["ignore", "ignore", "pipe", descriptor],
	});

	let errorOutput = "";
	child.stderr?.on("data", (chunk: Buffer) => {
		errorOutput += chunk.toString();
	});
	const exitCode = await new Promise<number | null>((resolve) => {
		child.once("error", () => resolve(null));
		child.once("close", resolve);
	});
	if (exitCode === 0) return descriptor;

	closeSync(descriptor);
	// Exit code 1 alone does not prove that the lock is taken, because BusyBox's `flock` also exits with 1 if the file
	// system does not support locks. In that case it prints an error, whereas it prints nothing for a taken lock.
	return exitCode === 1 && errorOutput === "" ? "taken" : undefined;
}
