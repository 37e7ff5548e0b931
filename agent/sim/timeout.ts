/**
 * Timeout for a test that runs many seeds, in case it hangs. It is much longer with DISCO_EXPLORE, because the largest
 * simulation then takes more than an hour on a slow core.
 */
export const seedsTimeoutMs = process.env["DISCO_EXPLORE"] === undefined ? 600_000 : 4 * 3_600_000;
