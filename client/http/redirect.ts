import type { IncomingHttpHeaders } from "node:http";
import { DiscoError } from "../../lib/errors.ts";
import { type AgentAddress, parseAgentAddress } from "../address.ts";

/** Headers that are sent only to the host that the user has configured. */
const secretHeaders: ReadonlySet<string> = new Set(["x-consul-token", "authorization"]);

/**
 * Returns the address that a response redirects to (for example, from http to https), or undefined if the response is
 * final. A redirect to a different path also counts as final, because following it would read or write something else.
 */
export function redirectedAddress(
	address: AgentAddress,
	{ method, target }: { readonly method: string; readonly target: string },
	{ status, headers }: { readonly status: number; readonly headers: IncomingHttpHeaders },
): AgentAddress | undefined {
	// Status 303 requires a GET request, so it is followed only if the method stays the same.
	const isFollowed = [301, 302, 307, 308].includes(status) || (status === 303 && method === "GET");
	const location = headers.location;
	if (!isFollowed || location === undefined || !location.endsWith(target)) return undefined;

	const base = location.slice(0, location.length - target.length);
	if (!/^https?:\/\/[^/@\s]+/i.test(base)) return undefined;

	try {
		const next = parseAgentAddress(base);
		return next.text === address.text ? undefined : next;
	} catch {
		// The address is invalid, so the caller gets the redirect itself.
		return undefined;
	}
}

/**
 * Returns the headers to send after a redirect. Credentials are removed if `to` is a different host or downgrades HTTPS
 * to HTTP.
 */
export function headersForRedirect(
	to: AgentAddress,
	from: AgentAddress,
	headers: Readonly<Record<string, string>>,
): Readonly<Record<string, string>> {
	const isSameHost = to.host.toLowerCase() === from.host.toLowerCase();
	const isDowngrade = from.protocol === "https" && to.protocol === "http";
	if (isSameHost && !isDowngrade) return headers;

	const entries = Object.entries(headers);
	// If nothing is removed, return the same object: the caller compares by identity to detect withheld credentials.
	const publicEntries = entries.filter(([name]) => !secretHeaders.has(name.toLowerCase()));
	return publicEntries.length === entries.length ? headers : Object.fromEntries(publicEntries);
}

/** Returns the error for a redirect target that requires the token, which was withheld from it. */
export function tokenWithheldError(from: AgentAddress, to: AgentAddress): DiscoError {
	return new DiscoError(
		"TOKEN_WITHHELD",
		`the agent at ${from.text} redirects to ${to.text}, but the token is not sent to another host; connect to ${to.text} directly`,
	);
}
