import type { BalancerDependencies } from "../template/program/balancer-plugin.ts";

export type { BalancerDependencies };

/** The dependencies of the balancer's components. The signal is aborted when the balancer closes. */
export type ComponentDependencies = BalancerDependencies & { readonly signal: AbortSignal };
