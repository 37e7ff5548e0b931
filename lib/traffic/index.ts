export * from "./counts.ts";
export * from "./judge.ts";
