import type { Random } from "../../../lib/env/index.ts";
import { type Announcement, makeRoom, type NodeDirectory, withRoom } from "./node-directory.ts";
import { isGone, type NodeStatus, type PoolNode, statusFromWire, statusToWire } from "./pool-node.ts";

/**
 * One member's view of the nodes. To save memory, there is one array per field, indexed by the number that
 * `NodeDirectory` assigns to each node. That takes about 18 bytes per node, plus a `goneSinceMs` entry for nodes that
 * are dead or have left. States are stored as the wire value plus 1, so that 0 means an unknown node.
 */
class Columns {
	announcements: (Announcement | undefined)[] = [];
	incarnations = new Uint32Array();
	states = new Uint8Array();
	goneSinceMs = new Map<number, number>();
}

/**
 * A live view of a node in the list. Do not keep it past the point where the node may be removed, because its number
 * may be reassigned to another node.
 */
class ListedNode implements PoolNode {
	readonly #columns: Columns;
	readonly #number: number;

	constructor(columns: Columns, number: number) {
		this.#columns = columns;
		this.#number = number;
	}

	get announcement(): Announcement {
		return this.#columns.announcements[this.#number] as Announcement;
	}

	get name(): string {
		return this.announcement.name;
	}

	get incarnation(): number {
		return this.#columns.incarnations[this.#number] as number;
	}

	get status(): NodeStatus {
		return statusFromWire((this.#columns.states[this.#number] as number) - 1) as NodeStatus;
	}

	get goneSinceMs(): number | undefined {
		return this.#columns.goneSinceMs.get(this.#number);
	}

	setAnnouncement(announcement: Announcement): void {
		this.#columns.announcements[this.#number] = announcement;
	}

	setIncarnation(incarnation: number): void {
		this.#columns.incarnations[this.#number] = incarnation;
	}

	/** Changes the status. `nowMs` is monotonic time. */
	setStatus(status: NodeStatus, nowMs: number): void {
		if (status === this.status) return;
		this.#columns.states[this.#number] = 1 + statusToWire(status);
		if (isGone({ status })) this.#columns.goneSinceMs.set(this.#number, nowMs);
		else this.#columns.goneSinceMs.delete(this.#number);
	}
}

/** A node whose fields can change. Only `Members` changes them. */
export type MutableNode = Pick<ListedNode, keyof ListedNode>;

/** All known nodes, and the order in which they are probed. */
export class NodeList {
	readonly directory: NodeDirectory;
	readonly #random: Random;
	readonly #columns = new Columns();
	/** Node numbers in probe order. The first `#size` entries are in use. */
	#order = new Uint32Array();
	#size = 0;
	#probeIndex = 0;

	constructor(random: Random, directory: NodeDirectory) {
		this.#random = random;
		this.directory = directory;
	}

	/** Number of nodes, including those that are dead or have left but have not been removed yet. */
	get size(): number {
		return this.#size;
	}

	get(name: string): MutableNode | undefined {
		const number = this.directory.getNodeNumber(name);
		if (number === undefined) return undefined;

		const isInList = (this.#columns.states[number] ?? 0) !== 0;
		return isInList ? this.#view(number) : undefined;
	}

	/** Iterates over the nodes in probe order. */
	*all(): Generator<PoolNode> {
		for (let at = 0; at < this.#size; at++) yield this.#view(this.#order[at] as number);
	}

	/**
	 * Adds a node that is not in the list. Its status starts as `dead`, so that marking it alive counts as a join. It is
	 * inserted at a random position in the probe order, so that the time until its first probe is bounded (SWIM §4.3).
	 */
	add(announced: Announcement, nowMs: number): MutableNode {
		const number = this.directory.acquire(announced.name);
		const columns = this.#columns;
		makeRoom(columns.announcements, number);
		columns.incarnations = withRoom(columns.incarnations, number);
		columns.states = withRoom(columns.states, number);

		columns.announcements[number] = this.directory.announcement(number, announced);
		columns.incarnations[number] = 0;
		columns.states[number] = 1 + statusToWire("dead");
		columns.goneSinceMs.set(number, nowMs);

		this.#order = withRoom(this.#order, this.#size);
		const at = Math.floor(this.#random.next() * (this.#size + 1));
		this.#order[this.#size] = this.#order[at] as number;
		this.#order[at] = number;
		this.#size++;
		return this.#view(number);
	}

	/** Returns the shared announcement with this content, for a node that is in the list. */
	announcement(announced: Announcement): Announcement {
		return this.directory.announcement(this.directory.getNodeNumber(announced.name) ?? -1, announced);
	}

	/**
	 * Returns the next node in the probe order for which `shouldProbe` is true. After each pass through the list, the
	 * nodes for which `shouldForget` is true are removed and the order is shuffled.
	 */
	nextToProbe(
		shouldProbe: (node: PoolNode) => boolean,
		shouldForget: (node: PoolNode) => boolean,
	): PoolNode | undefined {
		for (let checked = 0; checked <= this.#size; checked++) {
			if (this.#probeIndex >= this.#size) {
				this.#forget(shouldForget);
				this.#shuffle();
				this.#probeIndex = 0;
			}

			if (this.#size === 0) return undefined;
			const node = this.#view(this.#order[this.#probeIndex++] as number);
			if (shouldProbe(node)) return node;
		}
		return undefined;
	}

	/**
	 * Returns up to `count` distinct random nodes for which `isEligible` is true. Like memberlist, it gives up after
	 * three attempts per known node.
	 */
	sample(count: number, isEligible: (node: PoolNode) => boolean): readonly PoolNode[] {
		const chosen: PoolNode[] = [];
		for (let tries = 0; tries < 3 * this.#size && chosen.length < count; tries++) {
			const node = this.#view(this.#order[Math.floor(this.#random.next() * this.#size)] as number);
			if (isEligible(node) && !chosen.some(({ name }) => name === node.name)) chosen.push(node);
		}
		return chosen;
	}

	/**
	 * Replaces this list's content with that of another list that shares its directory, then shuffles the probe order.
	 * Used in simulations that start with a long-established pool.
	 */
	adopt(other: NodeList): void {
		const columns = other.#columns;
		for (let at = 0; at < other.#size; at++) this.directory.retain(other.#order[at] as number);
		for (let at = 0; at < this.#size; at++) this.directory.release(this.#order[at] as number);

		this.#columns.announcements = columns.announcements.slice();
		this.#columns.incarnations = columns.incarnations.slice();
		this.#columns.states = columns.states.slice();
		this.#columns.goneSinceMs = new Map(columns.goneSinceMs);

		this.#order = other.#order.slice();
		this.#size = other.#size;
		this.#shuffle();
	}

	#view(number: number): ListedNode {
		return new ListedNode(this.#columns, number);
	}

	#forget(shouldForget: (node: PoolNode) => boolean): void {
		let keptCount = 0;
		for (let at = 0; at < this.#size; at++) {
			const number = this.#order[at] as number;
			if (shouldForget(this.#view(number))) {
				this.#columns.announcements[number] = undefined;
				this.#columns.states[number] = 0;
				this.#columns.goneSinceMs.delete(number);
				this.directory.release(number);
			} else this.#order[keptCount++] = number;
		}
		this.#size = keptCount;
	}

	/** Shuffles the probe order (Fisher-Yates). */
	#shuffle(): void {
		const order = this.#order;
		for (let last = this.#size - 1; last > 0; last--) {
			const chosen = Math.floor(this.#random.next() * (last + 1));
			const displaced = order[last] as number;
			order[last] = order[chosen] as number;
			order[chosen] = displaced;
		}
	}
}
