import type { ClientRequest } from "../wire/exchange.ts";

/** Maximum length of a key. Longer requests are neither cached nor shared. */
const keyLengthMax = 4 * 1024;

/** Returns a text that is equal only for requests with the same URL and headers, or undefined if it is too long. */
export function requestKey({ exchange }: ClientRequest): string | undefined {
	const key = `${exchange.url}\n${exchange.rawHeaders.join("\n")}`;
	return key.length <= keyLengthMax ? key : undefined;
}
