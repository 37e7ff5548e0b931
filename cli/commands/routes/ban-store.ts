import { type Client, kvBytes } from "../../../client/index.ts";
import type { KvPair } from "../../../lib/api/index.ts";
import { crc32 } from "../../../lib/checksum/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { type Bans, formatBans, parseBans, routeKeys } from "../../../lib/routes/index.ts";

/**
 * The number of KV keys that the bans are spread over, by a hash of the network. Each change then rewrites only a small
 * part of the list, and even a long list needs few keys.
 */
const keyCount = 64;
const bansPerKeyMax = 4_000;

const banKey = (network: string) => routeKeys.bans + String(crc32(Buffer.from(network)) % keyCount).padStart(2, "0");

function activeBans(pair: KvPair | undefined): Bans {
	const { bans } = parseBans(pair === undefined ? "" : kvBytes(pair).toString());
	const nowMs = Date.now();
	return new Map([...bans].filter(([, endMs]) => endMs > nowMs));
}

/** Returns the unexpired bans, grouped by KV key. */
export async function readBans({ kv }: Client): Promise<ReadonlyMap<string, Bans>> {
	// If the token lacks permission, `list` returns an empty list instead of an error. The result of the additional `get`
	// is unused; it is there because it does fail in that case.
	const [{ value }] = await Promise.all([kv.list(routeKeys.bans), kv.get(routeKeys.bans)]);
	return new Map(value.map((pair) => [pair.Key, activeBans(pair)]));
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
		await changeKey(client, key, (bans) => {
			for (const network of keyNetworks) bans.set(network, endMs);
			if (bans.size <= bansPerKeyMax) return;
			const limit = `the list is limited to about ${keyCount * bansPerKeyMax} bans; remove some, or ban wider networks`;
			throw new DiscoError("BANS_TOO_MANY", `banned only ${added} of ${networks.length} networks, because ${limit}`);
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
	for (const [key, present] of stored) {
		const keyNetworks = [...present.keys()].filter((network) => networks.has(network));
		if (keyNetworks.length === 0) continue;
		await changeKey(client, key, (bans) => {
			for (const network of keyNetworks) bans.delete(network);
		});
	}
}

/**
 * Applies `change` to the bans in one key and drops the expired ones. Retries if another command wrote the key in the
 * meantime.
 */
async function changeKey({ kv }: Client, key: string, change: (bans: Bans) => void): Promise<void> {
	for (;;) {
		const { value: pair } = await kv.get(key);
		const bans = activeBans(pair);
		change(bans);

		const options = { cas: pair?.ModifyIndex ?? 0 };
		const isWritten = await (bans.size === 0 ? kv.delete(key, options) : kv.put(key, formatBans(bans, 0), options));
		if (isWritten) return;
	}
}
