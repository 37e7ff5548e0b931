import type { Clock } from "../../../lib/env/index.ts";
import { DiscoError, errorMessage } from "../../../lib/errors.ts";
import { fetchDocument } from "../../../lib/fetch/fetch-document.ts";

const documentMsMax = 10_000;
const documentBytesMax = 1024 * 1024;

/**
 * Fetches the document at `url`, for `httpGet` in `-tags`. Error: `TAGS_DOCUMENT_FAILED` (no answer in 10 s, a status other than
 * 2xx, or more than 1 MiB).
 */
export async function httpDocument(url: string): Promise<Uint8Array> {
	try {
		return await fetchDocument(url, { timeoutMs: documentMsMax, bytesMax: documentBytesMax });
	} catch (error) {
		throw new DiscoError("TAGS_DOCUMENT_FAILED", `-tags: httpGet ${url}: ${errorMessage(error)}`, { cause: error });
	}
}

/** How long to wait before a document is requested again after a failure. */
const failureMs = 10_000;

/**
 * Wraps `get` for many callers that need the same few documents. Calls for a URL that is already being fetched share the answer,
 * and a failure is remembered for ten seconds. So a server that hangs delays the containers only once, and not one after the
 * other.
 */
export function sharedDocuments(
	get: (url: string) => Promise<Uint8Array>,
	clock: Clock,
): (url: string) => Promise<Uint8Array> {
	const underWay = new Map<string, Promise<Uint8Array>>();
	return (url) => {
		const known = underWay.get(url);
		if (known !== undefined) return known;
		const forget = () => void underWay.delete(url);
		const document = get(url);
		underWay.set(url, document);
		document.then(forget, () => clock.after(failureMs, forget));
		return document;
	};
}
