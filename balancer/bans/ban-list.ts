import { type Bans, formatBans, parseBans } from "../../protocol/routes/index.ts";

/**
 * The bans that are stored under one KV key. They are kept as text with one `NETWORK END` line per ban, which takes a
 * fraction of the memory of a `Map`.
 */
export interface BanPart {
	readonly text: string;
	/** The time at which the first of these bans expires, or `Infinity` if none does. */
	readonly nextExpiryAtMs: number;
}

/** The active bans, by KV key. */
export type BanList = ReadonlyMap<string, BanPart>;

export function createBanPart(bans: Bans, nowMs: number): BanPart {
	let nextExpiryAtMs = Number.POSITIVE_INFINITY;
	for (const endMs of bans.values()) if (endMs > nowMs) nextExpiryAtMs = Math.min(nextExpiryAtMs, endMs);
	return { text: formatBans(bans, nowMs), nextExpiryAtMs };
}

/** Removes expired bans. Returns the same list object if none has expired. */
export function withoutExpiredBans(list: BanList, nowMs: number): BanList {
	const withExpired = [...list].filter(([, { nextExpiryAtMs }]) => nextExpiryAtMs <= nowMs);
	if (withExpired.length === 0) return list;

	const rebuilt = withExpired.map(([key, { text }]) => [key, createBanPart(parseBans(text).bans, nowMs)] as const);
	return new Map([...list, ...rebuilt]);
}

export function networksIn(part: BanPart | undefined): readonly string[] {
	return part?.text.match(/^\S+/gm) ?? [];
}

/** Returns the networks to add and to remove, or undefined if there are more than `limit` changes. */
export function diffBans(before: BanList, after: BanList, limit: number) {
	const added: string[] = [];
	const removed: string[] = [];

	for (const key of new Set([...before.keys(), ...after.keys()])) {
		if (before.get(key) === after.get(key)) continue;
		// Networks that are still listed are deleted from `previous`, which leaves the removed ones.
		const previous = new Set(networksIn(before.get(key)));
		for (const network of networksIn(after.get(key))) if (!previous.delete(network)) added.push(network);
		for (const network of previous) removed.push(network);
		if (added.length + removed.length > limit) return undefined;
	}

	// A key that was written by hand may list the same network as another key, so remove a network only if no key lists
	// it any more.
	const isStillBanned = (network: string) =>
		[...after.values()].some(({ text }) => text.startsWith(`${network} `) || text.includes(`\n${network} `));
	return { added, removed: removed.filter((network) => !isStillBanned(network)) };
}
