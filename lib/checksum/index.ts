/**
 * Checksums and hashes. They are pure functions, so the deterministic core, which must not import Node's modules, can
 * use them.
 */
export { blake2b256, blake2b256InSteps } from "./blake2b.ts";
export { crc32 } from "./crc32.ts";
