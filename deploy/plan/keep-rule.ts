/**
 * Decides which services keep their new image after a failure. A service with a writable mount may have converted its
 * data, and the previous image of a database may be unable to read that.
 */
import type { Container, ExitEvent } from "./container.ts";
import type { Update } from "./plan.ts";

/** The exit code after SIGKILL. */
const killedCode = 137;

/** Returns whether a new image starts on existing data. Stopping it early could leave data that no version can read. */
export function mayConvertData({ dataPath, hasNewImage }: Update): boolean {
	return dataPath !== undefined && hasNewImage;
}

/** Returns whether the service goes back only if the user names it, or if it exits by itself before it is ready. */
export function keepsNewImage(update: Update): boolean {
	return mayConvertData(update) && !update.servesVisitors && update.service.failureAction !== "rollback";
}

/** Returns whether the service looks like a database. Unlike most applications, it depends on no other service. */
export function mayBeDatabase({ dataPath, servesVisitors, service }: Update): boolean {
	const hasDependencies = Object.keys(service.definition.depends_on ?? {}).length > 0;
	return dataPath !== undefined && !servesVisitors && !hasDependencies && service.failureAction !== "rollback";
}

/** Returns whether a database starts a new image in this run, or was left starting one by an earlier run. */
export function upgradesDatabase(update: Update): boolean {
	return mayBeDatabase(update) && (update.hasNewImage || update.wasLeftConverting);
}

/** Returns whether Ctrl-C waits until the new version is ready. With start first, a service always goes back. */
export function defersInterruption(update: Update): boolean {
	return keepsNewImage(update) && update.action !== "start-first";
}

/** Returns whether a container has exited, and neither Docker nor the kernel is known to have ended it. */
export function hasExitedByItself({ State, RestartCount }: Container, events: readonly ExitEvent[]): boolean {
	const wasEnded = events.some(({ action, code }) => action !== "die" || code === killedCode);
	if (wasEnded || State.OOMKilled || State.ExitCode === killedCode) return false;

	// A restart erases the cause of the exit from the state. Without an event, that cause is unknown.
	return ["exited", "restarting"].includes(State.Status) || (RestartCount > 0 && events.length > 0);
}
