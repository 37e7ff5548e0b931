import { isDenial } from "../../protocol/tools/denial-tracker.ts";
import { absentReason, classifyReadError, noResponseReason, type Reason } from "./reasons.ts";

/** A watch whose last read failed. */
export interface FailingWatch {
	readonly Dependency: string;
	/** The time of the first of the consecutive failures, in RFC 3339 format. */
	readonly Since: string;
	readonly Reason: Reason["code"];
	readonly Text: string;
}

/** Tracks whether the watches' reads succeed, and why data is missing. */
export interface WatchHealth {
	/** Records that a read has failed. */
	failed(id: string, error: Error): void;
	/** Records that a read has succeeded, whether or not the data exists. */
	succeeded(id: string): void;
	/** Records that a response contained data. */
	received(id: string): void;
	/** Records that the data does not exist (yet). */
	absent(id: string): void;
	/** Returns the reason why the data of a dependency is missing. */
	reasonFor(id: string): Reason;
	/** Records that a watch was restarted because it hung. */
	recordRestart(): void;
	// Returns how many times a watch has been restarted.
	restarts(): number;
	/**
	 * Returns the failing watches in the order of their first failure. It also forgets the failures of dependencies that
	 * are no longer watched, according to `isWatched`.
	 */
	listFailing(isWatched: (id: string) => boolean): readonly FailingWatch[];
	/** Returns whether a watched dependency has been denied since its last successful read. */
	hasDenial(isWatched: (id: string) => boolean): boolean;
}

export function createWatchHealth(nowMs: () => number): WatchHealth {
	const failures = new Map<
		string,
		{ readonly sinceMs: number; readonly reason: Reason; readonly wasDenied: boolean }
	>();
	/**
	 * The reasons why data is missing. A dependency without an entry either has data or has not received a response yet.
	 */
	const reasons = new Map<string, Reason>();
	let restarts = 0;

	return {
		failed(id, error) {
			const reason = classifyReadError(error);
			const { sinceMs = nowMs(), wasDenied = false } = failures.get(id) ?? {};
			failures.set(id, { sinceMs, reason, wasDenied: wasDenied || isDenial(error) });
			reasons.set(id, reason);
		},
		succeeded: (id) => void failures.delete(id),
		received: (id) => void reasons.delete(id),
		absent: (id) => void reasons.set(id, absentReason),
		reasonFor: (id) => reasons.get(id) ?? noResponseReason,
		recordRestart() {
			restarts++;
		},
		restarts: () => restarts,
		hasDenial: (isWatched) => [...failures].some(([id, { wasDenied }]) => wasDenied && isWatched(id)),
		listFailing(isWatched) {
			for (const id of [...failures.keys()]) if (!isWatched(id)) failures.delete(id);
			return [...failures].map(([Dependency, { sinceMs, reason }]) => ({
				Dependency,
				Since: new Date(sinceMs).toISOString(),
				Reason: reason.code,
				Text: reason.text,
			}));
		},
	};
}
