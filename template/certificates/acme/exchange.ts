import { request as httpRequest, type IncomingHttpHeaders } from "node:http";
import { request as httpsRequest, type RequestOptions } from "node:https";
import { createLimit } from "../../../lib/limit.ts";

export interface Reply {
	readonly status: number;
	readonly headers: IncomingHttpHeaders;
	/** At most `bytesMax` bytes of the body. */
	readonly text: string;
}

export interface ExchangeOptions extends RequestOptions {
	readonly signal: AbortSignal;
	readonly timeoutMs: number;
	readonly bytesMax: number;
	readonly body?: string | undefined;
}

/** Sends one HTTP request, and follows no redirect. */
export async function exchange(url: URL, { timeoutMs, bytesMax, body, ...options }: ExchangeOptions): Promise<Reply> {
	const limit = createLimit(options.signal, timeoutMs);
	const send = url.protocol === "https:" ? httpsRequest : httpRequest;
	try {
		return await new Promise<Reply>((resolve, reject) => {
			const request = send(url, { ...options, signal: limit.signal }, (response) => {
				const chunks: Buffer[] = [];
				let length = 0;
				const end = () => {
					const text = Buffer.concat(chunks).toString("utf8", 0, bytesMax);
					resolve({ status: response.statusCode ?? 0, headers: response.headers, text });
				};
				response.on("error", reject).on("end", end);
				response.on("data", (chunk: Buffer) => {
					chunks.push(chunk);
					length += chunk.length;
					if (length <= bytesMax) return;
					end();
					request.destroy();
				});
			});
			request.on("error", reject).end(body);
		});
	} catch (error) {
		throw limit.signal.aborted ? new Error(`no answer within ${timeoutMs / 1_000} s`) : error;
	} finally {
		limit.end();
	}
}
