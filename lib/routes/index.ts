/** Code that is shared by the balancers and `disco routes`: route addresses and their KV keys. */
export { parseRouteAddress, parseRouteHost, type RouteAddress, routeAddressText, wildcardForHost } from "./address.ts";
export { type Bans, bannedNetwork, formatBans, parseCidr, networksOverlap, parseBans } from "./bans.ts";
export { withCrashLoops } from "./crash-loops.ts";
export { externalNode, routeKeys } from "./keys.ts";
export { findBalancers, certificateText, compareRoutes, type MergedRoute, mergeRoutes, describeRequestPaths } from "./merge.ts";
export { namedNetworks, parseNetwork } from "./network.ts";
