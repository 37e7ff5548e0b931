/**
 * Timeout that stops a hung multi-seed simulation. With DISCO_EXPLORE, the largest simulation takes more than an hour
 * on a slow core.
 */
export const seedsTimeoutMs = process.env["DISCO_EXPLORE"] === undefined ? 600_000 : 4 * 3_600_000;
