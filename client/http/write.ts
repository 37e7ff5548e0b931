import { callOptions, parseJson } from "./read.ts";
import type { CallOptions, QueryValue, Requester } from "./request.ts";

/** The part of a write request after its path. */
interface Content {
	readonly method?: "PUT" | "POST" | "DELETE";
	readonly json?: unknown;
	readonly body?: string | Uint8Array;
	readonly query?: Readonly<Record<string, QueryValue>>;
}

/** Sends a change whose answer contains no data. The default method is `PUT`. */
export async function write(
	requester: Requester,
	path: string,
	options: CallOptions = {},
	content: Content = {},
): Promise<void> {
	await requester.call({ method: "PUT", path, ...callOptions(options), ...content });
}

/** Like `write`, but returns the answer's JSON. Error: `ANSWER_INVALID` if it is not JSON. */
export async function writeJson<T>(
	requester: Requester,
	path: string,
	options: CallOptions = {},
	content: Content = {},
): Promise<T> {
	const response = await requester.call({ method: "PUT", path, ...callOptions(options), ...content });
	return parseJson<T>(response.body.toString("utf8"), path);
}
