import { compareUtf8 } from "../../../lib/json/index.ts";
import { foldCase } from "../byte-order.ts";
import type { InstanceRecord } from "../records.ts";
import type { ServiceIndex } from "./tables.ts";

type Instances = readonly InstanceRecord[];

/** The catalog data from which the lists are built. */
interface Source {
	/** The newest index of the catalog. */
	readonly index: number;
	/** Returns the indexes of all services that have an instance. */
	readonly services: () => Iterable<ServiceIndex>;
	readonly getInstances: (foldedName: string) => Instances;
	/** The services for which `getInstances` returns an outdated list, so they must be reloaded next time. */
	readonly outdated: ReadonlySet<string>;
}

/**
 * Caches one list of instances for each service name, ordered by name. After a change, it reloads only the services
 * that have a newer index, because catalogs with thousands of services change many times per second.
 */
export class ServiceLists {
	/** The catalog's index when `#all` was built. */
	#index = 0;
	/** The services whose lists were already outdated at that time. */
	#outdated: ReadonlySet<string> = new Set();
	#all: readonly Instances[] = Object.freeze([]);
	/** Maps a service's lowercase name to one list for each capitalization of that name. */
	#byName = new Map<string, readonly Instances[]>();
	/** The position in `#all` of each name that has only one capitalization. */
	#positions = new Map<string, number>();

	/** Returns the names of the services that `read` has to reload. */
	changed(services: Iterable<ServiceIndex>): string[] {
		const changed: string[] = [];
		for (const { service, index } of services)
			if (index > this.#index || this.#outdated.has(service)) changed.push(service);
		return changed;
	}

	/**
	 * Returns the up-to-date lists. It replaces the lists of changed services in place if possible, and sorts everything
	 * again only if names were added or removed.
	 */
	read(source: Source): readonly Instances[] {
		if (source.index === this.#index && this.#outdated.size === 0) return this.#all;

		const all = [...this.#all];
		let serviceCount = 0;
		let hasSameNames = true;
		for (const { service, index } of source.services()) {
			serviceCount++;
			if (index <= this.#index && !this.#outdated.has(service)) continue;

			const lists = groupByExactName(source.getInstances(service));
			this.#byName.set(service, lists);

			const at = this.#positions.get(service);
			const [list] = lists;
			const isOnlyList = list !== undefined && lists.length === 1;
			if (at !== undefined && isOnlyList && serviceName(list) === serviceName(all[at])) all[at] = list;
			else hasSameNames = false;
		}

		this.#index = source.index;
		this.#outdated = source.outdated;
		// If the counts differ, `#byName` still contains a service that has been removed.
		if (hasSameNames && serviceCount === this.#byName.size) this.#all = Object.freeze(all);
		else this.#rebuild(source.services());
		return this.#all;
	}

	/** Rebuilds the list after names were added or removed. */
	#rebuild(services: Iterable<ServiceIndex>): void {
		this.#byName = new Map([...services].map(({ service }) => [service, this.#byName.get(service) ?? []]));
		const all = [...this.#byName.values()].flat().sort((a, b) => compareUtf8(serviceName(a), serviceName(b)));
		this.#all = Object.freeze(all);
		const positions = all.map((list, at) => [foldCase(serviceName(list)), at] as const);
		this.#positions = new Map(positions.filter(([name]) => this.#byName.get(name)?.length === 1));
	}
}

function serviceName(list: Instances | undefined): string {
	return list?.[0]?.service.service ?? "";
}

/** Returns one list for each capitalization of the name. Nearly all services have only one. */
function groupByExactName(instances: Instances): readonly Instances[] {
	const first = serviceName(instances);
	if (first !== "" && instances.every(({ service }) => service.service === first)) return [instances];
	const names = [...new Set(instances.map(({ service }) => service.service))];
	return names.map((name) => Object.freeze(instances.filter(({ service }) => service.service === name)));
}
