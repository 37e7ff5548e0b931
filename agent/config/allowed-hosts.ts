import { isIP } from "node:net";
import { DiscoError } from "../../lib/errors.ts";

/**
 * Validates the names in `http_config.allowed_hosts` and returns them in lower case: `consul.example.com`,
 * `*.example.com`, or `*` for any host. Fails with `CONFIG_INVALID`.
 */
export function allowedHosts(entries: readonly string[]): readonly string[] {
	return entries.map((text) => {
		const name = text.trim().toLowerCase().replace(/\.$/, "");
		const isHostPattern = /^(?:\*\.)?[\p{L}\p{N}_](?:[\p{L}\p{N}._-]*[\p{L}\p{N}_])?$/u.test(name);
		if (name === "*" || isIP(name) !== 0 || isHostPattern) {
			return name;
		}

		throw new DiscoError(
			"CONFIG_INVALID",
			`http_config.allowed_hosts: "${text}" is not a host name such as consul.example.com or *.example.com; omit the scheme, port and path`,
		);
	});
}

/**
 * Returns the hosts whose pages may already send write requests according to the CORS headers in `response_headers`.
 * That is the host in `Access-Control-Allow-Origin`, or `*` (all hosts) if that header is `*` and
 * `Access-Control-Allow-Methods` is also set.
 */
export function corsAllowedHosts(headers: Readonly<Record<string, string>>): readonly string[] {
	const origin = headers["Access-Control-Allow-Origin"] ?? "";
	if (origin === "*") return headers["Access-Control-Allow-Methods"] === undefined ? [] : ["*"];
	return URL.canParse(origin) ? [new URL(origin).hostname] : [];
}
