/**
 * Keeps HAProxy's servers in sync with the catalog through its Runtime API, without reloads
 * (docs/reference/load-balancing.md).
 */

export { parseServers } from "./parse-replies.ts";
export { RuntimeCertificates } from "./certificate-list.ts";
export {
	backendCountersCommand,
	type Counters,
	countersCommand,
	frontendCountersCommand,
	parseCounters,
} from "./counters.ts";
export { EmptyHold } from "./empty-hold.ts";
export { createHaproxy, type Haproxy, serversId } from "./haproxy.ts";
export { selectInstances } from "./instances.ts";
export { mapText, RuntimeMap, commandRefusedError } from "./map.ts";
export { otherServers, sectionText, extractStructure } from "./section.ts";
export { endpointText, type Server, takesRequests } from "./server.ts";
export { parseServerOptions } from "./server-options.ts";
export { type HaproxyStatus, formatHaproxyStatus, isApplied } from "./status.ts";
export { createTarget, type Target, type TargetStatus } from "./target.ts";
export type { BackendGoal } from "./target-backend.ts";
export { createWaiters, type Waiters } from "./waiters.ts";
