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
	readonly infoOf: (name: string) => NodeInfoRecord | undefined;
}

/**
 * Keeps every node with its services and checks, ordered by name. After a change, it asks only for the nodes with a newer index, like
 * `ServiceLists`.
 */
export class NodeList {
	#index = 0;
	#all: readonly NodeInfoRecord[] = Object.freeze([]);
	/** Positions in `#all` by the node's name in lower case. */
	#positions = new Map<string, number>();

	/** Returns the names of the nodes that `read` has to ask for. */
	changed(indexes: Iterable<NodeIndexes>): string[] {
		const changed: string[] = [];
		for (const { node, services, checks } of indexes)
			if (services > this.#index || checks > this.#index) changed.push(node);
		return changed;
	}

	read({ index, count, indexes, names, infoOf }: Source): readonly NodeInfoRecord[] {
		if (index === this.#index) return this.#all;
		const all: NodeInfoRecord[] = [];
		const order: string[] = [];
		for (const { node, services, checks } of indexes()) {
			const at = services <= this.#index && checks <= this.#index ? this.#positions.get(node) : undefined;
			const info = at === undefined ? infoOf(node) : this.#all[at];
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
			this.#all = Object.freeze(names().flatMap((node) => infoOf(node) ?? []));
			this.#positions = new Map();
		}
		return this.#all;
	}
}
