import { inSlices } from "../../../lib/async/in-slices.ts";
import type { Steps } from "../../../lib/async/steps.ts";
import type { Address } from "../../../lib/env/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { nodeClock, withSource } from "../../../lib/node/index.ts";
import { CallEnd, consulErrorText } from "../../endpoints/index.ts";
import type { FairQueue, QueuedRequest } from "../../util/fair-queue/index.ts";
import type { Parse } from "../../util/stream/index.ts";
import { encodeMessage } from "./message.ts";
import { argumentParser, messageParser, type ParsedArgument } from "./message-parser.ts";
import { MessageReader, type MessageSource } from "./message-reader.ts";
import { OpenWrites } from "./open-writes.ts";
import {
	type EncodedReply,
	errorBody,
	ignoredArgument,
	requestHeader,
	responseHeader,
	type ServedCall,
	type ServedMethod,
} from "./rpc.ts";
import { unknownMethodPrefix } from "./unknown-method.ts";
import { isVitalCall } from "./vital-calls.ts";

/** The stream on which calls arrive and replies are sent. */
export interface ServedStream extends MessageSource {
	write(bytes: Uint8Array): Promise<void>;
	close(): Promise<void>;
	/** The address of the calling agent. */
	readonly remote?: Address;
	/** Calls the listener once, when the peer has stopped sending or the connection has broken. */
	onPeerEnd?(listener: () => void): void;
}

export interface ServeOptions {
	/** Tracks the writes in progress. */
	readonly writes?: OpenWrites;
	/** Queues calls while the server is busy. Without it, they run immediately. */
	readonly queue?: FairQueue | undefined;
}

/**
 * The queue limits the memory of waiting calls, and counts every call as this size. A fixed estimate suffices, because
 * only calls that carry KV values are large.
 */
const assumedCallBytes = 16 * 1024;

interface Header {
	readonly ServiceMethod: string;
	readonly Seq: number;
}

/** The implementation of the called method; undefined if no such method exists. */
type Handler = ((call: ServedCall) => Promise<EncodedReply>) | undefined;

interface IncomingCall {
	readonly header: Header;
	readonly method: ServedMethod | undefined;
	readonly parse: Parse<ParsedArgument<unknown>>;
}

/**
 * Handles calls one after the other, and resolves when the peer has closed the stream. A call to an unknown method
 * closes the stream, as in Consul; after any other error, the stream remains usable. Never throws: malformed input
 * closes the stream.
 */
export function serveRpcStream(
	stream: ServedStream,
	methods: ReadonlyMap<string, ServedMethod>,
	options: ServeOptions = {},
): Promise<void> {
	return new Promise((resolve) => {
		const server = new StreamServer(stream, { methods, writes: new OpenWrites(), ...options }, resolve);
		stream.onReadable(() => server.readNextCall());
		server.readNextCall();
	});
}

/**
 * Serves the calls on one stream: it reads a call, waits in the queue if the server is busy, runs the handler and
 * writes the reply. A stream has only one call at a time, so this object also serves as that call's entry in the queue.
 */
class StreamServer implements QueuedRequest {
	readonly #stream: ServedStream;
	readonly #methods: ReadonlyMap<string, ServedMethod>;
	readonly #writes: OpenWrites;
	readonly #onEnd: () => void;
	readonly #reader: MessageReader;
	readonly #call: ServedCall = { signal: new CallEnd() };
	#parseHeader = messageParser(requestHeader);
	/** The header of a call whose argument has not arrived yet, and the parser for the argument. */
	#incoming: IncomingCall | undefined;
	readonly #queue: FairQueue | undefined;
	/** The call that is waiting in the queue. */
	#waiting: { readonly header: Header; readonly handler: Handler } | undefined;

	// The queue uses these four properties; see `QueuedRequest`.
	readonly client: string;
	readonly sizeBytes = assumedCallBytes;
	isVital = false;
	lastRunAtMs = Number.NEGATIVE_INFINITY;

	/** True while a call is being handled, and after the stream has ended. Nothing is read during that time. */
	#isBusy = false;

	constructor(
		stream: ServedStream,
		{
			methods,
			writes,
			queue,
		}: ServeOptions & { readonly methods: ReadonlyMap<string, ServedMethod>; readonly writes: OpenWrites },
		onEnd: () => void,
	) {
		this.#stream = stream;
		this.#methods = methods;
		this.#writes = writes;
		this.#queue = queue;
		this.client = stream.remote?.host ?? "";
		this.#onEnd = onEnd;
		this.#reader = new MessageReader(stream);
		stream.onPeerEnd?.(() => this.#call.signal.abort());
	}

	/** Reads the data that has arrived, and handles the call as soon as it is complete. */
	readNextCall(): void {
		if (this.#isBusy) return;
		try {
			this.#incoming ??= this.#readHeader();
			if (this.#incoming === undefined) return;

			const incoming = this.#incoming;
			const parsed = this.#reader.read(incoming.parse)?.value;
			if (parsed === undefined) return;

			this.#incoming = undefined;
			this.#isBusy = true;
			if ("steps" in parsed) void this.#decodeAndAdmit(incoming, parsed.steps);
			else this.#admit(incoming, parsed);
		} catch {
			// No error is sent; the peer only sees the stream close.
			this.#end();
		}
	}

	/** Decodes a large argument in time slices, and then admits the call. */
	async #decodeAndAdmit(incoming: IncomingCall, steps: Steps<unknown>): Promise<void> {
		try {
			this.#admit(incoming, { argument: await inSlices(steps, nodeClock) });
		} catch {
			// A malformed argument closes the stream, as in `readNextCall`.
			this.#end();
		}
	}

	/** Runs a complete call immediately, or queues it if the server is busy. */
	#admit(
		{ header, method }: IncomingCall,
		parsed: Exclude<ParsedArgument<unknown>, { readonly steps: unknown }>,
	): void {
		const handler: Handler =
			method &&
			((call) => ("refusal" in parsed ? Promise.reject(parsed.refusal) : method.handle(parsed.argument, call)));
		this.#waiting = { header, handler };

		// `#respond` ends the write when its reply has been sent.
		if (this.#isWrite(header)) this.#writes.begin();
		if (this.#queue === undefined || this.#queue.canRunNow()) this.run();
		else {
			this.isVital = isVitalCall(header.ServiceMethod, "argument" in parsed ? parsed.argument : undefined);
			this.#queue.enqueue(this);
		}
	}

	/** Runs the waiting call. The queue calls this when it is the call's turn. */
	run(): void {
		const call = this.#waiting;
		this.#waiting = undefined;
		if (call !== undefined) void this.#respond(call.header, call.handler);
	}

	/** Rejects the waiting call, because the server is overloaded. */
	reject(): void {
		const call = this.#waiting;
		this.#waiting = undefined;
		if (call !== undefined) void this.#respond(call.header, rejectOverloaded);
	}

	#readHeader(): IncomingCall | undefined {
		const parsed = this.#reader.read(this.#parseHeader);
		if (parsed === undefined) return undefined;
		this.#parseHeader = messageParser(requestHeader);
		const header = parsed.value;
		const method = this.#methods.get(header.ServiceMethod);
		return { header, method, parse: argumentParser(method?.argument ?? ignoredArgument) };
	}

	async #respond(header: Header, handler: Handler): Promise<void> {
		try {
			const parts =
				handler === undefined
					? [encodeError(header, unknownMethodText(header.ServiceMethod, this.#methods))]
					: await encodeOutcome(header, this.#invoke(handler));
			for (const part of parts) await this.#stream.write(part);
		} catch {
			return this.#end();
		} finally {
			if (this.#isWrite(header)) this.#writes.end();
		}

		// An unknown method closes the stream, as in Consul.
		if (handler === undefined) return this.#end();
		this.#isBusy = false;
		this.readNextCall();
	}

	#isWrite({ ServiceMethod }: Header): boolean {
		return this.#methods.get(ServiceMethod)?.isRead !== true;
	}

	/** Runs the handler with the caller's address recorded as the request's source. */
	#invoke(handler: NonNullable<Handler>): ReturnType<NonNullable<Handler>> {
		return withSource(
			() => this.#stream.remote?.host ?? "",
			() => handler(this.#call),
		);
	}

	#end(): void {
		this.#isBusy = true;
		void this.#stream.close().then(this.#onEnd, this.#onEnd);
	}
}

const rejectOverloaded: Handler = () =>
	Promise.reject(
		new DiscoError("SERVER_OVERLOADED", "the server is receiving more requests than it can handle; try again later", {
			retryable: true,
		}),
	);

/** Waits for the handler, and returns the encoded parts of its reply or error. */
async function encodeOutcome(header: Header, running: Promise<EncodedReply>): Promise<readonly Uint8Array[]> {
	let reply: EncodedReply;
	try {
		reply = await running;
	} catch (error) {
		return [encodeError(header, consulErrorText(error), error)];
	}

	const first = encodeMessage((writer) => {
		responseHeader.write(writer, { ServiceMethod: header.ServiceMethod, Seq: header.Seq, Error: "" });
		if (typeof reply === "function") reply(writer);
	});
	return typeof reply === "function" ? [first] : [first, ...reply];
}

function encodeError(header: Header, text: string, error?: unknown): Uint8Array {
	const isKnown = error instanceof DiscoError;
	// Send the message only if it differs from the text in the header.
	const Message = isKnown && error.message !== text ? error.message : "";
	return encodeMessage((writer) => {
		responseHeader.write(writer, { ...header, Error: text === "" ? "unknown error" : text });
		errorBody.write(writer, { Code: isKnown ? error.code : "", Message });
	});
}

/** Returns Consul's error text for an unknown method, because callers match on it. */
function unknownMethodText(name: string, methods: ReadonlyMap<string, ServedMethod>): string {
	const service = `${name.split(".")[0]}.`;
	const isKnown = [...methods.keys()].some((each) => each.startsWith(service));
	return `${unknownMethodPrefix} ${isKnown ? "method" : "service"} ${name}`;
}
