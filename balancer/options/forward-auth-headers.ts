import type { RouteOption } from "./option.ts";
import { framingHeaders, invalidOption, invalidValue, parseList, union } from "./values.ts";

const headersMax = 50;
/** The balancer sets these headers on every request, so the forward auth service must not override them. */
const balancerHeaders = /^(?:host|x-real-ip|x-forwarded-(?:for|host|proto))$/;

export const forwardAuthHeaders: RouteOption<readonly string[]> = {
	label: "FORWARD_AUTH_HEADERS",
	example: "Authorization,X-Tenant",
	meaning: "also passes on these response headers of the forward auth service",
	read(text) {
		const names = parseList(text.toLowerCase());
		if (names.length > headersMax) throw invalidValue(`a list of at most ${headersMax} headers`);
		if (names.some((name) => !/^[a-z0-9][\w-]{0,99}$/.test(name))) throw invalidValue("a list of header names");

		// Many applications treat `_` and `-` in header names alike, so reject both spellings.
		const reserved = names.find((name) => framingHeaders.has(name) || balancerHeaders.test(name.replaceAll("_", "-")));
		if (reserved !== undefined) throw invalidOption(`the header ${reserved} cannot be set`);
		return names;
	},
	needs: "FORWARD_AUTH",
	// The headers from option sets and from the route itself all apply.
	add: union,
	rejects: "clients",
	changesAccess: true,
	describe: (names) => `forward auth headers ${names.join(", ")}`,
	fields: (AuthHeaders = []) => ({ AuthHeaders }),
};
