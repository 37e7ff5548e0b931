import { sameBytes } from "../../../lib/collections/bytes.ts";
import type { Address } from "../../../lib/env/index.ts";

/** A node's description of itself. It is immutable: a changed description is a new object. */
export interface Announcement {
	readonly name: string;
	readonly address: Address;
	/** The host of `address` in wire format: 4 or 16 bytes. */
	readonly hostBytes: Uint8Array;
	readonly meta: Uint8Array;
	/**
	 * The lowest, highest and current version of memberlist's protocol, followed by the same three for the delegate's.
	 */
	readonly versions: Uint8Array;
}

interface Entry {
	readonly name: string;
	/** The newest announcement. Older ones stay in memory as long as a table still refers to them. */
	announcement: Announcement | undefined;
	refCount: number;
}

/**
 * Stores each node's name and announcement once, however many tables refer to it. Each name is assigned a small number,
 * so that the tables (`NodeList`, `MemberTable`) can store their data in compact arrays, called columns, indexed by
 * that number. The tables of one pool share a directory; in simulations, many members share one.
 */
export class NodeDirectory {
	readonly #numbers = new Map<string, number>();
	readonly #entries: (Entry | undefined)[] = [];
	/** Released numbers that can be reused. */
	readonly #free: number[] = [];
	/** The most recently stored versions, shared because they are identical for nearly all nodes. */
	#versions = new Uint8Array();

	getNodeNumber(name: string): number | undefined {
		return this.#numbers.get(name);
	}

	/**
	 * Returns the name's number, assigning one if necessary, and increments its reference count. The number stays
	 * assigned to the name until `release` has been called for every reference.
	 */
	acquire(name: string): number {
		const known = this.#numbers.get(name);
		const number = known ?? this.#free.pop() ?? this.#entries.length;
		const entry = this.#entries[number] ?? { name, announcement: undefined, refCount: 0 };

		entry.refCount++;
		this.#entries[number] = entry;
		if (known === undefined) this.#numbers.set(name, number);
		return number;
	}

	/** Increments the reference count of a number that is in use. */
	retain(number: number): void {
		const entry = this.#entries[number];
		if (entry !== undefined) entry.refCount++;
	}

	release(number: number): void {
		const entry = this.#entries[number];
		if (entry === undefined || --entry.refCount > 0) return;
		this.#entries[number] = undefined;
		this.#numbers.delete(entry.name);
		this.#free.push(number);
	}

	/**
	 * Returns the stored announcement with this content, so that all tables share one object. If the content is new,
	 * stores a copy and returns that.
	 */
	announcement(number: number, announced: Announcement): Announcement {
		const entry = this.#entries[number];
		const known = entry?.announcement;
		if (known !== undefined && isSame(known, announced)) return known;

		if (!sameBytes(this.#versions, announced.versions)) this.#versions = announced.versions.slice();
		const { name, address, hostBytes, meta } = announced;
		const stored = { name, address, hostBytes: hostBytes.slice(), meta: meta.slice(), versions: this.#versions };
		if (entry !== undefined) entry.announcement = stored;
		return stored;
	}
}

function isSame(a: Announcement, b: Announcement): boolean {
	return (
		a.address.port === b.address.port &&
		sameBytes(a.hostBytes, b.hostBytes) &&
		sameBytes(a.meta, b.meta) &&
		sameBytes(a.versions, b.versions)
	);
}

type Column = Uint8Array | Uint32Array | Float64Array;

/** Returns the column if it is long enough for the index `number`, otherwise a longer copy. */
export function withRoom<T extends Column>(column: T, number: number): T {
	if (number < column.length) return column;
	const longer = new (column.constructor as new (length: number) => T)(grownLength(number));
	longer.set(column);
	return longer;
}

/** Extends an array of objects in place, so that it has the index `number`. */
export function makeRoom<T>(column: (T | undefined)[], number: number): void {
	if (number < column.length) return;
	const length = grownLength(number);
	while (column.length < length) column.push(undefined);
}

/**
 * Returns a column length that is about a quarter more than the index `number` needs, so that adding nodes one by one
 * takes linear time overall.
 */
function grownLength(number: number): number {
	return Math.ceil((number + 1) * 1.25) + 7;
}
