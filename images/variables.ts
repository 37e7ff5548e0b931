import { withoutBalancerSecrets } from "../lib/routes/secret-variables.ts";
import type { Environment } from "./child.ts";

/**
 * Returns the environment for a program other than the balancer, without the balancer's secrets. The AWS keys are kept
 * for an agent that may need them to discover its cluster.
 */
export function sharedVariables(env: Environment, agentArgs: readonly string[] = []): Environment {
	const mayQueryAws = agentArgs.some((arg) => /provider=|^--?config-(?:file|dir)/.test(arg));
	return withoutBalancerSecrets(mayQueryAws ? undefined : env["DISCO_DNS_PROVIDER"]?.trim().toLowerCase(), env);
}
