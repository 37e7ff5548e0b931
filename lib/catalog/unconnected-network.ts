/**
 * The registrator sets these keys in the Meta of a service whose Docker network the load balancer is not connected to, so that
 * `disco status` can report it.
 */
export const unconnectedKeys = { network: "disco_unconnected_network", balancer: "disco_balancer" } as const;
