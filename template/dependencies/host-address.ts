import { lookup } from "node:dns/promises";
import { errorCode } from "../../lib/errors.ts";
import { compareUtf8 } from "../../lib/json/index.ts";
import type { Dependency } from "./dependency.ts";
import { pollingFetch } from "./poll.ts";

const pollMs = 10_000;

/**
 * Maximum number of concurrent lookups. Node shares four threads between lookups and file reads, so slow name servers
 * must not be able to block all of them.
 */
const lookupsMax = 2;
/** The callbacks that resume the lookups that are waiting for their slot. */
const waiting: (() => void)[] = [];
let running = 0;

/**
 * Reads the address that a host resolves to on this machine, or an empty string if there is none. If the host has
 * several addresses, the previous one is kept for as long as it is listed, so that files do not change with the order
 * of a name server's answers. The last result is also kept while no name server responds.
 */
export function hostAddressDependency(host: string): Dependency {
	const pollState = {};
	const read = createHostAddressReader(host);
	return {
		kind: "dns.lookup",
		id: `dns.lookup(${host})`,
		fetch: ({ clock }, options) => pollingFetch(clock, options, pollMs, read, pollState),
	};
}

/** Returns a function that looks up the host as described for `hostAddressDependency`, and never throws. */
export function createHostAddressReader(host: string): () => Promise<string> {
	let latest = "";
	return async () => {
		try {
			const addresses = (await withLookupLimit(() => lookup(host, { all: true })))
				.sort((a, b) => a.family - b.family || compareUtf8(a.address, b.address))
				.map(({ address }) => address);
			if (!addresses.includes(latest)) latest = addresses[0] ?? "";
		} catch (error) {
			// EAI_AGAIN means that no name server responded, so the last result is kept. Any other error clears it.
			if (errorCode(error) !== "EAI_AGAIN") latest = "";
		}
		return latest;
	};
}

async function withLookupLimit<T>(run: () => Promise<T>): Promise<T> {
	if (running >= lookupsMax) await new Promise<void>((resolve) => waiting.push(resolve));
	running++;
	try {
		return await run();
	} finally {
		running--;
		waiting.shift()?.();
	}
}
