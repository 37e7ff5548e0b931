/**
 * Renders templates in passes, watches their data, and waits for changes to settle. This module is deterministic,
 * because the clock and the source of randomness are passed in.
 */

export { mostUrgent } from "./command-context.ts";
export { createPacer } from "./pacer.ts";
export { createRunner } from "./runner.ts";
export type { Lookup, Pacer, Rendering, Template } from "./template.ts";
export type {
	AttemptMark,
	ExecMark,
	Runner,
	RunnerEnd,
	RunnerTemplate,
	TemplateReport,
	Waiting,
	Written,
} from "./types.ts";
export { createWatches, type Watches } from "./watches.ts";
