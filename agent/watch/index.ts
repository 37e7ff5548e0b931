/**
 * Watches: blocking queries that pass each new result to a handler. Used by `disco watch` and by the `watches`
 * configuration key.
 */
export {
	type ConfiguredWatch,
	createWatches,
	parseConfiguredWatch,
	type RunningWatches,
	type WatchConfig,
} from "./configured.ts";
export { parseWatch, type WatchDefinition } from "./definition.ts";
export { followWatch, type WatchChange } from "./follow.ts";
export { readWatched } from "./read.ts";
export { createRemoteExec, type ExecAnnouncement, type ExecJob, execEvent } from "./remote-exec.ts";
export { type HandlerCommand, resolveCommand, runHandlerCommand } from "./run-child.ts";
export { jobStopSpec, waitOrStop } from "./stop-child.ts";
