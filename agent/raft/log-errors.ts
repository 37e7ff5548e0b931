import { DiscoError, errorCode, errorMessage } from "../../lib/errors.ts";
import { entrySizeBytesMax } from "./replicated-log.ts";

export function logClosed(): DiscoError {
	return new DiscoError("LOG_CLOSED", "the server is shutting down; use another server or try again later", {
		retryable: true,
	});
}

export function logNotStarted(): DiscoError {
	return new DiscoError("LOG_CLOSED", "the log has not been started yet; try again in a moment", { retryable: true });
}

export function logBusy(pendingCount: number): DiscoError {
	return new DiscoError("LOG_BUSY", `${pendingCount} writes are waiting for the disk; try again in a moment`, {
		retryable: true,
	});
}

export function noLeader(): DiscoError {
	return new DiscoError(
		"NO_LEADER",
		"this server is not the leader; send the request to the leader, or try again in a moment",
		{
			retryable: true,
		},
	);
}

/**
 * Returns the error for a write whose outcome is unknown. The next leader may still commit it, so the caller has to
 * check.
 */
export function leadershipLost(): DiscoError {
	return new DiscoError(
		"LEADERSHIP_LOST",
		"this server lost leadership before the write was committed; read again to see whether the write was applied",
		{ retryable: true },
	);
}

/**
 * Returns the error for a write that was not executed. Unlike after `LOG_FAILED`, the log accepts writes again once the
 * cause is resolved.
 */
export function logUnavailable(message: string, cause?: unknown): DiscoError {
	return new DiscoError("LOG_UNAVAILABLE", message, { retryable: true, ...(cause === undefined ? {} : { cause }) });
}

/** Like `logUnavailable`, for a write that is rejected because the server's disk is full. */
export function diskFull(dir: string, cause: unknown): DiscoError {
	const message = `no space left on the disk for ${dir}; this server accepts writes again as soon as there is space`;
	return logUnavailable(message, cause);
}

/** Returns the error for a write that has waited too long for disk space. It may still be committed later. */
export function diskSpaceTimeout(dir: string): DiscoError {
	return new DiscoError(
		"LOG_FULL",
		`no space left on the disk for ${dir}; the write may be applied once there is space, so read again to check`,
	);
}

export function transferFailed(): DiscoError {
	return new DiscoError("TRANSFER_FAILED", "the other server did not take over leadership in time; try again", {
		retryable: true,
	});
}

/** Returns whether the state machine failed because a newer version wrote the data. */
export function isNewerData(error: unknown): boolean {
	return errorCode(error) === "DATA_NEWER";
}

export function logFailed(dir: string, cause: unknown): DiscoError {
	if (isNewerData(cause))
		return new DiscoError(
			"DATA_NEWER",
			`${dir}: ${errorMessage(cause)}. Install the newer version again, and start it with the same data directory`,
			{ cause },
		);

	return new DiscoError(
		"LOG_FAILED",
		`failed to write the log in ${dir}: ${errorMessage(cause)}; this server accepts no writes until the problem is fixed and disco is restarted`,
		{ cause },
	);
}

/** Throws `ENTRY_TOO_LARGE` if a command is too large for an entry. */
export function assertEntrySize(command: Uint8Array, sizeBytesMax = entrySizeBytesMax): void {
	if (command.length <= sizeBytesMax) return;
	throw new DiscoError(
		"ENTRY_TOO_LARGE",
		`a command of ${command.length} bytes exceeds the limit of ${sizeBytesMax} bytes; split it`,
	);
}
