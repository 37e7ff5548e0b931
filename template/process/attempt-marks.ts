import type { Clock } from "../../lib/env/index.ts";
import { resolveDestination } from "../../lib/node/destination.ts";
import { PendingMark } from "../../lib/node/pending-mark.ts";
import type { RuntimeConfig } from "../config/index.ts";
import type { AttemptMark, ExecMark } from "../runner/index.ts";

/**
 * How long the recorded attempts of a command that runs at each start count against its limit. They must expire,
 * because such a command often starts a server. The period is still long enough to break a loop in which the command
 * restarts disco-template.
 */
const attemptsExpiryMs = 600_000;

/**
 * Counts a command's attempts in a marker file. Changing its `settings` resets the count. With a `clock`, the count
 * expires.
 */
export function attemptMark(mark: PendingMark, settings: readonly unknown[], clock: Clock | undefined): AttemptMark {
	const isRecent = () => clock === undefined || clock.nowMs() - (mark.writtenAtMs() ?? 0) < attemptsExpiryMs;

	return {
		recordFor(texts) {
			const record = mark.recordFor([JSON.stringify(settings), ...texts]);
			return { path: mark.path, read: () => (isRecent() ? record.read() : 0), write: record.write };
		},
	};
}

/**
 * Returns the marker file that records the attempts of the `-exec` command across restarts. It is `.NAME.exec.pending`,
 * next to the first destination that is a regular file. Returns undefined if there is no such destination, or if
 * `-exec` is not a command that can be retried.
 */
export function createExecMark(
	{ exec, templates, groups, once, dry, compat }: RuntimeConfig,
	clock: Clock,
	warn: (message: string) => void,
): ExecMark | undefined {
	const isCommand = exec?.mode === "command" || exec?.mode === "reload-word";
	if (!isCommand || once || dry || compat) return undefined;

	const file = [...templates, ...groups.flatMap((group) => group.templates)].find(
		({ destination, forEach }) => forEach === undefined && isPlainFile(destination),
	);
	if (file === undefined) return undefined;

	const mark = new PendingMark(`${file.destination}.exec`, warn);
	return { ...attemptMark(mark, [exec.command, exec.timeoutMs], clock), clear: () => mark.clear() };
}

export function isPlainFile(destination: string): boolean {
	try {
		return destination !== "" && !resolveDestination(destination).isStream;
	} catch {
		// Ignore the error here, because the first write will report why the destination cannot be used.
		return false;
	}
}
