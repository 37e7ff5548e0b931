import { connect, type Socket } from "node:net";
import { formatDuration } from "../duration.ts";
import type { Clock } from "../env/index.ts";
import type { ErrorCode } from "../errors.ts";
import { commandBytesMax, commandError, describeSocketError } from "./client.ts";
import { replyBytesMax, type SocketAddress } from "./transport.ts";

/** HAProxy prints this after each reply in its interactive mode. */
const prompt = "> ";

/**
 * Sends commands to the Runtime API over one connection, so that all of them reach the same process. With a connection
 * for each, a reload could give one process the command that adds a server, and the next one the command that removes
 * its predecessor.
 *
 * The first command opens the connection. Commands must not overlap. Errors: those of `HaproxyClient`.
 */
export class PromptConnection {
	readonly #address: SocketAddress;
	readonly #clock: Clock;
	readonly #timeoutMs: number;
	#socket: Socket | undefined;
	/** Receives the data of the current command, or the reason why no more can arrive. */
	#listener: { onData(text: string): void; onLost(reason: string, cause?: unknown): void } | undefined;

	constructor(address: SocketAddress, clock: Clock, timeoutMs: number) {
		this.#address = address;
		this.#clock = clock;
		this.#timeoutMs = timeoutMs;
	}

	async ask(command: string): Promise<string> {
		if (Buffer.byteLength(command) > commandBytesMax)
			throw commandError(command, "HAPROXY_ANSWER", "the command is too long");

		const isFirst = this.#socket === undefined;
		this.#socket ??= this.#open();
		return this.#exchange(this.#socket, command, { isFirst });
	}

	/** Closes the connection. The next command opens a new one. */
	close(): void {
		this.#socket?.destroy();
		this.#socket = undefined;
	}

	#open(): Socket {
		const socket = connect({ ...this.#address, noDelay: true }).setEncoding("utf8");
		const listener = () => (this.#socket === socket ? this.#listener : undefined);

		socket.on("data", (text: string) => listener()?.onData(text));
		socket.on("error", (error) => listener()?.onLost(describeSocketError(error), error));
		socket.on("close", () => listener()?.onLost("the connection was closed without a reply"));
		return socket;
	}

	/** Sends a command, and returns its reply without the prompt. `isFirst` also turns on the interactive mode. */
	#exchange(socket: Socket, command: string, { isFirst }: { readonly isFirst: boolean }): Promise<string> {
		return new Promise((resolve, reject) => {
			let reply = "";
			// The reply's last characters are kept apart, so that a long reply is not copied for each piece.
			let ending = "\n";

			const finish = () => {
				timer.cancel();
				this.#listener = undefined;
			};
			// The connection stays closed until `close`, because a new one might reach another process.
			const fail = (code: ErrorCode, reason: string, cause?: unknown) => {
				finish();
				socket.destroy();
				reject(commandError(command, code, reason, cause));
			};
			const timer = this.#clock.after(this.#timeoutMs, () =>
				fail("HAPROXY_TIMEOUT", `no reply within ${formatDuration(this.#timeoutMs)}`),
			);
			if (socket.destroyed) return fail("HAPROXY_UNREACHABLE", "the connection was closed");

			this.#listener = {
				onData(text) {
					reply += text;
					ending = (ending + text).slice(-prompt.length - 1);
					if (reply.length > replyBytesMax)
						return fail("HAPROXY_ANSWER", `the reply is longer than ${replyBytesMax} bytes`);
					if (ending !== `\n${prompt}`) return;

					// The command `prompt` has its own reply, which is only the prompt.
					const start = isFirst ? reply.indexOf(prompt) + prompt.length : 0;
					if (start === reply.length) return;

					finish();
					resolve(reply.slice(start, -prompt.length));
				},
				onLost: (reason, cause) => fail("HAPROXY_UNREACHABLE", reason, cause),
			};
			// The first command does not wait for the interactive mode, which saves a round trip.
			socket.write(`${isFirst ? "prompt\n" : ""}${command}\n`);
		});
	}
}
