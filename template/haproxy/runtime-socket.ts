import { connect } from "node:net";
import { formatDuration } from "../../lib/duration.ts";
import { DiscoError, errorCode, errorMessage } from "../../lib/errors.ts";
import type { SocketAddress } from "../config/index.ts";

/** Maximum length of an answer: enough for `show servers state` with 50,000 servers. */
const answerBytesMax = 16 * 1024 * 1024;
/** Maximum length of a command. HAProxy reads a command line into one buffer (tune.bufsize, 16 KiB by default). */
const commandBytesMax = 15_000;

/** Reasons why HAProxy cannot be reached, with advice. */
const unreachable: Readonly<Record<string, string>> = {
	ENOENT: "the socket does not exist; is HAProxy running?",
	ECONNREFUSED: "connection refused; is HAProxy running?",
	EACCES: "permission denied; run disco-template as a user who can write to the socket",
};

export function socketText(address: SocketAddress): string {
	return "path" in address
		? address.path
		: `${address.host.includes(":") ? `[${address.host}]` : address.host}:${address.port}`;
}

/**
 * Sends one command and returns the answer. Each command has its own connection, because no separator between the answers to several
 * commands is reliable. Errors: `HAPROXY_UNREACHABLE` (retryable), `HAPROXY_TIMEOUT` (retryable), `HAPROXY_ANSWER`; each names the command.
 */
export function ask(address: SocketAddress, command: string, timeoutMs: number): Promise<string> {
	return new Promise((resolve, reject) => {
		const failed = (code: string, reason: string, cause?: unknown) => {
			socket.destroy();
			clearTimeout(timer);
			// Further lines are a payload, which may be a private key.
			const message = `"${command.split("\n")[0]}" failed: ${reason}`;
			reject(new DiscoError(code, message, { cause, retryable: code !== "HAPROXY_ANSWER" }));
		};
		const socket = connect("path" in address ? { path: address.path } : { ...address });
		const timer = setTimeout(
			() => failed("HAPROXY_TIMEOUT", `no answer within ${formatDuration(timeoutMs)}`),
			timeoutMs,
		);
		const chunks: Buffer[] = [];
		let sizeBytes = 0;
		socket.on("connect", () => socket.write(`${command}\n`));
		socket.on("data", (chunk: Buffer) => {
			chunks.push(chunk);
			sizeBytes += chunk.length;
			if (sizeBytes > answerBytesMax) failed("HAPROXY_ANSWER", `the answer is longer than ${answerBytesMax} bytes`);
		});
		socket.on("error", (error) => {
			failed("HAPROXY_UNREACHABLE", unreachable[errorCode(error) ?? ""] ?? errorMessage(error), error);
		});
		socket.on("end", () => {
			// Each complete answer ends with an empty line; this one was cut off.
			const text = Buffer.concat(chunks).toString("utf8");
			if (!text.endsWith("\n")) return failed("HAPROXY_UNREACHABLE", "the connection was closed without an answer");
			clearTimeout(timer);
			socket.destroy();
			resolve(text);
		});
		if (Buffer.byteLength(command) > commandBytesMax) failed("HAPROXY_ANSWER", "the command is too long");
	});
}
