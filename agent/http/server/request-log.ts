import type { IncomingHttpHeaders } from "node:http";
import { formatDuration } from "../../../lib/duration.ts";
import { errorMessage } from "../../../lib/errors.ts";
import type { Logger } from "../../../lib/log/index.ts";
import { decodePercent } from "../handler/query-string.ts";
import type { Exchange } from "../wire/exchange.ts";

/**
 * Logs a finished request at debug level, in Consul's wording. Does nothing unless the log or a monitor is at debug
 * level.
 */
export function logFinished(exchange: Exchange, elapsedMs: number, logger: Logger): void {
	if (logger.isLevelEnabled?.("debug") !== true) return;

	const { method, url, headers } = exchange;
	logger.debug("Request finished", {
		method,
		url: withoutSecrets(url),
		from: formatRemoteAddress(exchange),
		latency: formatDuration(elapsedMs),
		request: requestId(headers),
	});
}

/** Logs a request that has failed without a response. */
export function logFailure(method: string, error: unknown, logger: Logger): void {
	logger.error("request failed", { method, error: errorMessage(error) });
}

/** Formats the remote address and port of the connection. */
export function formatRemoteAddress({ remoteAddress, remotePort }: Exchange): string {
	return remoteAddress.includes(":") ? `[${remoteAddress}]:${remotePort}` : `${remoteAddress}:${remotePort}`;
}

const requestIdLengthMax = 128;

/**
 * Returns the ID that the client or a proxy assigned to the request (`X-Request-Id`), which makes its lines easy to
 * find in the log.
 */
export function requestId({ "x-request-id": id }: IncomingHttpHeaders): string | undefined {
	return typeof id === "string" && id !== "" ? id.slice(0, requestIdLengthMax) : undefined;
}

/**
 * Hides tokens in a URL: those in the query string, even if the parameter name is escaped, and those in the paths of
 * the legacy ACL endpoints.
 */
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
