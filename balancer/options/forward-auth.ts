import template from "./forward-auth.ctmpl";
import type { RouteOption } from "./option.ts";
import { invalidValue, namedValues, plainPathPattern, union } from "./values.ts";

interface AuthEndpoint {
	readonly service: string;
	readonly path: string;
	/**
	 * Comma-separated path prefixes, from the label's optional `without PREFIXES` part. The first one that matches is
	 * stripped from the request path that the auth service sees.
	 */
	readonly without?: string;
}

/**
 * The value is a list, because a route and each of its option sets can contribute a service. A request must pass all of
 * them.
 */
export const forwardAuth: RouteOption<readonly AuthEndpoint[]> = {
	label: "FORWARD_AUTH",
	example: "authelia/api/authz/forward-auth",
	meaning: "checks each request with this [forward auth service](#forward-auth) and path first",
	read(text) {
		const [, service, path = "/", without] = /^([\w.-]+)(\/[\w.~@:+=/?&%-]*)?(?: without (\S+))?$/.exec(text) ?? [];
		if (service === undefined) throw invalidValue("SERVICE/PATH, such as authelia/api/authz/forward-auth");
		if (without === undefined) return [{ service, path }];

		const arePrefixesValid = without
			.split(",")
			.every((prefix) => plainPathPattern.test(prefix) && !prefix.endsWith("/"));
		if (arePrefixesValid) return [{ service, path, without }];
		throw invalidValue("SERVICE/PATH without PREFIXES, such as login/check without /shop,/store");
	},
	mayBeSecret: true,
	add: union,
	rejects: "clients",
	changesAccess: true,
	describe: (endpoints) => `forward authentication by ${endpoints.map(({ service }) => service).join(" and ")}`,
	fields(endpoints, { authBackends }) {
		const [first, ...MoreLogins] = (endpoints ?? []).map(({ service, path }) => ({
			Name: authBackends.get(service) ?? "unavailable",
			Value: path,
		}));

		// Leave this list empty unless an endpoint has prefixes. An older ejected template does not know this field, and
		// routes that give it a value are disabled under such a template.
		const AuthPrefixes = endpoints?.some(({ without }) => without) ? endpoints.map(({ without = "" }) => without) : [];
		return { AuthBackend: first?.Name ?? "", AuthPath: first?.Value ?? "", MoreLogins, AuthPrefixes };
	},
	types: { MoreLogins: namedValues },
	template,
};
