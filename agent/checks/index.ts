export type { Outcome, Probe, ProbePlan } from "./plan.ts";
export { compatProbes, probes, probesWithAgentTls } from "./probes.ts";
export type { CheckSchedule, CheckScheduleOptions } from "./schedule.ts";
export { createCheckSchedule } from "./schedule.ts";
export { tcpCheck } from "./tcp-check.ts";
