/** The server-side endpoints for the datacenter's keys, catalog, health, sessions, queries and events. */

export { type AgentPool, agentsEndpoints } from "./agent-actions.ts";
export { createBlockingQueries } from "./blocking-query.ts";
export { catalogEndpoints } from "./catalog.ts";
export { coordinateEndpoints } from "./coordinate.ts";
export { type EventAudience, eventEndpoints } from "./event.ts";
export { healthEndpoints } from "./health.ts";
export { internalEndpoints } from "./internal.ts";
export { kvEndpoints } from "./kv.ts";
export { changesMark, KvSecrets, openSecretValue } from "./kv-secrets.ts";
export { createLockDelays } from "./lock-delays.ts";
export { distanceSeconds, sortNear } from "./near.ts";
export { autopilotDefaults, operatorEndpoints } from "./operator.ts";
export { hiddenToken, queryEndpoints } from "./query.ts";
export { sessionEndpoints } from "./session.ts";
export { timelineEndpoints } from "./timeline.ts";
export {
	announcementBody,
	announcementBytesMax,
	CommitTimes,
	encodeRenewal,
	keepToolsFile,
	parseSubject,
	parseTrafficQuestion,
	routeTrafficBody,
	ToolLog,
	toAnnouncement,
	toBalancerTurn,
	toolEndpoints,
	turnBody,
	turnBytesMax,
	turnWaitMs,
} from "./tools/index.ts";
export { isReadOnlyTxn, txnEndpoints } from "./txn.ts";
