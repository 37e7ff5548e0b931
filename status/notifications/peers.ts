import { createHash } from "node:crypto";

/**
 * The gossip tag in which an agent lists the problems that it has reported, so that other agents do not repeat them.
 * Gossip is used because it needs no token, leader or disk.
 *
 * The value is `GROUP.OPEN.CLOSED`, followed by `+` if not all open problems fit. `GROUP` is a hash of the agent's
 * receivers. `OPEN` and `CLOSED` are the lists in `Claims`: four-character hashes without separators.
 */
export const notifyTag = "notify";

/**
 * The maximum numbers of open and closed problems in the tag. They are small, because all of an agent's tags must fit
 * into 512 bytes.
 */
export const openClaimsMax = 12;
export const closedClaimsMax = 4;

/**
 * The problems that an agent is responsible for. Each is identified by its mark, which is the `shortHash` of its key.
 */
export interface Claims {
	/** The agent will report the end of these problems. */
	readonly open: readonly string[];
	/** The agent has reported the end of these problems on behalf of a failed agent. */
	readonly closed: readonly string[];
	/** Whether the agent has more open problems than fit into its tag. */
	readonly hasMore: boolean;
}

/** The other agents that are alive and have the same receivers. */
export interface Peers {
	readonly claims: ReadonlyMap<string, Claims>;
	/** The number of peers that get the chance to report a problem before this agent does. */
	readonly rank: number;
}

/** Returns a four-character hash. It is short enough for a gossip tag, and too short to reveal a receiver's URL. */
export function shortHash(text: string): string {
	return createHash("sha256").update(text).digest("base64url").slice(0, 4);
}

export function formatNotifyTag(group: string, { open, closed, hasMore }: Claims): string {
	return `${group}.${open.join("")}.${closed.join("")}${hasMore ? "+" : ""}`;
}

interface Member {
	readonly name: string;
	readonly status: "alive" | "leaving" | "left" | "failed";
	readonly tags: Readonly<Record<string, string>>;
}

/**
 * Reads the peers' claims from their tags, and ranks this agent among them. The leader comes first, because it needs no
 * token to see everything. The others follow by name.
 */
export function findPeers(members: readonly Member[], node: string, group: string, leader: string | undefined): Peers {
	const claims = new Map<string, Claims>();
	for (const { name, status, tags } of members) {
		const [peerGroup, open = "", closed = ""] = tags[notifyTag]?.split(".") ?? [];
		if (peerGroup !== group || name === node || status !== "alive") continue;

		const splitMarks = (text: string) => text.match(/.{4}/g) ?? [];
		claims.set(name, { open: splitMarks(open), closed: splitMarks(closed), hasMore: closed.endsWith("+") });
	}

	const rankedAhead = [...claims.keys()].filter((name) => name === leader || name < node);
	return { claims, rank: node === leader ? 0 : rankedAhead.length };
}
