import { inSlices } from "../../../lib/async/in-slices.ts";
import type { Steps } from "../../../lib/async/steps.ts";
import type { Address } from "../../../lib/env/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { nodeClock, withSource } from "../../../lib/node/index.ts";
import { CallEnd, referenceText } from "../../endpoints/index.ts";
import type { FairQueue, QueuedRequest } from "../../util/fair-queue/index.ts";
import type { Parse } from "../../util/stream/index.ts";
import { message } from "./message.ts";
import { type ArgumentRead, argumentParser, messageParser } from "./message-parser.ts";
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
import { isVitalCall } from "./vital-calls.ts";

/** The stream on which calls arrive and answers are sent. */
export interface ServedStream extends MessageSource {
	write(bytes: Uint8Array): Promise<void>;
	close(): Promise<void>;
	/** The address of the agent that calls. */
	readonly remote?: Address;
	/** Calls the listener once when the peer has ended its direction, or the connection has broken. */
	onPeerEnd?(listener: () => void): void;
}

export interface ServeOptions {
	/** Gets the writes that are being answered. */
	readonly writes?: OpenWrites;
	/** Decides when calls run. Without it, they run immediately. */
	readonly queue?: FairQueue | undefined;
}

/** Size of a call, as far as it counts for the queue. Large ones are values of keys. */
const callBytes = 16 * 1024;

interface Header {
	readonly ServiceMethod: string;
	readonly Seq: number;
}
/** The implementation of the called method; undefined if no such method exists. */
type Run = ((call: ServedCall) => Promise<EncodedReply>) | undefined;

interface Begun {
	readonly header: Header;
	readonly method: ServedMethod | undefined;
	readonly parse: Parse<ArgumentRead<unknown>>;
}

/**
 * Answers calls, one after the other, and resolves when the peer has ended the stream. After a call of an unknown method, the stream
 * is closed, as in Consul; after other errors it can still be used. Never throws: malformed input ends the stream.
 */
export function serveRpcStream(
	stream: ServedStream,
	methods: ReadonlyMap<string, ServedMethod>,
	options: ServeOptions = {},
): Promise<void> {
	return new Promise((resolve) => {
		const server = new StreamServer(stream, { methods, writes: new OpenWrites(), ...options }, resolve);
		stream.onReadable(() => server.proceed());
		server.proceed();
	});
}

class StreamServer implements QueuedRequest {
	readonly #stream: ServedStream;
	readonly #methods: ReadonlyMap<string, ServedMethod>;
	readonly #writes: OpenWrites;
	readonly #onEnd: () => void;
	readonly #reader: MessageReader;
	readonly #call: ServedCall = { signal: new CallEnd() };
	#parseHeader = messageParser(requestHeader);
	/** The header of a call whose argument has not arrived yet, and the parser for the argument. */
	#begun: Begun | undefined;
	readonly #queue: FairQueue | undefined;
	/** The call that waits in the queue. */
	#waiting: { readonly header: Header; readonly run: Run } | undefined;
	readonly client: string;
	readonly sizeBytes = callBytes;
	isVital = false;
	ranMs = Number.NEGATIVE_INFINITY;
	/** True while a call is being answered, and after the stream has ended. Nothing is read then. */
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

	/** Reads the data that has arrived, and answers the call as soon as it is complete. */
	proceed(): void {
		if (this.#isBusy) return;
		try {
			this.#begun ??= this.#readHeader();
			if (this.#begun === undefined) return;
			const begun = this.#begun;
			const read = this.#reader.read(begun.parse)?.value;
			if (read === undefined) return;
			this.#begun = undefined;
			this.#isBusy = true;
			if ("steps" in read) void this.#admitLong(begun, read.steps);
			else this.#admit(begun, read);
		} catch {
			// The peer is not sent an error; it only sees that the stream ends.
			this.#end();
		}
	}

	async #admitLong(begun: Begun, steps: Steps<unknown>): Promise<void> {
		try {
			this.#admit(begun, { argument: await inSlices(steps, nodeClock) });
		} catch {
			// A malformed argument ends the stream, as in `proceed`.
			this.#end();
		}
	}

	/** Answers a complete call, or lets it wait for its turn. */
	#admit({ header, method }: Begun, read: Exclude<ArgumentRead<unknown>, { readonly steps: unknown }>): void {
		const run: Run =
			method && ((call) => ("refusal" in read ? Promise.reject(read.refusal) : method.answer(read.argument, call)));
		this.#waiting = { header, run };
		if (this.#isWrite(header)) this.#writes.begin();
		if (this.#queue === undefined || this.#queue.isFree()) this.run();
		else {
			this.isVital = isVitalCall(header.ServiceMethod, "argument" in read ? read.argument : undefined);
			this.#queue.enter(this);
		}
	}

	/** Answers the call that has waited for its turn. */
	run(): void {
		const call = this.#waiting;
		this.#waiting = undefined;
		if (call !== undefined) void this.#answer(call.header, call.run);
	}

	/** Refuses the call that should have waited. */
	refuse(): void {
		const call = this.#waiting;
		this.#waiting = undefined;
		if (call !== undefined) void this.#answer(call.header, refused);
	}

	#readHeader(): Begun | undefined {
		const read = this.#reader.read(this.#parseHeader);
		if (read === undefined) return undefined;
		this.#parseHeader = messageParser(requestHeader);
		const header = read.value;
		const method = this.#methods.get(header.ServiceMethod);
		return { header, method, parse: argumentParser(method?.argument ?? ignoredArgument) };
	}

	async #answer(header: Header, run: Run): Promise<void> {
		try {
			const parts =
				run === undefined
					? [encodeError(header, unknownMethod(header.ServiceMethod, this.#methods))]
					: await outcome(header, this.#run(run));
			for (const part of parts) await this.#stream.write(part);
		} catch {
			return this.#end();
		} finally {
			if (this.#isWrite(header)) this.#writes.end();
		}
		if (run === undefined) return this.#end();
		this.#isBusy = false;
		this.proceed();
	}

	#isWrite({ ServiceMethod }: Header): boolean {
		return this.#methods.get(ServiceMethod)?.isRead !== true;
	}

	#run(run: NonNullable<Run>): ReturnType<NonNullable<Run>> {
		return withSource(
			() => this.#stream.remote?.host ?? "",
			() => run(this.#call),
		);
	}

	#end(): void {
		this.#isBusy = true;
		void this.#stream.close().then(this.#onEnd, this.#onEnd);
	}
}

const refused: Run = () =>
	Promise.reject(
		new DiscoError("SERVER_OVERLOADED", "the server has more requests than it can answer; try again later", {
			retryable: true,
		}),
	);

/** Returns the parts of the answer. */
async function outcome(header: Header, running: Promise<EncodedReply>): Promise<readonly Uint8Array[]> {
	let reply: EncodedReply;
	try {
		reply = await running;
	} catch (error) {
		return [encodeError(header, referenceText(error), error)];
	}
	const first = message((writer) => {
		responseHeader.write(writer, { ServiceMethod: header.ServiceMethod, Seq: header.Seq, Error: "" });
		if (typeof reply === "function") reply(writer);
	});
	return typeof reply === "function" ? [first] : [first, ...reply];
}

function encodeError(header: Header, text: string, error?: unknown): Uint8Array {
	const known = error instanceof DiscoError;
	const Message = known && error.message !== text ? error.message : "";
	return message((writer) => {
		responseHeader.write(writer, { ...header, Error: text === "" ? "unknown error" : text });
		errorBody.write(writer, { Code: known ? error.code : "", Message });
	});
}

/** Returns Consul's text, because callers look for it. */
function unknownMethod(name: string, methods: ReadonlyMap<string, ServedMethod>): string {
	const service = `${name.split(".")[0]}.`;
	const known = [...methods.keys()].some((each) => each.startsWith(service));
	return `rpc: can't find ${known ? "method" : "service"} ${name}`;
}
