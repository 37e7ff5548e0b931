export { guardMemory } from "./memory-guard.ts";
export { type Capacity, watchCapacity } from "./watch-capacity.ts";
