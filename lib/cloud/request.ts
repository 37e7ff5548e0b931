import type { OutgoingHttpHeaders } from "node:http";
import { DiscoError, errorMessage } from "../errors.ts";
import { exchange } from "../fetch/exchange.ts";

/** Environment variables. */
export type Variables = Readonly<Record<string, string | undefined>>;

interface CloudRequest {
	readonly method?: string;
	readonly headers?: OutgoingHttpHeaders;
	readonly body?: string;
	readonly timeoutMs: number;
	/** Environment variables that can specify an HTTPS proxy (default: none). */
	readonly variables?: Variables;
}

export interface CloudResponse {
	readonly status: number;
	readonly text: string;
}

/** Leaves ample room: a page of 100 EC2 instances is about a megabyte. */
const responseBytesMax = 8 * 1024 * 1024;

/** Sends one request without following redirects. Fails with `CLOUD_UNREACHABLE`. */
export async function request(url: URL, options: CloudRequest): Promise<CloudResponse> {
	// Metadata services use plain HTTP and must bypass proxies: a proxy would see the credentials, or return those of its
	// own machine.
	const variables = url.protocol === "https:" ? options.variables : undefined;
	// `exchange` requires a signal, but only the timeout ends these requests, so this one is never aborted.
	const { signal } = new AbortController();

	try {
		const reply = await exchange(url, { headers: {}, ...options, variables, signal, bytesMax: responseBytesMax });
		if (reply.isTruncated) throw new Error(`the response is larger than ${responseBytesMax} bytes`);
		return reply;
	} catch (error) {
		throw new DiscoError("CLOUD_UNREACHABLE", `${url.host}: ${errorMessage(error)}`, { cause: error });
	}
}

/** Parses a JSON response. The error does not quote the response, because it can contain credentials. */
export function parseJsonResponse<Fields>({ text }: CloudResponse, source: string): Partial<Fields> {
	try {
		return Object(JSON.parse(text)) as Partial<Fields>;
	} catch {
		throw new DiscoError("CLOUD_REFUSED", `failed to read ${source}: the response is not JSON`);
	}
}
