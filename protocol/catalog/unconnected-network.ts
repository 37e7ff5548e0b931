/**
 * The registrator sets these Meta keys on a service if the load balancer is not connected to the service's Docker
 * network, so that `disco status` can report it.
 */
export const unconnectedKeys = { network: "disco_unconnected_network", balancer: "disco_balancer" } as const;
