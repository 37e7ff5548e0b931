import { formatDuration } from "../duration.ts";
import type { Clock } from "../env/index.ts";
import { DiscoError, type ErrorCode, errorCode, errorMessage } from "../errors.ts";
import { nodeClock } from "../node/index.ts";
import { nodeTransport, type SocketAddress, type Transport } from "./transport.ts";

/** Maximum length of a command. HAProxy reads a command line into one buffer (tune.bufsize, 16 KiB by default). */
export const commandBytesMax = 15_000;

/** Explanations and advice for socket errors, by error code. */
const unreachableReasons: Readonly<Record<string, string>> = {
	ENOENT: "the socket does not exist; is HAProxy running?",
	ECONNREFUSED: "connection refused; is HAProxy running?",
	EACCES: "permission denied; run disco-template as a user who can write to the socket",
};

export function describeSocketError(error: unknown): string {
	return unreachableReasons[errorCode(error) ?? ""] ?? errorMessage(error);
}

/**
 * Sends commands to HAProxy's Runtime API and to its master process. A call returns a complete reply or throws, so that
 * a missing reply never looks like success or an empty list. After an error, the command may or may not have taken
 * effect.
 *
 * Each command uses its own connection; `PromptConnection` is for commands that must reach the same process.
 * Errors: `HAPROXY_UNREACHABLE` (retryable), `HAPROXY_TIMEOUT` (retryable) and `HAPROXY_ANSWER`. Each message quotes
 * the command.
 */
export class HaproxyClient {
	readonly clock: Clock;
	readonly #transport: Transport;

	constructor(clock: Clock, transport: Transport) {
		this.clock = clock;
		this.#transport = transport;
	}

	/** Sends a command to a worker's Runtime API, and returns the reply. */
	ask(address: SocketAddress, command: string, timeoutMs: number): Promise<string> {
		return this.#exchange(address, command, `${command}\n`, timeoutMs);
	}

	/**
	 * Sends a command to the master. Unlike a worker, the master keeps the connection open after its reply unless it
	 * receives `quit`.
	 */
	askMaster(path: string, command: string, timeoutMs: number): Promise<string> {
		return this.#exchange({ path }, command, `${command}; quit\n`, timeoutMs);
	}

	#exchange(address: SocketAddress, command: string, request: string, timeoutMs: number): Promise<string> {
		if (Buffer.byteLength(command) > commandBytesMax)
			return Promise.reject(commandError(command, "HAPROXY_ANSWER", "the command is too long"));

		return new Promise((resolve, reject) => {
			const cleanUp = () => {
				timer.cancel();
				close();
			};
			const fail = (code: ErrorCode, reason: string, cause?: unknown) => {
				cleanUp();
				reject(commandError(command, code, reason, cause));
			};

			const close = this.#transport(address, request, {
				onEnd(reply) {
					if (!isComplete(command, reply))
						return fail("HAPROXY_UNREACHABLE", "the connection was closed without a reply");
					cleanUp();
					resolve(reply);
				},
				onError(error) {
					if (error instanceof DiscoError) fail(error.code, error.message);
					else fail("HAPROXY_UNREACHABLE", describeSocketError(error), error);
				},
			});
			const timer = this.clock.after(timeoutMs, () =>
				fail("HAPROXY_TIMEOUT", `no reply within ${formatDuration(timeoutMs)}`),
			);
		});
	}
}

export const nodeHaproxyClient = new HaproxyClient(nodeClock, nodeTransport);

/** Returns whether the client threw this error because no reply arrived, in which case a retry can succeed. */
export function isNoReplyError(error: unknown): boolean {
	return error instanceof DiscoError && error.retryable && error.code.startsWith("HAPROXY_");
}

/** Returns whether the client threw this error because nothing is listening on the socket. */
export function isNotListening(error: unknown): boolean {
	return error instanceof DiscoError && ["ENOENT", "ECONNREFUSED"].includes(errorCode(error.cause) ?? "");
}

/**
 * Returns whether a reply is complete. A reply normally ends with an empty line. For `show` commands that line is
 * required, because a list that was cut off after a row would otherwise look complete. HAProxy 2.6 omits it after some
 * commands that make changes, such as `del server`, so a single newline is enough for all other commands.
 */
function isComplete(command: string, reply: string): boolean {
	const isList = /^(?:@\S+ )?show /.test(command);
	return isList ? reply === "\n" || reply.endsWith("\n\n") : reply.endsWith("\n");
}

export function commandError(command: string, code: ErrorCode, reason: string, cause?: unknown): DiscoError {
	// Quote only the first line. Any additional lines are a payload, which may be a private key.
	const message = `"${command.split("\n")[0]}" failed: ${reason}`;
	return new DiscoError(code, message, { cause, retryable: code !== "HAPROXY_ANSWER" });
}
