import { type HttpStatusError, statusError } from "../errors.ts";
import { callOptions } from "./read.ts";
import type { CallOptions, QueryValue, Requester } from "./request.ts";
import type { StreamedAnswer } from "./transport.ts";

/** Maximum number of bytes to read from an error response. */
const errorBytesMax = 4_000;

/** Sends a request and returns the response as a stream. Errors: those of `Requester.stream`, and `HTTP_STATUS`. */
export async function openStream(
	requester: Requester,
	path: string,
	options: CallOptions = {},
	query: Readonly<Record<string, QueryValue>> = {},
): Promise<StreamedAnswer> {
	const response = await requester.stream({ path, query, ...callOptions(options) });
	if (response.status === 200) return response;
	throw await streamError(requester, path, response);
}

/** Builds the error for a streamed response with an unexpected status, and closes its connection. */
export async function streamError(
	requester: Requester,
	path: string,
	response: StreamedAnswer,
): Promise<HttpStatusError> {
	const chunks: Buffer[] = [];
	let sizeBytes = 0;
	for await (const chunk of response.body) {
		chunks.push(chunk);
		sizeBytes += chunk.length;
		if (sizeBytes >= errorBytesMax) break;
	}

	response.cancel();
	return statusError(requester.address, "GET", path, { status: response.status, body: Buffer.concat(chunks) });
}
