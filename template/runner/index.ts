/**
 * Renders templates in passes, follows their data, and waits for changes to settle. Deterministic: clock and randomness are
 * arguments.
 */

export { createPacer } from "./pacer.ts";
export { createRunner } from "./runner.ts";
export type { Lookup, Pacer, Rendering, Template } from "./template.ts";
export type { ExecMark, Runner, RunnerEnd, RunnerTemplate, TemplateReport, Waiting } from "./types.ts";
export { createWatches, type Watches } from "./watches.ts";
