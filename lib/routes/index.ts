/** Code that is shared by the balancers and `disco routes`: route addresses and their KV keys. */
export { parseRouteAddress, parseRouteHost, type RouteAddress, routeAddressText, wildcardOf } from "./address.ts";
export { type Bans, bannedNetwork, bansText, networkOf, networksOverlap, parseBans } from "./bans.ts";
export { withCrashLoops } from "./crash-loops.ts";
export { externalNode, routeKeys } from "./keys.ts";
export { balancersOf, certificateText, compareRoutes, type MergedRoute, mergeRoutes, waysOf } from "./merge.ts";
export { namedNetworks, parseNetwork } from "./network.ts";
