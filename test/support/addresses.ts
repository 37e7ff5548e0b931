/**
 * Hands out loopback addresses, so that programs of different tests can use their usual ports at the same time. The second number of an address
 * is that of the worker, and the third is a counter.
 */

/** Vitest numbers its workers from 1. The runner of the suites (scripts/test/) is worker 0, and gives each Vitest run a range of its own. */
const worker = Number(process.env["DISCO_TEST_WORKERS_FROM"] ?? 0) + Number(process.env["VITEST_POOL_ID"] ?? 0);

let networks = 0;

/** Returns the first three numbers of addresses that no other running test has, such as `127.101.7`. */
export function newNetwork(): string {
	networks += 1;
	// After 250 networks, the programs of the first one have long ended.
	return `127.${100 + worker}.${1 + (networks % 250)}`;
}

/** Returns an address that no other running test has. */
export function newHost(): string {
	return `${newNetwork()}.1`;
}
