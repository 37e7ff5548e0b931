/**
 * Keeps HAProxy's servers in sync with the catalog through its Runtime API, without reloads
 * (docs/reference/own-proxy.md).
 */

export { type BoundPorts, parseBoundPorts } from "./bound-ports.ts";
export { RuntimeCertificates } from "./certificate-list.ts";
export {
	backendCountersCommand,
	type Counters,
	countersCommand,
	frontendCountersCommand,
	parseCounters,
	type Reading,
	takeReading,
} from "./counters.ts";
export { checkWithHaproxy } from "./default-check.ts";
export { EmptyHold } from "./empty-hold.ts";
export { findUnmanagedServers } from "./file-layout.ts";
export { Haproxy, serversId } from "./haproxy.ts";
export { selectInstances } from "./instances.ts";
export { readRegularFile } from "./loaded-mark.ts";
export { commandRefusedError, mapText, RuntimeMap } from "./map.ts";
export { createNodeAccess } from "./node-access.ts";
export { parseServers } from "./parse-replies.ts";
export type { AppliedChange } from "./published-backend.ts";
export { endLastSection, extractStructure, sectionText, splitFile } from "./section.ts";
export { endpointText, type Server, takesRequests } from "./server.ts";
export { parseServerOptions } from "./server-options.ts";
export type { Destination, PlannedReload, PreparedWrite } from "./settings.ts";
export { formatHaproxyStatus, type HaproxyStatus } from "./status.ts";
export { createTarget, type Target, type TargetStatus } from "./target.ts";
export type { BackendGoal } from "./target-backend.ts";
export { createWaiters, type Waiters } from "./waiters.ts";
