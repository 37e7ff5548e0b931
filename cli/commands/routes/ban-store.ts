import { type Client, kvBytes } from "../../../client/index.ts";
import { crc32 } from "../../../lib/checksum/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import type { KvPair } from "../../../protocol/api/index.ts";
import { type Bans, formatBans, parseBans, routeKeys } from "../../../protocol/routes/index.ts";

/**
 * The number of KV keys that the bans are spread over, by a hash of the network. Each change then rewrites only a small
 * part of the list, and even a long list needs few keys.
 */
const keyCount = 64;
const bansPerKeyMax = 4_000;

const banKey = (network: string) => routeKeys.bans + String(crc32(Buffer.from(network)) % keyCount).padStart(2, "0");

function parseActiveBans(pair: KvPair | undefined): Bans {
	const { bans } = parseBans(pair === undefined ? "" : kvBytes(pair).toString());
	const nowMs = Date.now();
	return new Map([...bans].filter(([, endMs]) => endMs > nowMs));
}

/** Returns the unexpired bans, grouped by KV key. */
export async function readBans({ kv }: Client): Promise<ReadonlyMap<string, Bans>> {
	// If the token lacks permission, `list` returns an empty list instead of an error. The result of the additional `get`
	// is unused; it is there because it does fail in that case.
	const [{ value }] = await Promise.all([kv.list(routeKeys.bans), kv.get(routeKeys.bans)]);
	return new Map(value.map((pair) => [pair.Key, parseActiveBans(pair)]));
}

/** Bans the networks until `endMs`. Error: `BANS_TOO_MANY`. */
export async function addBans(client: Client, networks: readonly string[], endMs: number): Promise<void> {
	const byKey = new Map<string, string[]>();
	for (const network of networks) {
		const key = banKey(network);
		if (!byKey.has(key)) byKey.set(key, []);
		byKey.get(key)?.push(network);
	}

	let added = 0;
	for (const [key, keyNetworks] of byKey) {
		await updateBanKey(client, key, (bans) => {
			for (const network of keyNetworks) bans.set(network, endMs);
			if (bans.size <= bansPerKeyMax) return;
			const reason = `the list is limited to about ${keyCount * bansPerKeyMax} bans; remove some, or ban wider networks`;
			throw new DiscoError("BANS_TOO_MANY", `banned only ${added} of ${networks.length} networks, because ${reason}`);
		});
		added += keyNetworks.length;
	}
}

/** Removes the networks from every key in `stored` that contains them. */
export async function removeBans(
	client: Client,
	networks: ReadonlySet<string>,
	stored: ReadonlyMap<string, Bans>,
): Promise<void> {
	for (const [key, storedBans] of stored) {
		const keyNetworks = [...storedBans.keys()].filter((network) => networks.has(network));
		if (keyNetworks.length === 0) continue;
		await updateBanKey(client, key, (bans) => {
			for (const network of keyNetworks) bans.delete(network);
		});
	}
}

/**
 * Applies `change` to the bans in one key and drops the expired ones. Retries if another command wrote the key in the
 * meantime.
 */
async function updateBanKey({ kv }: Client, key: string, change: (bans: Bans) => void): Promise<void> {
	for (;;) {
		const { value: pair } = await kv.get(key);
		const bans = parseActiveBans(pair);
		change(bans);

		const options = { cas: pair?.ModifyIndex ?? 0 };
		const isWritten = await (bans.size === 0 ? kv.delete(key, options) : kv.put(key, formatBans(bans, 0), options));
		if (isWritten) return;
	}
}
