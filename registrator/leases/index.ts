/** Gives containers addresses that no other container ever gets (docs/internals/leases.md). */
export { openLeases, wantsLeases } from "./open.ts";
