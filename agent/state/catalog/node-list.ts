import type { NodeInfoRecord } from "../records.ts";
import type { NodeIndexes } from "./tables.ts";

/** The catalog data from which the list is built. */
interface Source {
	/** The newest index of the catalog. */
	readonly index: number;
	/** The number of nodes in the catalog. */
	readonly count: number;
	/** Returns the indexes of all nodes, ordered by name. */
	readonly indexes: () => Iterable<NodeIndexes>;
	/** Returns the names of all nodes in the same order. */
	readonly names: () => readonly string[];
	readonly getInfo: (name: string) => NodeInfoRecord | undefined;
}

/**
 * Caches every node with its services and checks, ordered by name. After a change, it reloads only the nodes whose
 * indexes are newer than the cached list.
 */
export class NodeList {
	/** The catalog's index when `#all` was built. */
	#index = 0;
	#all: readonly NodeInfoRecord[] = Object.freeze([]);
	/** Maps a node's lowercase name to its position in `#all`. */
	#positions = new Map<string, number>();

	/** Returns the names of the nodes that `read` has to reload. */
	changed(indexes: Iterable<NodeIndexes>): string[] {
		const changed: string[] = [];
		for (const { node, services, checks } of indexes)
			if (services > this.#index || checks > this.#index) changed.push(node);
		return changed;
	}

	/** Returns the up-to-date list, reusing the cached entries of unchanged nodes. */
	read({ index, count, indexes, names, getInfo }: Source): readonly NodeInfoRecord[] {
		if (index === this.#index) return this.#all;

		const all: NodeInfoRecord[] = [];
		const order: string[] = [];
		for (const { node, services, checks } of indexes()) {
			const isUnchanged = services <= this.#index && checks <= this.#index;
			const at = isUnchanged ? this.#positions.get(node) : undefined;
			const info = at === undefined ? getInfo(node) : this.#all[at];
			if (info === undefined) continue;
			all.push(info);
			order.push(node);
		}

		this.#index = index;
		if (all.length === count) {
			this.#all = Object.freeze(all);
			const hasOrderChanged =
				order.length !== this.#positions.size || order.some((node, at) => this.#positions.get(node) !== at);
			if (hasOrderChanged) this.#positions = new Map(order.map((node, at) => [node, at]));
		} else {
			// The loop missed some nodes. Nodes from an older version's snapshot have no index record, so reload all nodes by
			// name.
			this.#all = Object.freeze(names().flatMap((node) => getInfo(node) ?? []));
			this.#positions = new Map();
		}
		return this.#all;
	}
}
