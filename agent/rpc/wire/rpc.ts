import { type Codec, omitEmpty, type Readable, string, struct, u64, type Writer } from "../../../lib/msgpack/index.ts";
import type { CallEnd } from "../../endpoints/index.ts";
import type { ReplyReader } from "./message-parser.ts";

/**
 * The headers of Go's net/rpc with MessagePack, as Consul uses it. A request or reply consists of a header and a value.
 * A stream carries one call at a time.
 */
export const requestHeader = struct({ ServiceMethod: string, Seq: u64 });
export const responseHeader = struct({ ServiceMethod: string, Seq: u64, Error: string });

/**
 * The value that follows the header of an error reply. Consul sends an empty struct, and ignores the contents when it
 * receives one. Disco uses it for its own error code and message, because the header must carry the text that Consul's
 * agents expect.
 */
export const errorBody = struct({ Code: omitEmpty(string), Message: omitEmpty(string) });

/** A method (`Service.Method`) with the codecs of its argument and reply. */
export interface Method<Argument, Reply> {
	readonly name: string;
	readonly argument: Codec<Argument>;
	readonly reply: Codec<Reply>;
}

/** The part of a method that its caller needs. */
export interface CalledMethod<Argument, Reply> {
	readonly name: string;
	readonly argument: Codec<Argument>;
	readonly reply: ReplyReader<Reply>;
}

/** The part of a call that the server's implementation needs. */
export interface ServedCall {
	/** Aborted when the caller has disconnected or canceled the call. */
	readonly signal: CallEnd;
}

/** Discards the argument of a call that will be rejected anyway. */
export const ignoredArgument: Readable<undefined> = { read: () => undefined };

/** A function that writes a reply, or the already encoded parts of a long reply. */
export type EncodedReply = ((writer: Writer) => void) | readonly Uint8Array[];

/** A method with its implementation. Errors that the implementation throws are sent to the caller. */
export interface ServedMethod<Argument = unknown> {
	readonly name: string;
	/**
	 * Set for reads, which the caller retries if the connection is lost. A server that is stopping waits only for the
	 * other calls.
	 */
	readonly isRead?: true;
	readonly argument: Readable<Argument>;
	handle(argument: Argument, call: ServedCall): Promise<EncodedReply>;
}

/** Pairs a method with the handler that implements it. */
export function bindHandler<Argument, Reply>(
	method: Method<Argument, Reply>,
	handler: (argument: Argument, call: ServedCall) => Promise<Reply>,
): ServedMethod<Argument> {
	return {
		name: method.name,
		argument: method.argument,
		async handle(argument, call) {
			const reply = await handler(argument, call);
			return (writer) => method.reply.write(writer, reply);
		},
	};
}
