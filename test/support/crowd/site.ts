import { type ClientRequest, request as httpRequest, type IncomingHttpHeaders } from "node:http";
import { request as httpsRequest, type RequestOptions } from "node:https";

/** A page, and the way to it. */
export interface Site {
	/** The page, such as `https://shop.test/`. Its name is never resolved. */
	readonly url: string;
	/** The `IP` or `IP:PORT` to connect to. The default port is that of the URL. */
	readonly address: string;
	/** The address that the visitors come from. */
	readonly localAddress?: string;
	/** The CA that must have signed the certificate. Without it, the certificate is not verified. */
	readonly ca?: string;
	/** The service that must respond. */
	readonly service?: string;
}

export interface Responder {
	readonly instance: string;
	readonly service?: string | undefined;
	readonly version?: string | undefined;
}

/** The result of one request or stream. */
export interface Outcome {
	/** The reason why it failed. It is undefined after a success. */
	readonly failure?: string | undefined;
	readonly status?: number | undefined;
	readonly responder?: Responder | undefined;
}

export const isSecure = ({ url }: Site) => url.startsWith("https:");

/** Returns the options for a TCP or TLS connection to a site. */
export function connectionOptions(site: Site) {
	const { hostname, port: urlPort } = new URL(site.url);
	const [host = "", port = urlPort || (isSecure(site) ? 443 : 80)] = site.address.split(":");
	return {
		host,
		port: Number(port),
		servername: hostname,
		...(site.localAddress !== undefined && { localAddress: site.localAddress }),
		...(site.ca === undefined ? { rejectUnauthorized: false } : { ca: site.ca }),
	};
}

/** Begins an HTTP/1.1 request. */
export function beginRequest(site: Site, { headers, ...options }: RequestOptions): ClientRequest {
	const request = isSecure(site) ? httpsRequest : httpRequest;
	return request({ ...connectionOptions(site), ...options, headers: { host: new URL(site.url).host, ...headers } });
}

/** Judges a complete response. It must have the wanted status, and name an instance of the right service. */
export function judge(site: Site, status: number, headers: IncomingHttpHeaders, body: string, wanted = 200): Outcome {
	const responder = readResponder(headers, body);
	if (status !== wanted) return { status, responder, failure: `status ${status}` };
	if (responder === undefined) return { status, failure: "the response names no instance" };

	const isStranger = site.service !== undefined && responder.service !== site.service;
	return { status, responder, failure: isStranger ? `reached the service ${responder.service}` : undefined };
}

/** Reads the headers of application.mjs, or a JSON body like that of examples/demo/api. */
function readResponder(headers: IncomingHttpHeaders, body: string): Responder | undefined {
	const find = (name: string) => headers[`x-${name}`]?.toString() ?? new RegExp(`"${name}":"(.*?)"`).exec(body)?.[1];
	const instance = find("instance");
	return instance === undefined ? undefined : { instance, service: find("service"), version: find("version") };
}

/** Returns an error's code, or its message if it has none. */
export function reasonOf(error: unknown): string {
	const { code, message } = error as NodeJS.ErrnoException;
	return code ?? message;
}
