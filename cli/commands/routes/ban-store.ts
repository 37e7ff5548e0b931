import { type Client, kvBytes } from "../../../client/index.ts";
import type { KvPair } from "../../../lib/api/index.ts";
import { crc32 } from "../../../lib/checksum/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { type Bans, bansText, parseBans, routeKeys } from "../../../lib/routes/index.ts";

/** The bans are spread over this many keys, so that a change writes little, and a long list needs few keys. */
const keyCount = 64;
const bansPerKeyMax = 4_000;

const keyOf = (network: string) => routeKeys.bans + String(crc32(Buffer.from(network)) % keyCount).padStart(2, "0");

function activeBans(pair: KvPair | undefined): Bans {
	const { bans } = parseBans(pair === undefined ? "" : kvBytes(pair).toString());
	const nowMs = Date.now();
	return new Map([...bans].filter(([, endMs]) => endMs > nowMs));
}

/** Returns the bans that have not ended, by key. */
export async function readBans({ kv }: Client): Promise<ReadonlyMap<string, Bans>> {
	// A token without the permission gets an empty list, but an error for a single key.
	const [{ value }] = await Promise.all([kv.list(routeKeys.bans), kv.get(routeKeys.bans)]);
	return new Map(value.map((pair) => [pair.Key, activeBans(pair)]));
}

/** Error: `BANS_TOO_MANY`. */
export async function addBans(client: Client, networks: readonly string[], endMs: number): Promise<void> {
	const byKey = new Map<string, string[]>();
	for (const network of networks) {
		const key = keyOf(network);
		if (!byKey.has(key)) byKey.set(key, []);
		byKey.get(key)?.push(network);
	}
	let added = 0;
	for (const [key, own] of byKey) {
		await changeKey(client, key, (bans) => {
			for (const network of own) bans.set(network, endMs);
			if (bans.size <= bansPerKeyMax) return;
			const limit = `the list is limited to about ${keyCount * bansPerKeyMax}; remove some, or ban wider networks`;
			throw new DiscoError("BANS_TOO_MANY", `banned only ${added} of ${networks.length} networks, because ${limit}`);
		});
		added += own.length;
	}
}

/** Removes networks from those of the `stored` keys that have them. */
export async function removeBans(
	client: Client,
	networks: ReadonlySet<string>,
	stored: ReadonlyMap<string, Bans>,
): Promise<void> {
	for (const [key, present] of stored) {
		const own = [...present.keys()].filter((network) => networks.has(network));
		if (own.length === 0) continue;
		await changeKey(client, key, (bans) => {
			for (const network of own) bans.delete(network);
		});
	}
}

/** Repeats the change if another command has written the key meanwhile. It also removes the bans that have ended. */
async function changeKey({ kv }: Client, key: string, change: (bans: Bans) => void): Promise<void> {
	for (;;) {
		const { value: pair } = await kv.get(key);
		const bans = activeBans(pair);
		change(bans);
		const options = { cas: pair?.ModifyIndex ?? 0 };
		if (await (bans.size === 0 ? kv.delete(key, options) : kv.put(key, bansText(bans, 0), options))) return;
	}
}
