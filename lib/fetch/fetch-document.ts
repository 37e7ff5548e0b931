import { type IncomingMessage, request as requestHttp } from "node:http";
import { isIP } from "node:net";
import { type ProxyTarget, proxyFor, tunnel } from "../http-proxy.ts";

export interface DocumentOptions {
	/** Limits the time for the whole document, with all redirects. */
	readonly timeoutMs: number;
	readonly bytesMax: number;
	readonly accept?: string;
	/** The authorities to trust, in PEM (default: those of the system). */
	readonly ca?: readonly string[];
	/** The variables that can name a proxy (default: none). */
	readonly variables?: Readonly<Record<string, string | undefined>>;
}

const redirectsMax = 10;
const redirectStatuses = [301, 302, 303, 307, 308];

/** Fetches a small document with GET. Follows redirects, but none from HTTPS to HTTP. Throws an error that does not contain the address. */
export async function fetchDocument(address: string, options: DocumentOptions): Promise<Buffer> {
	const signal = AbortSignal.timeout(options.timeoutMs);
	try {
		let url = new URL(address);
		for (let redirects = 0; redirects <= redirectsMax; redirects++) {
			const response = await get(url, options, signal);
			const { statusCode: status = 0, headers } = response;
			if (status >= 200 && status < 300) return await readBody(response, options.bytesMax);
			response.destroy();
			if (!redirectStatuses.includes(status) || headers.location === undefined) throw new Error(`status ${status}`);
			const next = new URL(headers.location, url);
			if (url.protocol === "https:" && next.protocol !== "https:") throw new Error("it redirects from HTTPS to HTTP");
			url = next;
		}
		throw new Error(`it redirects more than ${redirectsMax} times`);
	} catch (error) {
		throw signal.aborted ? new Error(`no answer within ${options.timeoutMs / 1_000} s`, { cause: error }) : error;
	}
}

async function get(url: URL, options: DocumentOptions, signal: AbortSignal): Promise<IncomingMessage> {
	const target = targetOf(url);
	const proxy = proxyFor(target, options.variables ?? {});
	const headers = { Host: url.host, Accept: options.accept ?? "*/*", "User-Agent": "disco" };
	const isTunnel = proxy !== undefined && target.protocol === "https";
	const isForwarded = proxy !== undefined && !isTunnel;
	const { protocol, host, port } = isForwarded ? proxy : target;
	const to = isForwarded
		? { path: url.origin + url.pathname + url.search, headers: { ...headers, ...proxy.headers } }
		: { headers };
	const common = { ...to, protocol: `${protocol}:`, hostname: host, port, signal };
	let request: ReturnType<typeof requestHttp>;
	if (protocol === "http") request = requestHttp(url, { ...common, agent: false });
	else {
		const [https, { clientTls }] = await Promise.all([import("node:https"), import("../tls/client.ts")]);
		const tls = { ...clientTls({ ca: options.ca }), servername: isIP(host) === 0 ? host : "" };
		const under = isTunnel ? { socket: await tunnel(proxy, target, options.timeoutMs) } : {};
		request = https.request(url, { ...common, agent: new https.Agent({ ...tls, ...under }) });
	}
	return new Promise((resolve, reject) => void request.on("response", resolve).on("error", reject).end());
}

function targetOf({ protocol, hostname, port }: URL): ProxyTarget {
	if (protocol !== "http:" && protocol !== "https:") throw new Error("the address must begin with http:// or https://");
	const isSecure = protocol === "https:";
	return {
		protocol: isSecure ? "https" : "http",
		host: hostname.replace(/^\[|\]$/g, ""),
		port: Number(port || (isSecure ? 443 : 80)),
	};
}

async function readBody(response: IncomingMessage, bytesMax: number): Promise<Buffer> {
	const pieces: Buffer[] = [];
	let sizeBytes = 0;
	for await (const piece of response as AsyncIterable<Buffer>) {
		sizeBytes += piece.length;
		if (sizeBytes > bytesMax) throw new Error(`more than ${bytesMax} bytes`);
		pieces.push(piece);
	}
	return Buffer.concat(pieces);
}
