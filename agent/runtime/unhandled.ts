import { errorCode, errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";

/**
 * Error codes that concern a single connection. The code that used the connection has already failed, and the rest of
 * the agent is not affected.
 */
const connectionCodes: ReadonlySet<string> = new Set([
	"EAI_AGAIN",
	"ECONNABORTED",
	"ECONNREFUSED",
	"ECONNRESET",
	"EHOSTUNREACH",
	"ENETUNREACH",
	"ENOTFOUND",
	"EPIPE",
	"ETIMEDOUT",
]);

/** The exit code for a bug in the program (`EX_SOFTWARE`). */
const exitCode = 70;

/**
 * Returns the handler for uncaught errors. Connection errors are only logged. Any other error may have corrupted the
 * agent's state, so it is logged with its cause and `exit` is called.
 */
export function createUnhandledListener(logger: Logger, exit: (exitCode: number) => void): (error: unknown) => void {
	return (error) => {
		const code = errorCode(error);
		const isConnectionError = code !== undefined && connectionCodes.has(code) && hasSystemCall(error);
		const fields = { error: errorMessage(error), stack: formatStack(error) };

		if (isConnectionError) {
			logger.error("unhandled connection error; the agent keeps running. Please report this", fields);
			return;
		}

		logger.error("unhandled error; the agent is stopping. Please report this", fields);
		exit(exitCode);
	};
}

/** Returns whether an error comes from the operating system. Node sets `syscall` on such errors. */
function hasSystemCall(error: unknown): boolean {
	return error instanceof Error && "syscall" in error;
}

function formatStack(error: unknown): string | undefined {
	if (!(error instanceof Error)) return undefined;
	const stack = error.stack ?? "";
	return error.cause === undefined ? stack : `${stack}\ncaused by ${formatStack(error.cause) ?? String(error.cause)}`;
}

/** Handles uncaught errors of the whole process until the returned function is called. */
export function catchUnhandled(logger: Logger): () => void {
	const listener = createUnhandledListener(logger, (code) => process.exit(code));
	// Node also emits this event for unhandled promise rejections.
	process.on("uncaughtException", listener);
	return () => void process.off("uncaughtException", listener);
}
