import { type IncomingMessage, type OutgoingHttpHeaders, request as requestHttp } from "node:http";
import { request as requestHttps } from "node:https";
import { connect } from "node:tls";
import { DiscoError, errorCode, errorMessage } from "../errors.ts";
import { proxyFor, tunnel } from "../http-proxy.ts";
import { clientTls } from "../tls/index.ts";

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

export interface CloudAnswer {
	readonly status: number;
	readonly text: string;
}

/** A page of 100 instances has about a megabyte. */
const answerBytesMax = 8 * 1024 * 1024;

/** Sends one request, and follows no redirects. Error: `CLOUD_UNREACHABLE`. */
export async function request(url: URL, options: CloudRequest): Promise<CloudAnswer> {
	try {
		const answer = await send(url, options);
		const chunks: Buffer[] = [];
		let size = 0;
		for await (const chunk of answer as AsyncIterable<Buffer>) {
			size += chunk.length;
			if (size > answerBytesMax) throw new Error(`the answer is larger than ${answerBytesMax} bytes`);
			chunks.push(chunk);
		}
		return { status: answer.statusCode ?? 0, text: Buffer.concat(chunks).toString() };
	} catch (error) {
		const reason =
			errorCode(error) === "ABORT_ERR" ? `no answer within ${options.timeoutMs / 1000} s` : errorMessage(error);
		throw new DiscoError("CLOUD_UNREACHABLE", `${url.host}: ${reason}`, { cause: error });
	}
}

async function send(
	url: URL,
	{ method, headers, body, timeoutMs, variables = {} }: CloudRequest,
): Promise<IncomingMessage> {
	const isTls = url.protocol === "https:";
	const connection = isTls ? await tlsOptions(url, variables, timeoutMs) : { agent: false };
	const options = { method, headers, signal: AbortSignal.timeout(timeoutMs), ...connection };
	return new Promise((resolve, reject) => {
		(isTls ? requestHttps : requestHttp)(url, options, resolve).on("error", reject).end(body);
	});
}

async function tlsOptions(url: URL, variables: Variables, timeoutMs: number): Promise<object> {
	const target = { protocol: "https", host: url.hostname, port: Number(url.port || 443) } as const;
	const proxy = proxyFor(target, variables);
	if (proxy === undefined) return { ...clientTls(), agent: false };
	const socket = await tunnel(proxy, target, timeoutMs);
	return { createConnection: () => connect({ ...clientTls(), socket, servername: target.host }) };
}

/** Returns the fields of an answer in JSON. The error does not quote the answer, because it can contain credentials. */
export function jsonOf<Fields>({ text }: CloudAnswer, source: string): Partial<Fields> {
	try {
		return Object(JSON.parse(text)) as Partial<Fields>;
	} catch {
		throw new DiscoError("CLOUD_REFUSED", `the answer of ${source} is not JSON`);
	}
}
