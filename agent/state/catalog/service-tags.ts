import { compareUtf8 } from "../../../lib/json/index.ts";
import { byteOrderKey } from "../byte-order.ts";
import { patchedList } from "../patched-list.ts";
import type { RecentChanges } from "../recent-changes.ts";
import type { ServiceRecord, TaggedService } from "../records.ts";
import type { ServiceIndex } from "./tables.ts";

/** With more changes than this, sorting the whole list is faster than changing a copy. */
const patchedMax = 512;

interface Source {
	/** The names of services, in lower case. */
	readonly changes: RecentChanges;
	/** Returns the indexes of all services that have an instance. */
	readonly services: () => Iterable<ServiceIndex>;
	/** Returns the index of a service, or undefined if it has no instance. */
	readonly indexOf: (foldedName: string) => number | undefined;
	readonly instancesOf: (foldedName: string) => readonly ServiceRecord[];
}

/** The tags of a service, and its index when they were read. Nearly all services have one spelling of their name. */
interface CachedTags {
	readonly index: number;
	readonly entries: readonly TaggedService[];
}

/** Keeps the list of all services with their tags. After a change, it looks only at the services that have changed. */
export class ServiceTags {
	readonly #source: Source;
	/** By the service's name in lower case. */
	readonly #cache = new Map<string, CachedTags>();
	#all: readonly TaggedService[] = Object.freeze([]);
	/** The entries that differ from those in `#all`, by the order of their names. */
	#moved = new Map<string, TaggedService | undefined>();
	/** The position of the newest change that `#cache` contains; undefined before the first `read`. */
	#position: number | undefined;

	constructor(source: Source) {
		this.#source = source;
	}

	/** Number of services in the list. */
	get size(): number {
		return this.#all.length;
	}

	/** Returns the names of the services that `read` has to look at, in lower case. */
	changed(): string[] {
		const { changes, services, indexOf } = this.#source;
		const recent = this.#position === undefined ? undefined : changes.since(this.#position);
		if (recent !== undefined) return [...recent].filter((name) => this.#cache.get(name)?.index !== indexOf(name));
		const changed: string[] = [];
		const present = new Set<string>();
		for (const { service, index } of services()) {
			present.add(service);
			if (this.#cache.get(service)?.index !== index) changed.push(service);
		}
		for (const service of this.#cache.keys()) if (!present.has(service)) changed.push(service);
		return changed;
	}

	/** Does for one service what `read` does for all. Returns the number of its instances. */
	prepare(name: string): number {
		const { indexOf, instancesOf } = this.#source;
		const before = this.#cache.get(name)?.entries ?? [];
		const index = indexOf(name);
		const instances = index === undefined ? [] : instancesOf(name);
		const entries = entriesOf(instances).map((entry) => before.find((known) => isSame(known, entry)) ?? entry);
		if (index === undefined) this.#cache.delete(name);
		else this.#cache.set(name, { index, entries });
		if (entries.length === before.length && entries.every((entry) => before.includes(entry))) return instances.length;
		for (const [service] of before) this.#moved.set(byteOrderKey(service), undefined);
		for (const entry of entries) this.#moved.set(byteOrderKey(entry[0]), entry);
		return instances.length;
	}

	/** Returns all services, ordered by name. */
	read(): readonly TaggedService[] {
		for (const name of this.changed()) this.prepare(name);
		this.#position = this.#source.changes.end;
		if (this.#moved.size === 0) return this.#all;
		const all =
			this.#moved.size > patchedMax
				? [...this.#cache.values()].flatMap(({ entries }) => entries).sort(([a], [b]) => compareUtf8(a, b))
				: patchedList(this.#all, this.#moved, ([service]) => byteOrderKey(service));
		this.#moved = new Map();
		this.#all = Object.freeze(all);
		return this.#all;
	}
}

function entriesOf(instances: readonly ServiceRecord[]): readonly TaggedService[] {
	const tagsOf = new Map<string, Set<string>>();
	for (const { service, tags } of instances) {
		const known = tagsOf.get(service) ?? new Set();
		tagsOf.set(service, known);
		for (const tag of tags ?? []) known.add(tag);
	}
	return [...tagsOf].map(([service, tags]) => Object.freeze([service, Object.freeze([...tags])] as const));
}

function isSame([service, tags]: TaggedService, [otherService, otherTags]: TaggedService): boolean {
	return (
		service === otherService &&
		tags.length === otherTags.length &&
		tags.every((tag, position) => tag === otherTags[position])
	);
}
