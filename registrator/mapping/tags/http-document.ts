import type { Clock } from "../../../lib/env/index.ts";
import { DiscoError, errorMessage } from "../../../lib/errors.ts";
import { fetchDocument } from "../../../lib/fetch/fetch-document.ts";

const documentMsMax = 10_000;
const documentBytesMax = 1024 * 1024;

/**
 * Fetches the document at `url`, for `httpGet` in `-tags`. Throws `TAGS_DOCUMENT_FAILED` if there is no response within
 * 10 s, if the status is not 2xx, or if the body exceeds 1 MiB.
 */
export async function httpDocument(url: string): Promise<Uint8Array> {
	try {
		return await fetchDocument(url, { timeoutMs: documentMsMax, bytesMax: documentBytesMax });
	} catch (error) {
		throw new DiscoError("TAGS_DOCUMENT_FAILED", `-tags: httpGet ${url}: ${errorMessage(error)}`, { cause: error });
	}
}

/** How long to wait before a document is requested again after a failure. */
const retryDelayMs = 10_000;

/**
 * Wraps `get` for many callers that need the same few documents. Concurrent calls for a URL share one request, and a
 * failure is cached for ten seconds. If a server hangs, all containers therefore wait for one timeout together, instead
 * of one timeout each.
 */
export function sharedDocuments(
	get: (url: string) => Promise<Uint8Array>,
	clock: Clock,
): (url: string) => Promise<Uint8Array> {
	const requests = new Map<string, Promise<Uint8Array>>();
	return (url) => {
		const pending = requests.get(url);
		if (pending !== undefined) return pending;

		const forget = () => void requests.delete(url);
		const document = get(url);
		requests.set(url, document);
		document.then(forget, () => clock.after(retryDelayMs, forget));
		return document;
	};
}
