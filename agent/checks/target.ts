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
	return port > 65535 ? undefined : { host: (match[1] ?? match[2]) || "localhost", port };
}

/**
 * Explains, for a check's output, why `target` is not a valid `host:port`. The message starts like the error of Go's
 * `net.Dial`, which existing tools search for, and then says how to fix the address.
 */
export function targetText(network: "tcp" | "udp", target: string): string {
	const shown = hideAddressSecrets(target);
	const dial = `dial ${network}: `;
	if (target === "") return `${dial}missing address`;

	const scheme = /^[a-z][a-z0-9+.-]*:\/\//i.exec(target)?.[0];
	if (scheme !== undefined)
		return `${dial}address ${shown}: too many colons in address; use HOST:PORT without ${scheme}`;
	if (/\s/.test(target)) return `${dial}address ${JSON.stringify(shown)}: contains a space or a line break`;
	if (target.includes("@")) return `${dial}address ${shown}: use HOST:PORT without a user name or password`;
	if (target.startsWith("[") && !target.includes("]")) return `${dial}address ${shown}: missing ']' in address`;
	if (isIPv6(target.replace(/^\[|\]$/g, "")) && !/^[^[].*:\d+$/.test(target)) return missingPort(dial, shown);

	const [host = "", port] = splitLast(target);
	if (port === undefined) return missingPort(dial, shown);
	if (!host.startsWith("[") && host.includes(":"))
		return `${dial}address ${shown}: too many colons in address; put an IPv6 address in brackets: [${host}]:${port}`;
	if (/^-?\d+$/.test(port)) return `${dial}address ${port}: invalid port; the highest port is 65535`;
	if (port === "") return missingPort(dial, shown);
	return `${dial}lookup ${network}/${port}: unknown port; use HOST:PORT with a numeric port`;
}

function missingPort(dial: string, shown: string): string {
	return `${dial}address ${shown}: missing port in address`;
}

/** Splits `a:b:c` into `a:b` and `c`. Returns the text unsplit if it has no colon outside of IPv6 brackets. */
function splitLast(target: string): readonly [string, string?] {
	const colon = target.lastIndexOf(":");
	return colon < 0 || colon < target.lastIndexOf("]") ? [target] : [target.slice(0, colon), target.slice(colon + 1)];
}
