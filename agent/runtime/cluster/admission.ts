import type { Clock } from "../../../lib/env/index.ts";
import { errorMessage } from "../../../lib/errors.ts";
import type { Logger } from "../../../lib/log/index.ts";
import type { Server } from "../../raft/index.ts";
import type { ServerMember } from "./server-member.ts";

/** An answer is used for this long before the server is asked again. */
const askAgainMs = 10_000;

/** Decides which servers of the pool may be added to the cluster. */
export interface Admission {
	/**
	 * Asks servers that are not in the cluster whether they belong to another one, unless they answered recently. It never fails: servers
	 * that do not answer are asked again next time.
	 */
	ask(strangers: readonly ServerMember[]): Promise<void>;
	mayJoin(member: ServerMember): boolean;
}

/**
 * Refuses three kinds of servers, and logs each refused server once. A server with the log of another cluster would lose entries that it
 * has confirmed. A Consul server cannot read disco's log, and a server with another engine does not use it. (Consul itself looks for two members with the tag `bootstrap`.)
 */
export function admission(parts: {
	/** Returns the cluster's servers. */
	readonly own: () => readonly Server[];
	/**
	 * Returns `host:port` of each Raft server that the server at this address knows; empty if it has no log. Fails if it does not answer.
	 */
	readonly peersOf: (address: string) => Promise<readonly string[]>;
	/** Returns the IDs of these servers, or undefined if the version of the server at this address cannot say. */
	readonly peerIdsOf: (address: string) => Promise<readonly string[] | undefined>;
	/** Returns the index of the last entry that the server at this address has applied, or undefined if its version cannot say. */
	readonly appliedIndexOf: (address: string) => Promise<number | undefined>;
	/** Returns the index of the last entry in the cluster's log. */
	readonly lastIndex: () => number;
	/** Returns whether `disco cluster remove` removed the server with this ID. It may still run. */
	readonly isRemoved?: (id: string) => boolean;
	readonly clock: Clock;
	readonly logger: Logger;
}): Admission {
	const { own, peersOf, peerIdsOf, appliedIndexOf, lastIndex, isRemoved = () => false, clock, logger } = parts;
	const responses = new Map<string, { readonly address: string; readonly may: boolean; readonly askedMs: number }>();
	const named = new Set<string>();

	async function ask({ id, name, address, engine }: ServerMember): Promise<void> {
		if (engine === "consul")
			return refuse(id, name, "it is a Consul server, which cannot read disco's log and snapshots");
		if (engine !== "raft") return refuse(id, name, `it keeps its log in ${engine} (engine), and this cluster in Raft`);
		if (isRemoved(id)) return refuse(id, name, "it was removed from the cluster");
		const known = responses.get(id);
		const askedMs = clock.monotonicMs();
		if (known?.address === address && askedMs - known.askedMs < askAgainMs) return;
		try {
			const peers = await peersOf(address);
			const may = peers.length === 0 || ((await isOurs(address, peers)) && !(await isAhead(address)));
			responses.set(id, { address, may, askedMs });
			if (!may)
				refuse(
					id,
					name,
					"it has the data of another cluster. Either it or this server was started with an empty data directory and -bootstrap. Keep both data directories: disco doctor says how to find the right one",
				);
		} catch (error) {
			responses.delete(id);
			logger.debug("a server that joined the pool does not answer yet", { server: name, error: errorMessage(error) });
		}
	}

	/**
	 * Returns whether a server's log began in this cluster: it then knows one of our servers. Servers are compared by their IDs, because a server
	 * with an empty data folder may have begun another cluster at the address of one that the other servers know.
	 */
	async function isOurs(address: string, peers: readonly string[]): Promise<boolean> {
		const ids = await peerIdsOf(address);
		if (ids !== undefined) return own().some(({ id }) => ids.includes(id));
		// Ignore the address of the server itself: if its machine was reinstalled, our configuration still has that address.
		return own().some((server) => server.address !== address && peers.includes(server.address));
	}

	/**
	 * Returns whether a server has applied entries that this cluster does not have. Then this cluster began with an empty log on a server that
	 * kept its ID, and would lose the other one's data.
	 */
	async function isAhead(address: string): Promise<boolean> {
		return ((await appliedIndexOf(address)) ?? 0) > lastIndex();
	}

	function refuse(id: string, name: string, why: string): void {
		if (named.has(id)) return;
		named.add(id);
		logger.error("refused to add a server to the cluster", { server: name, id, why });
	}

	return {
		async ask(strangers) {
			const ids = new Set(strangers.map(({ id }) => id));
			for (const id of responses.keys()) if (!ids.has(id)) responses.delete(id);
			for (const id of named) if (!ids.has(id)) named.delete(id);
			await Promise.all(strangers.map(ask));
		},
		mayJoin: ({ id, address }) => {
			const response = responses.get(id);
			return response?.may === true && response.address === address && !isRemoved(id);
		},
	};
}
