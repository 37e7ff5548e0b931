import { isIPv6 } from "node:net";
import { hideAddressSecrets } from "../../lib/net/url-secrets.ts";

export interface Target {
	readonly host: string;
	readonly port: number;
}

/** Parses `host:port`, `[v6]:port`, or `:port` for this machine. Returns undefined for anything else. */
export function splitHostPort(target: string): Target | undefined {
	const match = /^(?:\[([^\]]+)\]|([^:[\]@/\s]*)):(\d{1,5})$/.exec(target);
	if (match === null) return undefined;
	const port = Number(match[3]);
	if (port > 65535) return undefined;

	const [, bracketedHost, plainHost] = match;
	return { host: (bracketedHost ?? plainHost) || "localhost", port };
}

/**
 * Explains, for a check's output, why `target` is not a valid `host:port`. The message starts like the error of Go's
 * `net.Dial`, which existing tools search for, and then says how to fix the address.
 */
export function describeInvalidTarget(network: "tcp" | "udp", target: string): string {
	const redacted = hideAddressSecrets(target);
	const prefix = `dial ${network}: `;
	if (target === "") return `${prefix}missing address`;

	const scheme = /^[a-z][a-z0-9+.-]*:\/\//i.exec(target)?.[0];
	if (scheme !== undefined)
		return `${prefix}address ${redacted}: too many colons in address; use HOST:PORT without ${scheme}`;
	if (/\s/.test(target)) return `${prefix}address ${JSON.stringify(redacted)}: contains a space or a line break`;
	if (target.includes("@")) return `${prefix}address ${redacted}: use HOST:PORT without a user name or password`;
	if (target.startsWith("[") && !target.includes("]")) return `${prefix}address ${redacted}: missing ']' in address`;

	const isIpv6WithoutPort = isIPv6(target.replace(/^\[|\]$/g, "")) && !/^[^[].*:\d+$/.test(target);
	if (isIpv6WithoutPort) return describeMissingPort(prefix, redacted);

	const [host = "", port] = splitAtLastColon(target);
	if (port === undefined) return describeMissingPort(prefix, redacted);
	if (!host.startsWith("[") && host.includes(":"))
		return `${prefix}address ${redacted}: too many colons in address; put an IPv6 address in brackets: [${host}]:${port}`;
	if (/^-?\d+$/.test(port)) return `${prefix}address ${port}: invalid port; the highest port is 65535`;
	if (port === "") return describeMissingPort(prefix, redacted);
	return `${prefix}lookup ${network}/${port}: unknown port; use HOST:PORT with a numeric port`;
}

function describeMissingPort(prefix: string, redacted: string): string {
	return `${prefix}address ${redacted}: missing port in address`;
}

/** Splits `a:b:c` into `a:b` and `c`. Returns the text unsplit if it has no colon outside of IPv6 brackets. */
function splitAtLastColon(target: string): readonly [string, string?] {
	const colon = target.lastIndexOf(":");
	return colon < 0 || colon < target.lastIndexOf("]") ? [target] : [target.slice(0, colon), target.slice(colon + 1)];
}
