import { DiscoError, errorMessage } from "../../../../../lib/errors.ts";
import { fetchDocument } from "../../../../../lib/fetch/fetch-document.ts";

const limits = { timeoutMs: 10_000, bytesMax: 1024 * 1024 };

/**
 * Fetches a small JSON document, using the proxy in `HTTPS_PROXY` or `HTTP_PROXY` if set. If `caCertificate` (PEM) is
 * not empty, only that CA is trusted.
 */
export async function fetchJson(url: string, caCertificate: string): Promise<unknown> {
	const ca = caCertificate === "" ? [] : [caCertificate];
	try {
		const document = await fetchDocument(url, { ...limits, accept: "application/json", ca, variables: process.env });
		return JSON.parse(document.toString("utf8"));
	} catch (error) {
		throw new DiscoError("KEYS_UNREACHABLE", `Get ${JSON.stringify(url)}: ${errorMessage(error)}`, { cause: error });
	}
}
