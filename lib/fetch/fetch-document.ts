import type { IncomingMessage } from "node:http";
import { ByteQueue } from "../collections/byte-queue.ts";
import { type SendOptions, sendRequest } from "./send-request.ts";

export interface DocumentOptions extends Pick<SendOptions, "ca" | "variables"> {
	/** Limits the time to fetch the whole document, including redirects. */
	readonly timeoutMs: number;
	readonly bytesMax: number;
	readonly accept?: string;
}

const redirectsMax = 10;
const redirectStatuses = [301, 302, 303, 307, 308];

/**
 * Fetches a small document with GET. Follows redirects, except from HTTPS to HTTP. Errors never contain the address,
 * because it may include credentials.
 */
export async function fetchDocument(address: string, options: DocumentOptions): Promise<Buffer> {
	const signal = AbortSignal.timeout(options.timeoutMs);
	try {
		let url = new URL(address);
		for (let redirects = 0; redirects <= redirectsMax; redirects++) {
			const response = await sendRequest(url, { ...options, headers: { Accept: options.accept ?? "*/*" }, signal });
			const { statusCode: status = 0, headers } = response;
			if (status >= 200 && status < 300) return await readBody(response, options.bytesMax);

			response.destroy();
			if (!redirectStatuses.includes(status) || headers.location === undefined) throw new Error(`status ${status}`);

			const next = new URL(headers.location, url);
			if (url.protocol === "https:" && next.protocol !== "https:")
				throw new Error("the server redirects from HTTPS to HTTP");
			url = next;
		}

		throw new Error(`the server redirects more than ${redirectsMax} times`);
	} catch (error) {
		throw signal.aborted ? new Error(`no response within ${options.timeoutMs / 1_000} s`, { cause: error }) : error;
	}
}

async function readBody(response: IncomingMessage, bytesMax: number): Promise<Buffer> {
	const pieces = new ByteQueue();
	for await (const piece of response as AsyncIterable<Buffer>) {
		if (pieces.sizeBytes + piece.length > bytesMax) throw new Error(`the response has more than ${bytesMax} bytes`);
		pieces.push(piece);
	}
	return pieces.takeAll();
}
