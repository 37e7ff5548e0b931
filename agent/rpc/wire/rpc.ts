import { type Codec, omitEmpty, type Readable, string, struct, u64, type Writer } from "../../../lib/msgpack/index.ts";
import type { CallEnd } from "../../endpoints/index.ts";
import type { ReplyReader } from "./message-parser.ts";

/**
 * The headers of Go's net/rpc with MessagePack, as Consul uses it. Request and answer are a header and a value each, and a stream
 * carries one call at a time.
 */
export const requestHeader = struct({ ServiceMethod: string, Seq: u64 });
export const responseHeader = struct({ ServiceMethod: string, Seq: u64, Error: string });
/**
 * The value that follows the header of an error. Consul sends an empty struct and ignores the content of those that it receives.
 * Disco sends its own error code and message, because the header has Consul's text.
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
	/** Aborted when the caller has gone or has given up the call. */
	readonly signal: CallEnd;
}

/** The argument of a call that is refused, whatever it contains. */
export const ignoredArgument: Readable<undefined> = { read: () => undefined };

/** Writes a reply. Long replies are already encoded, in parts. */
export type EncodedReply = ((writer: Writer) => void) | readonly Uint8Array[];

/** A method with its implementation. Errors of the implementation are sent to the caller. */
export interface ServedMethod<Argument = unknown> {
	readonly name: string;
	/** Set if the caller repeats the call when the connection is lost. */
	readonly isRead?: true;
	readonly argument: Readable<Argument>;
	answer(argument: Argument, call: ServedCall): Promise<EncodedReply>;
}

export function served<Argument, Reply>(
	method: Method<Argument, Reply>,
	act: (argument: Argument, call: ServedCall) => Promise<Reply>,
): ServedMethod<Argument> {
	return {
		name: method.name,
		argument: method.argument,
		async answer(argument, call) {
			const reply = await act(argument, call);
			return (writer) => method.reply.write(writer, reply);
		},
	};
}
