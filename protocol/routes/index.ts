/** Code that is shared by the balancers and `disco routes`: route addresses and their KV keys. */

export { networksOverlap } from "../../lib/net/ip-networks.ts";
export { parseRouteAddress, parseRouteHost, type RouteAddress, routeAddressText, wildcardForHost } from "./address.ts";
export { type Bans, formatBans, parseBannedNetwork, parseBans, parseCidr } from "./bans.ts";
export { withCrashLoops } from "./crash-loops.ts";
export { failingClientsMin } from "./failing-clients.ts";
export { externalNode, routeKeys } from "./keys.ts";
export {
	certificateText,
	compareRoutes,
	describeRequestPaths,
	findBalancers,
	type MergedRoute,
	mergeRoutes,
} from "./merge.ts";
export { namedNetworks, parseNetwork } from "./network.ts";
