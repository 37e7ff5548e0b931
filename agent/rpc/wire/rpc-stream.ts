import type { Timer } from "../../../lib/env/index.ts";
import { DiscoError, type ErrorCode } from "../../../lib/errors.ts";
import type { Infer } from "../../../lib/msgpack/index.ts";
import type { EndSignal } from "../../endpoints/index.ts";
import type { Deadlines, DeadlineWaiter } from "../../util/deadlines.ts";
import type { Parse } from "../../util/stream/index.ts";
import { encodeMessage } from "./message.ts";
import { messageParser, replyParser } from "./message-parser.ts";
import { MessageReader, type MessageSource } from "./message-reader.ts";
import { type CalledMethod, errorBody, requestHeader, responseHeader } from "./rpc.ts";
import { unknownMethodPrefix } from "./unknown-method.ts";

/** Each Consul server that forwards a call adds this prefix to the error text. */
const hopPrefix = "rpc error making call: ";

export interface CallOptions {
	readonly timeoutMs: number;
	/** Aborting this signal cancels the call and notifies the server. */
	readonly signal?: EndSignal | undefined;
	/** Marks a blocking query, which `RpcClient.abortBlockingQueries` may interrupt. */
	readonly isBlockingQuery?: boolean;
}

/** A stream on which calls are made, such as `YamuxStream`. */
export interface CallStream extends MessageSource {
	write(bytes: Uint8Array): Promise<void>;
	close(): Promise<void>;
}

interface Call {
	readonly seq: number;
	readonly method: CalledMethod<unknown, unknown>;
	readonly timeoutMs: number;
	readonly resolve: (reply: never) => void;
	readonly reject: (error: unknown) => void;
	readonly timer: Timer;
	readonly signal: EndSignal | undefined;
	readonly onAbort: () => void;
	readonly parseHeader: Parse<Infer<typeof responseHeader>>;
	/**
	 * The parser for the rest of the reply, and the error text from the header (empty on success). Undefined until the
	 * header has arrived.
	 */
	body: { readonly parse: Parse<unknown>; readonly error: string } | undefined;
}

/**
 * Makes RPC calls on one stream, one after the other. The reply is parsed in the stream's callback as it arrives, so
 * that each call creates only one promise.
 */
export class RpcStream implements DeadlineWaiter {
	readonly #stream: CallStream;
	readonly #deadlines: Deadlines;
	readonly #reader: MessageReader;
	#seq = 0;
	#call: Call | undefined;
	/** False once the stream can no longer carry calls. */
	isUsable = true;

	constructor(stream: CallStream, deadlines: Deadlines) {
		this.#stream = stream;
		this.#deadlines = deadlines;
		this.#reader = new MessageReader(stream);
		stream.onReadable(() => this.#onReadable());
	}

	/**
	 * Fails with the server's error: a `DiscoError` with the code that the server sent or that its text implies,
	 * otherwise `RPC_FAILED`. The stream remains usable after such an error, unless the method is unknown to the server.
	 *
	 * Also fails with `CALL_TIMEOUT`, `WAIT_ABORTED` or the connection's error, after which the stream is no longer
	 * usable.
	 */
	call<Argument, Reply>(
		method: CalledMethod<Argument, Reply>,
		argument: Argument,
		{ timeoutMs, signal }: CallOptions,
	): Promise<Reply> {
		const seq = ++this.#seq;
		const request = encodeMessage((writer) => {
			requestHeader.write(writer, { ServiceMethod: method.name, Seq: seq });
			method.argument.write(writer, argument);
		});

		return new Promise((resolve, reject) => {
			const onAbort = () => this.#abandon("caller");
			this.#call = {
				seq,
				method,
				timeoutMs,
				resolve,
				reject,
				timer: this.#deadlines.add(this, timeoutMs),
				signal,
				onAbort,
				parseHeader: messageParser(responseHeader),
				body: undefined,
			};

			if (signal?.aborted === true) {
				onAbort();
				return;
			}

			signal?.addEventListener("abort", onAbort, { once: true });
			this.#stream.write(request).catch((error: unknown) => this.fail(error));
		});
	}

	/** Called by `Deadlines` when the call has timed out. */
	onDue(): void {
		this.#abandon("timeout");
	}

	async close(): Promise<void> {
		this.isUsable = false;
		await this.#stream.close();
	}

	/** Reads as much of the reply as has arrived. */
	#onReadable(): void {
		const call = this.#call;
		try {
			if (call !== undefined) {
				this.#readReply(call);
			} else if (this.isUsable && this.#stream.endReason !== undefined) {
				// The stream has ended while no call was in progress, so it cannot be used again.
				void this.close();
			}
		} catch (error) {
			this.fail(error);
		}
	}

	#readReply(call: Call): void {
		if (call.body === undefined) {
			const header = this.#reader.read(call.parseHeader);
			if (header === undefined) return;

			const { Seq, Error: error } = header.value;
			if (Seq !== call.seq)
				throw new DiscoError("RPC_INVALID", `received reply ${Seq}, but expected the reply to request ${call.seq}`);
			call.body = { parse: error === "" ? replyParser(call.method.reply) : messageParser(errorBody), error };
		}

		const { parse, error } = call.body;
		const body = this.#reader.read(parse);
		if (body === undefined) return;

		this.#finish(call);
		// A server closes the stream after a call to an unknown method.
		if (error.startsWith(unknownMethodPrefix)) this.isUsable = false;
		if (error === "") call.resolve(body.value as never);
		else call.reject(decodeRpcError(error, body.value as Infer<typeof errorBody>));
	}

	/** Fails the call in progress with this error, and closes the stream. */
	fail(error: unknown): void {
		const call = this.#call;
		if (call !== undefined) this.#finish(call);
		void this.close();
		call?.reject(error);
	}

	/** Fails the call in progress, because it has timed out or the caller has aborted it. */
	#abandon(cause: "timeout" | "caller"): void {
		const call = this.#call;
		if (call === undefined) return;

		const error =
			cause === "caller"
				? new DiscoError("WAIT_ABORTED", "the wait was aborted", { retryable: true })
				: new DiscoError("CALL_TIMEOUT", `${call.method.name} received no reply within ${call.timeoutMs} ms`, {
						retryable: true,
					});
		this.fail(error);
	}

	#finish(call: Call): void {
		this.#call = undefined;
		call.timer.cancel();
		call.signal?.removeEventListener("abort", call.onAbort);
	}
}

/** Maps the error texts of Consul's servers to our error codes. Disco's servers send the code itself. */
const codesByText: readonly (readonly [text: string, code: ErrorCode])[] = [
	["No cluster leader", "NO_LEADER"],
	["Not ready to serve consistent reads", "NO_LEADER"],
	["Raft leader not found in server lookup mapping", "NO_LEADER"],
	["leadership lost while committing log", "LEADERSHIP_LOST"],
	["No path to datacenter", "DATACENTER_UNKNOWN"],
	["Permission denied", "PERMISSION_DENIED"],
	["ACL not found", "ACL_NOT_FOUND"],
	["ACL support disabled", "ACL_OFF"],
	["ACL bootstrap no longer allowed", "ACL_BOOTSTRAP_DONE"],
	["Query not found", "QUERY_NOT_FOUND"],
	["RPC rate limit exceeded", "SERVER_OVERLOADED"],
];

const retryableCodes: ReadonlySet<string> = new Set<ErrorCode>([
	"NO_LEADER",
	"LOG_BUSY",
	"SERVER_OVERLOADED",
	"WAITERS_TOO_MANY",
]);

/**
 * Builds the error for an error reply. `text` is Consul's error text from the header. Disco's servers also send their
 * own code and message in `body`, which take precedence.
 */
export function decodeRpcError(text: string, body: { readonly Code: string; readonly Message: string }): DiscoError {
	const originalText = text.replaceAll(hopPrefix, "");
	// The server may run a newer release, whose codes are passed on as they are.
	const code =
		(body.Code as ErrorCode | "") || (codesByText.find(([known]) => originalText.includes(known))?.[1] ?? "RPC_FAILED");
	return new DiscoError(code, body.Message || originalText, { retryable: retryableCodes.has(code) });
}
