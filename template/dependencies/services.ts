import { type Dependency, toFetched, withDatacenter } from "./dependency.ts";
import { byFields, sortedStrings } from "./order.ts";
import { argumentSyntax, buildGrammar, dependencyId, matchArgument, withPrefix } from "./query-text.ts";
import type { ServiceNameRecord } from "./records.ts";

const grammar = buildGrammar(argumentSyntax.query, argumentSyntax.datacenter);

/** Reads the names and tags of all services, sorted by name. Error: `DEPENDENCY_FORMAT`. */
export function servicesDependency(text: string): Dependency {
	const { datacenter } = matchArgument(grammar, text, "catalog.services");
	/**
	 * The records from the last response. The agent responds after every change to any service, usually with the same
	 * names and tags, so unchanged records are reused rather than built and sorted again.
	 */
	let previous: readonly ServiceNameRecord[] = [];
	return {
		kind: "catalog.services",
		id: dependencyId("catalog.services", withPrefix("@", datacenter)),
		async fetch({ client }, options) {
			const response = await client.catalog.services(withDatacenter(options, datacenter));
			previous = updateServiceRecords(response.value, previous);
			return toFetched(response, previous);
		},
	};
}

/**
 * Returns the sorted records for a response. It reuses the records in `previous` that are still up to date, or returns
 * `previous` itself if nothing has changed.
 */
export function updateServiceRecords(
	services: Readonly<Record<string, readonly string[]>>,
	previous: readonly ServiceNameRecord[],
): readonly ServiceNameRecord[] {
	const unchanged = previous.filter(
		({ Name, Tags }) => Object.hasOwn(services, Name) && sameTags(Tags, sortedStrings(services[Name])),
	);
	const names = Object.keys(services);
	if (unchanged.length === previous.length && unchanged.length === names.length) return previous;

	const unchangedNames = new Set(unchanged.map(({ Name }) => Name));
	const added = names
		.filter((name) => !unchangedNames.has(name))
		.map((Name) => ({ Name, Tags: sortedStrings(services[Name]) }));
	return [...unchanged, ...added].sort(byFields(({ Name }) => Name));
}

function sameTags(left: readonly string[], right: readonly string[]): boolean {
	return left.length === right.length && left.every((tag, at) => tag === right[at]);
}
