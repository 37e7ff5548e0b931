import { withoutBalancerSecrets } from "../lib/secret-variables.ts";
import type { Environment } from "./child.ts";

/**
 * Returns the environment for a program other than the balancer, without the credentials of the balancer's DNS
 * provider. The AWS keys are kept if `agentArgs` may use cloud auto-join, which can need the same keys.
 */
export function sharedVariables(env: Environment, agentArgs: readonly string[] = []): Environment {
	const mayQueryAws = agentArgs.some((arg) => /provider=|^--?config-(?:file|dir)/.test(arg));
	const providerToHide = mayQueryAws ? undefined : env["DISCO_DNS_PROVIDER"]?.trim().toLowerCase();
	return withoutBalancerSecrets(providerToHide, env);
}
