/**
 * Sends metrics and traces to StatsD, DogStatsD and OTLP receivers. Programs load it only if a destination is
 * configured.
 */
export { createTraceSender, otlpTraces } from "./otlp-traces.ts";
export { pushMetrics } from "./push.ts";
export { createTelemetryResource, type Resource } from "./resource.ts";
