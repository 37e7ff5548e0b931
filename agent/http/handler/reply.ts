import type { Encodable } from "../../../lib/json/index.ts";

/** The response of a route. `send.ts` turns it into bytes. */
export interface Reply {
	readonly status: number;
	readonly headers: Readonly<Record<string, string>>;
	readonly body: ReplyBody;
}

export type ReplyBody =
	| { readonly kind: "empty" }
	| { readonly kind: "text"; readonly text: string }
	| { readonly kind: "json"; readonly value: Encodable }
	| { readonly kind: "json-pieces"; readonly pieces: JsonPieces }
	| {
			readonly kind: "bytes";
			readonly bytes: Uint8Array;
			readonly contentType: string;
			/**
			 * Whether the bytes are already compressed. The encoding is gzip, unless the `Content-Encoding` header specifies
			 * another.
			 */
			readonly isCompressed?: true;
	  }
	| { readonly kind: "stream"; readonly pieces: AsyncIterable<Uint8Array | string>; readonly contentType: string };

/**
 * A JSON list or object that may be large. It is encoded piece by piece, so that it does not block the event loop, and
 * only once for all readers of the same `source`.
 */
export interface JsonPieces {
	readonly open: "[" | "{";
	readonly items: readonly unknown[];
	/** Encodes an element of a list, or a member of an object with its name, at indentation level 1. */
	readonly encode: (item: unknown, pretty: boolean) => string;
	/**
	 * Returns the key that identifies a list element in `?stream&delta`. The elements must be sorted by key, in byte
	 * order.
	 */
	readonly keyOf?: ((item: unknown) => string) | undefined;
	/**
	 * The object that the pieces were built from, and a name for this view of it. Absent if the response is for this
	 * reader only.
	 */
	readonly shared?: { readonly source: object; readonly view: string } | undefined;
	/** Whether the items were filtered or sorted for this reader from records that other responses also contain. */
	readonly isSelection?: boolean | undefined;
}

type Headers = Readonly<Record<string, string>>;

export function empty(status = 200, headers: Headers = {}): Reply {
	return { status, headers, body: { kind: "empty" } };
}

export function plainText(status: number, text: string, headers: Headers = {}): Reply {
	return { status, headers, body: { kind: "text", text } };
}

/**
 * Sends the pieces as they are produced. Waits while the client is not reading, and ends `pieces` when the client
 * disconnects.
 */
export function stream(pieces: AsyncIterable<Uint8Array | string>, contentType: string, headers: Headers = {}): Reply {
	return { status: 200, headers, body: { kind: "stream", pieces, contentType } };
}

export function json(value: Encodable, headers: Headers = {}, status = 200): Reply {
	return { status, headers, body: { kind: "json", value } };
}

interface PiecesOptions<Item> {
	readonly headers: Headers;
	readonly shared?: { readonly source: object; readonly view: string } | undefined;
	readonly isSelection?: boolean;
	readonly keyOf?: (item: Item) => string;
}

/** Responds with a list whose elements are `items`, encoded by `encode` (see `JsonPieces`). */
export function jsonList<Item>(
	items: readonly Item[],
	encode: (item: Item, pretty: boolean) => string,
	options: PiecesOptions<Item>,
): Reply {
	return piecesReply("[", items, encode, options);
}

/** Like `jsonList`, for the members of an object. They must be sorted, and `encode` must include their names. */
export function jsonMembers<Item>(
	items: readonly Item[],
	encode: (item: Item, pretty: boolean) => string,
	options: PiecesOptions<Item>,
): Reply {
	return piecesReply("{", items, encode, options);
}

function piecesReply<Item>(
	open: JsonPieces["open"],
	items: readonly Item[],
	encode: (item: Item, pretty: boolean) => string,
	{ headers, shared, isSelection, keyOf }: PiecesOptions<Item>,
): Reply {
	const jsonPieces: JsonPieces = {
		open,
		items,
		encode: encode as JsonPieces["encode"],
		shared,
		isSelection,
		keyOf: keyOf as JsonPieces["keyOf"],
	};
	return { status: 200, headers, body: { kind: "json-pieces", pieces: jsonPieces } };
}
