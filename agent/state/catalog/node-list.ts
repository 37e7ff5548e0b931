import type { NodeInfoRecord } from "../records.ts";
import type { NodeIndexes } from "./tables.ts";

interface Source {
	/** The newest index of the catalog. */
	readonly index: number;
	readonly count: number;
	/** Returns the indexes of all nodes, ordered by name. */
	readonly indexes: () => Iterable<NodeIndexes>;
	/** Returns the names of all nodes in the same order. */
	readonly names: () => readonly string[];
	readonly getInfo: (name: string) => NodeInfoRecord | undefined;
}

/**
 * Caches every node with its services and checks, ordered by name. Like `ServiceLists`, it reloads only the nodes that
 * have a newer index.
 */
export class NodeList {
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
			if (order.length !== this.#positions.size || order.some((node, at) => this.#positions.get(node) !== at))
				this.#positions = new Map(order.map((node, at) => [node, at]));
		} else {
			// Some nodes have no index record, because they come from an older version's snapshot, so reload all nodes.
			this.#all = Object.freeze(names().flatMap((node) => getInfo(node) ?? []));
			this.#positions = new Map();
		}
		return this.#all;
	}
}
