import { backendNumber } from "../../protocol/routes/backend-number.ts";
import type { Route } from "../routes/types.ts";

type Entries = Pick<ReadonlyMap<string, string>, "get">;

/** Splits the key of a container's own entry into its IP address and the rest. */
const callKeyPattern = /^call:\/\/([^/]+)\/(.*)$/;

/** Follows the changes of the route map. */
export class AddressChanges {
	/**
	 * The last backend of each address that is rejected because its route has had no instance for its hold time. The
	 * address still belongs to that backend, whose later requests have not used up their own hold time.
	 */
	#vacated: ReadonlyMap<string, string> = new Map();

	/**
	 * Returns the backends that lose an address when the map changes from `before` to `after`, such as the backend of
	 * `/` when `/admin` gets its own route. `keys` are the keys that are added, changed or deleted.
	 */
	findNarrowedBackends(
		keys: readonly string[],
		before: Entries,
		after: Entries,
		routes: Iterable<Pick<Route, "key" | "isAvailable">>,
	): ReadonlySet<string> {
		const wasVacated = this.#vacated;
		const owners = { get: (key: string) => wasVacated.get(key) ?? before.get(key) };

		const vacated = new Map<string, string>();
		for (const { key, isAvailable } of routes) {
			const isRejected = !isAvailable && backendNumber(after.get(key) ?? "") === undefined;
			const owner = isRejected ? owners.get(key) : undefined;
			if (owner !== undefined) vacated.set(key, owner);
		}
		this.#vacated = vacated;

		const nextOwners = { get: (key: string) => vacated.get(key) ?? after.get(key) };
		return compareOwners([...keys, ...wasVacated.keys()], owners, nextOwners);
	}
}

function compareOwners(keys: readonly string[], before: Entries, after: Entries): ReadonlySet<string> {
	const narrowed = new Set<string>();

	for (const key of keys) {
		// A container that has stopped has no requests left.
		const caller = callKeyPattern.exec(key)?.[1];
		if (caller !== undefined && after.get(`caller://${caller}/`) === undefined) continue;

		const [previous, next] = [lookUp(before, key), lookUp(after, key)];
		if (previous === undefined || backendNumber(previous) === undefined) continue;
		if (next !== previous && !next?.startsWith("acme:")) narrowed.add(previous);
	}

	return narrowed;
}

/** Returns the value that a request gets for this key, with the fallbacks of the template's frontends. */
function lookUp(entries: Entries, key: string): string | undefined {
	const url = callKeyPattern.exec(key)?.[2] ?? key;
	const wildcard = url.replace(/(?<=:\/\/)[^./]+/, "*");

	for (const candidate of [key, url, wildcard]) {
		const value = findByPrefix(entries, candidate);
		if (value !== undefined) return value;
	}
	return undefined;
}

/** Returns the value of the longest key that is a prefix. Such a key is equal to `key`, or ends with a slash. */
function findByPrefix(entries: Entries, key: string): string | undefined {
	for (let end = key.length; end > 1; end = key.lastIndexOf("/", end - 2) + 1) {
		const value = entries.get(key.slice(0, end));
		if (value !== undefined) return value;
	}
	return undefined;
}
