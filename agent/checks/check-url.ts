import { hideAddressSecrets } from "../../lib/net/url-secrets.ts";
import { trimMatching } from "../../lib/text/index.ts";

/** An error whose text is copied unchanged into the check's output. */
export class CheckUrlError extends Error {}

/**
 * Matches whitespace and invisible characters such as a byte-order mark. They are trimmed because a URL that was copied
 * from a web page or an editor often begins or ends with one.
 */
const invisibleCharacter = /[\s\u200b\u2060\ufeff]/;

/**
 * Parses the URL of an HTTP check. Throws a `CheckUrlError` that describes the mistake, because `URL` itself silently
 * corrects some mistakes (`http:/host`) and reports all others as "Invalid URL". As in Go, a URL without a host name
 * (`http://:8080/`) refers to this machine.
 */
export function parseCheckUrl(input: string): URL {
	const text = trimMatching(input, invisibleCharacter);
	const [, scheme] = /^([a-z][a-z0-9+.-]*):/i.exec(text) ?? [];
	const isHttp = scheme !== undefined && /^https?$/i.test(scheme);
	if (!isHttp) {
		const hasAuthority = text.includes("://");
		const advice = hasAuthority
			? "use http:// or https://"
			: `add the scheme: http://${hideAddressSecrets(text).replace(/^\/+/, "")}`;
		// Without "://", what looks like a scheme is usually a host (`localhost:8080`), so the error does not name it.
		const reportedScheme = hasAuthority ? (scheme ?? "") : "";
		throw new CheckUrlError(`unsupported protocol scheme "${reportedScheme}"; ${advice}`);
	}

	const afterScheme = text.slice(scheme.length + 1);
	if (!/^\/\/[^/?#\\]/.test(afterScheme))
		throw new CheckUrlError(`no Host in request URL; use ${scheme}://HOST:PORT/PATH`);

	// The authority is `[user:password@]host[:port]`, and the address is the part after the credentials.
	const authority = /^\/\/([^/?#]*)/.exec(afterScheme)?.[1] ?? "";
	const address = authority.slice(authority.lastIndexOf("@") + 1);
	const withHost = address.startsWith(":") ? text.replace(address, `localhost${address}`) : text;
	if (URL.canParse(withHost)) return new URL(withHost);

	const hasUser = authority !== address;
	throw new CheckUrlError(describeInvalidHost(address, hasUser));
}

/**
 * Explains why the `host:port` part of a URL is invalid. If the URL has credentials (`hasUser`), an invalid host name
 * is not quoted, because it may be part of the password.
 */
function describeInvalidHost(address: string, hasUser: boolean): string {
	const [, port] = /^(?:\[[^\]]*\]|[^:]*):(.*)$/.exec(address) ?? [];
	if (!address.startsWith("[") && address.split(":").length > 2)
		return `too many colons in address ${address}; put an IPv6 address in brackets: http://[::1]:8080/`;

	const zoneStart = address.indexOf("%");
	const zoneEnd = address.indexOf("]", zoneStart);
	if (zoneStart >= 0 && zoneEnd >= 0) {
		const zone = address.slice(zoneStart, zoneEnd);
		return `a URL cannot include an IPv6 zone (${zone}); remove it, or use a TCP check`;
	}

	// A port that is not a number is left out of the error, because it may be the start of a password that was not
	// percent-encoded.
	if (port !== undefined && /^\d+$/.test(port) && Number(port) > 65535)
		return `invalid port ${port}; the highest port is 65535`;
	if (port !== undefined && /\D/.test(port))
		return "invalid port; use a number, and percent-encode any special characters in the password (%2F for /)";

	return hasUser ? "invalid host name" : `invalid host name ${JSON.stringify(address)}`;
}
