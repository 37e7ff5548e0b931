import type { IncomingHttpHeaders } from "node:http";
import { formatDuration } from "../../../lib/duration.ts";
import type { Logger } from "../../../lib/log/index.ts";
import { decodePercent } from "../handler/query-string.ts";
import type { Exchange } from "../wire/exchange.ts";

/** Logs each request at level debug, worded as in Consul. It does nothing if no one reads that level. */
export function logFinished(exchange: Exchange, elapsedMs: number, logger: Logger): void {
	if (logger.isRead?.("debug") !== true) return;
	const { method, url, headers } = exchange;
	logger.debug("Request finished", {
		method,
		url: withoutSecrets(url),
		from: remoteOf(exchange),
		latency: formatDuration(elapsedMs),
		request: requestId(headers),
	});
}

/** Returns the address and port of the connection's other end. */
export function remoteOf({ remoteAddress, remotePort }: Exchange): string {
	return remoteAddress.includes(":") ? `[${remoteAddress}]:${remotePort}` : `${remoteAddress}:${remotePort}`;
}

const requestIdLengthMax = 128;

/** Returns the ID that the client or a proxy has given the request (`X-Request-Id`), so that its lines can be found in the log. */
export function requestId({ "x-request-id": id }: IncomingHttpHeaders): string | undefined {
	return typeof id === "string" && id !== "" ? id.slice(0, requestIdLengthMax) : undefined;
}

/** Removes tokens: those in the query, however the parameter's name is escaped, and those in the paths of the legacy ACL endpoints. */
export function withoutSecrets(url: string): string {
	return url
		.replace(/([?&])([^=&]*)(=[^&]*)?/g, (pair, before: string, name: string, value?: string) =>
			value !== undefined && isTokenName(name) ? `${before}${name}=<hidden>` : pair,
		)
		.replace(/^(\/v1\/acl\/(?:create|update|destroy|info|clone|list)\/)[^?]+/, "$1<hidden>");
}

function isTokenName(name: string): boolean {
	return decodePercent(name) === "token";
}
