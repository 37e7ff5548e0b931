import { existsSync } from "node:fs";
import { childEnvironment, type EnvironmentFilter } from "../../lib/process/environment.ts";
import { withoutBalancerSecrets } from "../../lib/secret-variables.ts";
import type { RuntimeConfig } from "../config/index.ts";

/** Returns the environment variables for a child process. */
export type VariablesFor = (filter: EnvironmentFilter) => Readonly<Record<string, string>>;

/** Returns the environment of a child process. `connectionVariables` let the child connect to the agent and Vault. */
export function buildChildVariables(
	config: RuntimeConfig,
	connectionVariables: Readonly<Record<string, string>>,
	filter: EnvironmentFilter,
): Readonly<Record<string, string>> {
	const variables = Object.entries(visibleVariables(config) as Record<string, string>);
	const added = Object.entries(connectionVariables);
	return Object.fromEntries(childEnvironment({ variables, added, filter, globs: "shell" }));
}

/**
 * Returns the variable that lets the balancer's HAProxy load one CA for its HTTP client, instead of all of them. That
 * client makes no HTTPS requests, and would still verify them.
 */
export function balancerVariables({ routes }: RuntimeConfig): Readonly<Record<string, string>> {
	const name = "ISRG_Root_X1.pem";
	return routes?.kind === "haproxy" && existsSync(`/etc/ssl/certs/${name}`) ? { HAPROXY_CLIENT_CA: name } : {};
}

/** Returns the environment variables that templates and child processes are allowed to see. */
export function visibleVariables({ routes }: RuntimeConfig): NodeJS.ProcessEnv {
	return routes === undefined
		? process.env
		: withoutBalancerSecrets(routes.acme?.dnsProvider ?? routes.dnsRecords?.provider, process.env);
}
