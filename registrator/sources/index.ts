export type { Declaration } from "./declaration.ts";
export { polledSource } from "./polled.ts";
export { createSourceReader } from "./readers.ts";
export { parseSource, type SourceOption } from "./source-option.ts";
