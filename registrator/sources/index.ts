export type { Declaration } from "./declaration.ts";
export { createPolledSource } from "./polled.ts";
export { createSourceReader } from "./readers.ts";
export { parseSource, type SourceOption } from "./source-option.ts";
