import type { OutgoingHttpHeaders } from "node:http";
import { DiscoError, errorMessage } from "../errors.ts";
import { exchange } from "../fetch/exchange.ts";

/** The variables of the environment. */
export type Variables = Readonly<Record<string, string | undefined>>;

interface CloudRequest {
	readonly method?: string;
	readonly headers?: OutgoingHttpHeaders;
	readonly body?: string;
	readonly timeoutMs: number;
	/** Variables that can name a proxy for HTTPS (default: none). */
	readonly variables?: Variables;
}

export interface CloudResponse {
	readonly status: number;
	readonly text: string;
}

/** A page of 100 instances has about a megabyte. */
const responseBytesMax = 8 * 1024 * 1024;

/** Sends one request, and follows no redirects. Error: `CLOUD_UNREACHABLE`. */
export async function request(url: URL, options: CloudRequest): Promise<CloudResponse> {
	// Metadata services speak plain HTTP, and a proxy would get their credentials, or reply with those of its own machine.
	const variables = url.protocol === "https:" ? options.variables : undefined;
	const { signal } = new AbortController();

	try {
		const reply = await exchange(url, { headers: {}, ...options, variables, signal, bytesMax: responseBytesMax });
		if (reply.isCut) throw new Error(`the answer is larger than ${responseBytesMax} bytes`);
		return reply;
	} catch (error) {
		throw new DiscoError("CLOUD_UNREACHABLE", `${url.host}: ${errorMessage(error)}`, { cause: error });
	}
}

/** Returns the fields of an answer in JSON. The error does not quote the answer, because it can contain credentials. */
export function jsonOf<Fields>({ text }: CloudResponse, source: string): Partial<Fields> {
	try {
		return Object(JSON.parse(text)) as Partial<Fields>;
	} catch {
		throw new DiscoError("CLOUD_REFUSED", `the answer of ${source} is not JSON`);
	}
}
