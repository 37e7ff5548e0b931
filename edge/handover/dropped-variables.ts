import { DiscoError } from "../../lib/errors.ts";
import type { Environment } from "../child.ts";

/**
 * Variables that protect routes, each with the consequence of dropping it. Without them, clients that were blocked
 * before might be let in.
 */
const protectiveVariables: Readonly<Record<string, string>> = {
	DISCO_TRUSTED_PROXIES: "all clients of a proxy would appear to have that proxy's address",
	DISCO_PROXY_PROTOCOL: "the load balancer's connections would be rejected",
	DISCO_HEALTH_PATH: "the load balancer's health checks would fail",
	DISCO_BALANCER_BIND: "the routes would be served on all addresses",
	DISCO_HTTP_PORT: "the routes would move to port 80",
	DISCO_HTTPS_PORT: "the routes would move to port 443",
	DISCO_PARTIALS: "the rules in the partials would no longer apply",
	DISCO_BALANCER_SOURCE: "the rules in your template would no longer apply",
	DISCO_LABELS: "paths that are protected by translated labels would fall back to shorter routes",
};

/**
 * Returns the names of the variables that the previous container had (`previous` lists them as `NAME=value`) and that
 * are missing from `env`. A variable that is set to an empty value was dropped on purpose, so it does not count. Error:
 * `OPTION_INVALID` if dropping a variable could expose a route.
 */
export function checkDroppedVariables(previous: readonly string[], env: Environment): readonly string[] {
	const names = previous.flatMap((entry) => /^(\w+)=./s.exec(entry)?.[1] ?? []);
	const dropped = names.filter((name) => env[name] === undefined).sort();

	const consequences = new Map(Object.entries(protectiveVariables));
	if (env["DISCO_LABELS"]?.toLowerCase().includes("nginx-proxy"))
		consequences.set(
			"DISCO_CERTIFICATES",
			"hosts that are protected by nginx-proxy's files would be served without that protection",
		);

	const problems = dropped
		.filter((name) => consequences.has(name))
		.map(
			(name) => `${name} is missing, so ${consequences.get(name)} (to drop the variable on purpose, add -e ${name}=)`,
		);
	if (problems.length > 0) throw new DiscoError("OPTION_INVALID", problems.join("; "));
	return dropped;
}
