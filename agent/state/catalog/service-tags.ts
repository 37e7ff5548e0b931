import { compareUtf8 } from "../../../lib/json/index.ts";
import { byteOrderKey } from "../byte-order.ts";
import { patchedList } from "../patched-list.ts";
import type { RecentChanges } from "../recent-changes.ts";
import type { ServiceRecord, TaggedService } from "../records.ts";
import type { ServiceIndex } from "./tables.ts";

/** With more changes than this, sorting the whole list is faster than patching a copy. */
const patchedMax = 512;

/** The catalog data from which the list is built. */
interface Source {
	/** The lowercase names of the recently changed services. */
	readonly changes: RecentChanges;
	/** Returns the indexes of all services that have an instance. */
	readonly services: () => Iterable<ServiceIndex>;
	/** Returns the index of a service, or undefined if it has no instance. */
	readonly getIndex: (foldedName: string) => number | undefined;
	readonly getInstances: (foldedName: string) => readonly ServiceRecord[];
}

/**
 * A service's tags, and its index at the time they were read. `entries` has one element for each capitalization of the
 * service's name, so nearly always just one.
 */
interface CachedTags {
	readonly index: number;
	readonly entries: readonly TaggedService[];
}

/** Caches the list of all services with their tags. After a change, it reloads only the services that have changed. */
export class ServiceTags {
	readonly #source: Source;
	/** Keyed by the service's lowercase name. */
	readonly #cache = new Map<string, CachedTags>();
	#all: readonly TaggedService[] = Object.freeze([]);
	/** The entries that differ from those in `#all`, keyed by sort key. Undefined marks a removed entry. */
	#patches = new Map<string, TaggedService | undefined>();
	/** The position in `Source.changes` up to which `#cache` is current; undefined before the first `read`. */
	#position: number | undefined;

	constructor(source: Source) {
		this.#source = source;
	}

	/** Number of services in the list. */
	get size(): number {
		return this.#all.length;
	}

	/** Returns the lowercase names of the services that `read` has to reload. */
	changed(): string[] {
		const { changes, services, getIndex } = this.#source;
		const recent = this.#position === undefined ? undefined : changes.since(this.#position);
		if (recent !== undefined) return [...recent].filter((name) => this.#cache.get(name)?.index !== getIndex(name));

		// This is the first read, or there were too many changes to track, so compare the index of every service.
		const changed: string[] = [];
		const present = new Set<string>();
		for (const { service, index } of services()) {
			present.add(service);
			if (this.#cache.get(service)?.index !== index) changed.push(service);
		}
		for (const service of this.#cache.keys()) if (!present.has(service)) changed.push(service);
		return changed;
	}

	/** Reloads the tags of one service, so that `read` has less to do. Returns the number of its instances. */
	prepare(name: string): number {
		const { getIndex, getInstances } = this.#source;
		const before = this.#cache.get(name)?.entries ?? [];
		const index = getIndex(name);
		const instances = index === undefined ? [] : getInstances(name);
		// Reuse the cached entries that have not changed, so that they can be compared by identity below.
		const entries = collectTags(instances).map((entry) => before.find((known) => isSameEntry(known, entry)) ?? entry);

		if (index === undefined) this.#cache.delete(name);
		else this.#cache.set(name, { index, entries });

		const isUnchanged = entries.length === before.length && entries.every((entry) => before.includes(entry));
		if (isUnchanged) return instances.length;

		for (const [service] of before) this.#patches.set(byteOrderKey(service), undefined);
		for (const entry of entries) this.#patches.set(byteOrderKey(entry[0]), entry);
		return instances.length;
	}

	/** Returns all services, ordered by name. */
	read(): readonly TaggedService[] {
		for (const name of this.changed()) this.prepare(name);
		this.#position = this.#source.changes.end;
		if (this.#patches.size === 0) return this.#all;

		const all =
			this.#patches.size > patchedMax
				? [...this.#cache.values()].flatMap(({ entries }) => entries).sort(([a], [b]) => compareUtf8(a, b))
				: patchedList(this.#all, this.#patches, ([service]) => byteOrderKey(service));
		this.#patches = new Map();
		this.#all = Object.freeze(all);
		return this.#all;
	}
}

/** Returns the distinct tags of the instances, with one entry for each capitalization of the service's name. */
function collectTags(instances: readonly ServiceRecord[]): readonly TaggedService[] {
	const tagsByName = new Map<string, Set<string>>();
	for (const { service, tags } of instances) {
		const known = tagsByName.get(service) ?? new Set();
		tagsByName.set(service, known);
		for (const tag of tags ?? []) known.add(tag);
	}
	return [...tagsByName].map(([service, tags]) => Object.freeze([service, Object.freeze([...tags])] as const));
}

function isSameEntry([service, tags]: TaggedService, [otherService, otherTags]: TaggedService): boolean {
	return (
		service === otherService &&
		tags.length === otherTags.length &&
		tags.every((tag, position) => tag === otherTags[position])
	);
}
