import template from "./forward-auth.ctmpl";
import type { RouteOption } from "./option.ts";
import { namedValues, plainPath, union, wrongValue } from "./values.ts";

interface AuthEndpoint {
	readonly service: string;
	readonly path: string;
	/** Comma-separated path prefixes. The first one that matches is stripped from the path that the service sees. */
	readonly without?: string;
}

export const forwardAuth: RouteOption<readonly AuthEndpoint[]> = {
	label: "FORWARD_AUTH",
	example: "authelia/api/authz/forward-auth",
	meaning: "checks each request with this [forward auth service](logins.md#forward-auth) and path first",
	read(text) {
		const [, service, path = "/", without] = /^([\w.-]+)(\/[\w.~@:+=/?&%-]*)?(?: without (\S+))?$/.exec(text) ?? [];
		if (service === undefined) throw wrongValue("SERVICE/PATH, such as authelia/api/authz/forward-auth");
		if (without === undefined) return [{ service, path }];

		if (without.split(",").every((prefix) => plainPath.test(prefix) && !prefix.endsWith("/")))
			return [{ service, path, without }];
		throw wrongValue("SERVICE/PATH without PREFIXES, such as login/check without /shop,/store");
	},
	add: union,
	refuses: "clients",
	changesAccess: true,
	describe: (logins) => `forward authentication by ${logins.map(({ service }) => service).join(" and ")}`,
	fields(logins, { authBackends }) {
		const [first, ...MoreLogins] = (logins ?? []).map(({ service, path }) => ({
			Name: authBackends.get(service) ?? "unavailable",
			Value: path,
		}));

		// The list stays empty unless it is needed, because routes that use this field are disabled under an older template
		// that lacks it.
		const AuthPrefixes = logins?.some(({ without }) => without) ? logins.map(({ without = "" }) => without) : [];
		return { AuthBackend: first?.Name ?? "", AuthPath: first?.Value ?? "", MoreLogins, AuthPrefixes };
	},
	types: { MoreLogins: namedValues },
	template,
};
