import type { Encodable } from "../../../lib/json/index.ts";

/** The response of a route. `send.ts` turns it into bytes. */
export interface Reply {
	readonly status: number;
	readonly headers: Readonly<Record<string, string>>;
	readonly body: ReplyBody;
}

/**
 * The body of a reply:
 *
 * - `empty`: no body.
 * - `text`: plain text, usually an error message.
 * - `json`: a value that is encoded in one step.
 * - `json-pieces`: a list or object that may be large, and is therefore encoded item by item.
 * - `bytes`: content that is already encoded.
 * - `stream`: content that is sent while it is being produced.
 */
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
 * A JSON list or object that may be large. It is encoded item by item, so that it does not block the event loop. If
 * `shared` is set, it is encoded only once for all clients.
 */
export interface JsonPieces {
	/** The opening bracket, which tells a list from an object. */
	readonly open: "[" | "{";
	readonly items: readonly unknown[];
	/** Encodes an element of a list, or a member of an object with its name, at indentation level 1. */
	readonly encode: (item: unknown, pretty: boolean) => string;
	/**
	 * Returns the key that identifies a list element in `?stream&delta`. The elements must be sorted by key, in byte
	 * order.
	 */
	readonly getKey?: ((item: unknown) => string) | undefined;
	/**
	 * The cache key for the encoded response. `source` is the state's result that the items come from, and `view` names
	 * the format, because one result can be presented in several. Absent if the response is specific to this client.
	 */
	readonly shared?: { readonly source: object; readonly view: string } | undefined;
	/**
	 * Whether the items are state records that were filtered or sorted for this client. The response as a whole cannot be
	 * shared then, but the encoded text of each record can.
	 */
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
 * Returns a reply that sends the pieces as they are produced. Sending pauses while the client is not reading, and the
 * iteration ends when the client disconnects.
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
	readonly getKey?: (item: Item) => string;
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
	{ headers, shared, isSelection, getKey }: PiecesOptions<Item>,
): Reply {
	const jsonPieces: JsonPieces = {
		open,
		items,
		encode: encode as JsonPieces["encode"],
		shared,
		isSelection,
		getKey: getKey as JsonPieces["getKey"],
	};
	return { status: 200, headers, body: { kind: "json-pieces", pieces: jsonPieces } };
}
