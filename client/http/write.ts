import { callOptions, parseJson } from "./read.ts";
import type { CallOptions, QueryValue, Requester } from "./request.ts";

/** The method, body and query of a write request. */
interface WriteContent {
	readonly method?: "PUT" | "POST" | "DELETE";
	readonly json?: unknown;
	readonly body?: string | Uint8Array;
	readonly query?: Readonly<Record<string, QueryValue>>;
	/** Set for a request that only reads, although its method is that of a write. */
	readonly isRead?: true;
}

/** Sends a write whose response contains no data. The default method is `PUT`. */
export async function write(
	requester: Requester,
	path: string,
	options: CallOptions = {},
	content: WriteContent = {},
): Promise<void> {
	await requester.call({ method: "PUT", path, ...callOptions(options), ...content });
}

/** Like `write`, but returns the parsed JSON response. Error: `ANSWER_INVALID` if the response is not JSON. */
export async function writeJson<T>(
	requester: Requester,
	path: string,
	options: CallOptions = {},
	content: WriteContent = {},
): Promise<T> {
	const response = await requester.call({ method: "PUT", path, ...callOptions(options), ...content });
	return parseJson<T>(response.body.toString("utf8"), path);
}
