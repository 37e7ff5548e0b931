import type { Member } from "./member.ts";
import type { QueryOptions, QueryResult } from "./query.ts";

/** A member, and how long it took to acknowledge our query. */
export interface MemberAck {
	readonly member: Member;
	/** Milliseconds since the query; undefined if no ack arrived in time. */
	readonly ackMs: number | undefined;
}

/** Reports which members received a query through gossip and acknowledged it. */
export interface Reachability {
	/** All known members. Failed members and those that left are included, although no ack is expected from them. */
	readonly members: readonly MemberAck[];
	/** Names of nodes that acknowledged the query but are not known members. */
	readonly unknown: readonly string[];
}

/**
 * Sends every member the `_serf_ping` query, which requests only an ack. Resolves when the query times out. Fails like
 * `Messenger.sendQuery`.
 */
export async function queryReachability(
	deps: {
		readonly monotonicMs: () => number;
		readonly members: () => readonly Member[];
		readonly sendQuery: (name: string, payload: Uint8Array, options: QueryOptions) => Promise<QueryResult>;
	},
	options: Pick<QueryOptions, "timeoutMs">,
): Promise<Reachability> {
	const { monotonicMs, members, sendQuery } = deps;
	const acks = new Map<string, number>();

	// Use the status from before the query, so that a member that fails during it is reported as alive without an ack.
	const membersBefore = members();
	const sentMs = monotonicMs();
	await sendQuery("_serf_ping", new Uint8Array(), {
		...options,
		ack: true,
		onAck: (from) => void acks.set(from, monotonicMs() - sentMs),
	});

	const known = new Set([...membersBefore, ...members()].map(({ name }) => name));
	return {
		members: membersBefore.map((member) => ({ member, ackMs: acks.get(member.name) })),
		unknown: [...acks.keys()].filter((name) => !known.has(name)).sort(),
	};
}
