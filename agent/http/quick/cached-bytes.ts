import type { EncodedBody, SentResponse } from "../wire/encode-body.ts";

/**
 * Returns the joined bytes of a response that has already been sent with the same head. Within one second, the head is
 * identical for all clients that send the same request. The bytes are only joined on the third use within a second,
 * because most responses are requested just once.
 */
export function cachedBytes(
	{ content, isAscii }: EncodedBody,
	sent: SentResponse,
	{ head, end }: { readonly head: string; readonly end: string },
): Buffer | undefined {
	if (Array.isArray(content)) return undefined;

	if (sent.end !== end || sent.head !== head) {
		// Only keep the head from the second use on: a new head is a rope of many strings, which the garbage collector
		// would have to copy.
		sent.head = sent.end === end ? head : "";
		sent.end = end;
		sent.bytes = undefined;
		return undefined;
	}

	sent.bytes ??=
		typeof content === "string"
			? Buffer.from(head + end + content, isAscii ? "latin1" : "utf8")
			: Buffer.concat([Buffer.from(head + end, "latin1"), content as Uint8Array]);
	return sent.bytes;
}
