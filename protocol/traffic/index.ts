export * from "./counts.ts";
export * from "./judge.ts";
export * from "./p-value.ts";
export * from "./waits.ts";
