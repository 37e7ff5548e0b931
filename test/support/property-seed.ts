import fc from "fast-check";

/**
 * Property tests use a fixed seed, so that the result depends on the commit and not on luck. `PROPERTY_SEED=N` selects
 * another one. `npm run explore` passes the current time. Each failure prints the seed and the path (fast-check).
 */
fc.configureGlobal({ seed: Number(process.env["PROPERTY_SEED"] ?? 14_04_1912) });
