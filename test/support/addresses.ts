/**
 * Hands out loopback addresses and ports, so that the programs of different tests can run at the same time. Each worker
 * has its own range, and counts through it.
 */

/**
 * Vitest numbers its workers from 1. scripts/test/lane.ts adds the number of workers in the other Vitest processes that
 * it has started.
 */
const worker = Number(process.env["DISCO_TEST_WORKERS_FROM"] ?? 0) + Number(process.env["VITEST_POOL_ID"] ?? 0);

let networks = 0;

/** Returns the first three octets of a network that no other running test uses, such as `127.101.7`. */
export function newNetwork(): string {
	networks += 1;
	// After 250 networks, the programs in the first one have long since exited.
	return `127.${100 + worker}.${1 + (networks % 250)}`;
}

/** Returns an address that no other running test uses. */
export function newHost(): string {
	return `${newNetwork()}.1`;
}

/**
 * This worker's ports. They are below the ephemeral range, so that no other socket takes one before the test opens it.
 */
export const workerPorts = { first: 20_000 + worker * 600, count: 600 };
