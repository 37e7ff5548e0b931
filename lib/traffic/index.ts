export * from "./p-value.ts";
export * from "./counts.ts";
export * from "./judge.ts";
