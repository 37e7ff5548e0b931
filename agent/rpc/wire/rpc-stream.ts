import type { Timer } from "../../../lib/env/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import type { Infer } from "../../../lib/msgpack/index.ts";
import type { EndSignal } from "../../endpoints/index.ts";
import type { Deadlines, Waiting } from "../../util/deadlines.ts";
import type { Parse } from "../../util/stream/index.ts";
import { message } from "./message.ts";
import { messageParser, replyParser } from "./message-parser.ts";
import { MessageReader, type MessageSource } from "./message-reader.ts";
import { type CalledMethod, errorBody, requestHeader, responseHeader } from "./rpc.ts";

/** Consul's servers put this in front of the error text, once for each of them that forwarded the call. */
const hopPrefix = "rpc error making call: ";

export interface CallOptions {
	readonly timeoutMs: number;
	/** If it is aborted, the call is given up and the server is notified. */
	readonly signal?: EndSignal | undefined;
	/** Marks a blocking query that `RpcClient.endWaits` may end. */
	readonly isWait?: boolean;
}

/** The stream on which calls are made. `YamuxStream` is one. */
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
	 * The parser for the rest of the answer, and the error text from the header (empty for a success). Undefined until the header has
	 * arrived.
	 */
	body: { readonly parse: Parse<unknown>; readonly error: string } | undefined;
}

/** Makes calls on one stream, one after the other. Data is read as it arrives, so that a call needs only one promise. */
export class RpcStream implements Waiting {
	readonly #stream: CallStream;
	readonly #deadlines: Deadlines;
	readonly #reader: MessageReader;
	#seq = 0;
	#call: Call | undefined;
	isUsable = true;

	constructor(stream: CallStream, deadlines: Deadlines) {
		this.#stream = stream;
		this.#deadlines = deadlines;
		this.#reader = new MessageReader(stream);
		stream.onReadable(() => this.#proceed());
	}

	/**
	 * Fails with the server's error: a `DiscoError` with the code that the server sent or that its text implies, otherwise
	 * `RPC_FAILED`. The stream can still be used then, unless the server does not know the method. It also fails with `CALL_TIMEOUT`,
	 * `WAIT_ABORTED`, or the connection's error; then the stream cannot be used any more.
	 */
	call<Argument, Reply>(
		method: CalledMethod<Argument, Reply>,
		argument: Argument,
		{ timeoutMs, signal }: CallOptions,
	): Promise<Reply> {
		const seq = ++this.#seq;
		const question = message((writer) => {
			requestHeader.write(writer, { ServiceMethod: method.name, Seq: seq });
			method.argument.write(writer, argument);
		});
		return new Promise((resolve, reject) => {
			const onAbort = () => this.#giveUp("caller");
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
			this.#stream.write(question).catch((error: unknown) => this.fail(error));
		});
	}

	/** Gives up the call because its time is over. */
	onDue(): void {
		this.#giveUp("time");
	}

	async close(): Promise<void> {
		this.isUsable = false;
		await this.#stream.close();
	}

	/** Reads the part of the answer that has arrived. */
	#proceed(): void {
		const call = this.#call;
		try {
			if (call !== undefined) this.#readReply(call);
			// No call is in progress, and the stream has ended, so no further call is possible.
			else if (this.isUsable && this.#stream.ending !== undefined) void this.close();
		} catch (error) {
			this.fail(error);
		}
	}

	#readReply(call: Call): void {
		if (call.body === undefined) {
			const header = this.#reader.read(call.parseHeader);
			if (header === undefined) return;
			const { Seq, Error: error } = header.value;
			if (Seq !== call.seq) throw new DiscoError("RPC_INVALID", `answer ${Seq} to question ${call.seq}`);
			call.body = { parse: error === "" ? replyParser(call.method.reply) : messageParser(errorBody), error };
		}
		const { parse, error } = call.body;
		const read = this.#reader.read(parse);
		if (read === undefined) return;
		this.#finish(call);
		if (error.startsWith("rpc: can't find")) this.isUsable = false;
		if (error === "") call.resolve(read.value as never);
		else call.reject(errorOf(error, read.value as Infer<typeof errorBody>));
	}

	/** Makes the call in progress fail with this error, and closes the stream. */
	fail(error: unknown): void {
		const call = this.#call;
		if (call !== undefined) this.#finish(call);
		void this.close();
		call?.reject(error);
	}

	#giveUp(by: "time" | "caller"): void {
		const call = this.#call;
		if (call === undefined) return;
		const error =
			by === "caller"
				? new DiscoError("WAIT_ABORTED", "the wait was ended", { retryable: true })
				: new DiscoError("CALL_TIMEOUT", `${call.method.name} was not answered within ${call.timeoutMs} ms`, {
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

/** Maps texts of Consul's servers to our error codes. Disco's servers send the code itself. */
const codesByText: readonly (readonly [text: string, code: string])[] = [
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
const retryableCodes: ReadonlySet<string> = new Set([
	"NO_LEADER",
	"LOG_BUSY",
	"SERVER_OVERLOADED",
	"WAITERS_TOO_MANY",
	"SERVER_CLOSING",
]);

/** Returns the error that a server sent. Disco's servers add their own code and message to Consul's text. */
export function errorOf(text: string, body: { readonly Code: string; readonly Message: string }): DiscoError {
	const told = text.replaceAll(hopPrefix, "");
	const code = body.Code || (codesByText.find(([known]) => told.includes(known))?.[1] ?? "RPC_FAILED");
	return new DiscoError(code, body.Message || told, { retryable: retryableCodes.has(code) });
}
