/** Opens the gossip pool of the datacenter's agents, with its keys and user events. */
export { sendCoordinates } from "./coordinate-updates.ts";
export type { LanPool } from "./lan-pool.ts";
export { isLoneServer, loneServerHost, loneServerText } from "./lone-server.ts";
export {
	consulService,
	createSelfMember,
	maintenanceTag,
	nodeIdentity,
	nodeMeta,
	serfHealth,
	serverService,
	staleAddressesTag,
} from "./node-entry.ts";
export { openPool, startJoining } from "./open-pool.ts";
export {
	aliveServers,
	parseServerMember,
	type ServerMember,
	serversInAllDatacenters,
	serversInDatacenter,
} from "./server-member.ts";
export { encodeUserEvent } from "./user-event.ts";
