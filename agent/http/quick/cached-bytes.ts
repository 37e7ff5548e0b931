import type { EncodedBody, SentResponse } from "../wire/encode-body.ts";

/**
 * Returns the head and body of a frequently sent response as one buffer, which can be written without encoding it
 * again. Returns undefined if the caller should write them separately.
 *
 * `lastSent` records how the response was last sent, and is updated here. `end` is the end of the head and contains the
 * date, so the buffer is valid for one second. It is built only on the third use within that second, because most
 * responses are requested just once.
 */
export function getOrJoinBytes(
	{ content, isAscii }: EncodedBody,
	lastSent: SentResponse,
	{ head, end }: { readonly head: string; readonly end: string },
): Buffer | undefined {
	if (Array.isArray(content)) return undefined;

	if (lastSent.end !== end || lastSent.head !== head) {
		// On the first use within a second, store only `end`; store `head` from the second use on. V8 represents a newly
		// built head as a tree of many small strings, which the garbage collector would have to copy if it were kept.
		lastSent.head = lastSent.end === end ? head : "";
		lastSent.end = end;
		lastSent.bytes = undefined;
		return undefined;
	}

	lastSent.bytes ??=
		typeof content === "string"
			? Buffer.from(head + end + content, isAscii ? "latin1" : "utf8")
			: Buffer.concat([Buffer.from(head + end, "latin1"), content as Uint8Array]);
	return lastSent.bytes;
}
