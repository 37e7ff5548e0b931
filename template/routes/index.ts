/** Puts services on domains by their labels (docs/routes.md). */
export { Balancer, type BalancerStatus } from "./balancer.ts";
