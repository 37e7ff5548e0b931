import { DiscoError } from "../../lib/errors.ts";
import type { Environment } from "../child.ts";

/** The variables whose defaults can admit clients that were refused before, each with the reason. */
const protecting: Readonly<Record<string, string>> = {
	DISCO_TRUSTED_PROXIES: "all clients of a proxy would count as that proxy's address",
	DISCO_BALANCER_BIND: "the routes would be served on all addresses",
	DISCO_HTTP_PORT: "the routes would move to port 80",
	DISCO_HTTPS_PORT: "the routes would move to port 443",
	DISCO_PARTIALS: "the rules in the partials would no longer apply",
	DISCO_BALANCER_SOURCE: "the rules in your template would no longer apply",
	DISCO_LABELS: "paths that are protected by translated labels would fall to shorter routes",
};

/**
 * Returns the names of the variables that the previous container had (`NAME=value`) and this one lacks. An empty value
 * drops a variable on purpose. Error: `OPTION_INVALID` if a dropped variable can open a route.
 */
export function checkDroppedVariables(previous: readonly string[], env: Environment): readonly string[] {
	const names = previous.flatMap((entry) => /^(\w+)=./s.exec(entry)?.[1] ?? []);
	const dropped = names.filter((name) => env[name] === undefined).sort();

	const reasons = new Map(Object.entries(protecting));
	if (env["DISCO_LABELS"]?.toLowerCase().includes("nginx-proxy"))
		reasons.set("DISCO_CERTIFICATES", "hosts that nginx-proxy's files protect would be served");

	const refusals = dropped
		.filter((name) => reasons.has(name))
		.map((name) => `${name} is missing, so ${reasons.get(name)} (to drop it on purpose, add -e ${name}=)`);
	if (refusals.length > 0) throw new DiscoError("OPTION_INVALID", refusals.join("; "));
	return dropped;
}
