/** Gives containers addresses that no other container ever gets (docs/internals/leases.md). */
export { mayChangeNetwork } from "./linux.ts";
export { openLeases, wantsLeases } from "./open.ts";
