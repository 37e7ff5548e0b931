/** Checksums and hashes: pure functions that the core directories can use. */
export { blake2b256, blake2b256InSteps } from "./blake2b.ts";
export { crc32 } from "./crc32.ts";
