/** Defines the agent's metrics, and collects their values. */
export { metricFilter, registerGauges } from "./agent-gauges.ts";
export { countClientCalls, countServedCalls } from "./count-calls.ts";
export { dumpOnSignal } from "./dump.ts";
export { countMemberEvents } from "./member-events.ts";
export { createExpiryGauge, registerServerGauges, startRaftMetrics } from "./server-gauges.ts";
export { type AgentMetricName, agentMetrics } from "./table.ts";
export { traceChanges } from "./trace-changes.ts";
export { timeWrites, type WriteTimer } from "./write-timer.ts";
