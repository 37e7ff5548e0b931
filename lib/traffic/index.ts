export * from "./chance.ts";
export * from "./counts.ts";
export * from "./judge.ts";
