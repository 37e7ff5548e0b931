import type { EncodedBody, SentResponse } from "../wire/encode-body.ts";

/**
 * Returns the bytes of an answer that was already sent with the same head. Within one second, the head is the same for all clients that
 * ask the same question. The bytes are joined only at the third use in a second, because most answers are requested once.
 */
export function cachedBytes(
	{ content, isAscii }: EncodedBody,
	sent: SentResponse,
	{ head, end }: { readonly head: string; readonly end: string },
): Buffer | undefined {
	if (Array.isArray(content)) return undefined;
	if (sent.end !== end || sent.head !== head) {
		// A new head is a tree of many strings, which the garbage collector would have to copy.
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
