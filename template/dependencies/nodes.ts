import type { NodeRecord } from "../../protocol/api/index.ts";
import { type Dependency, toFetched, withDatacenter } from "./dependency.ts";
import { byFields } from "./order.ts";
import { argumentSyntax, buildGrammar, dependencyId, matchArgument, withPrefix } from "./query-text.ts";
import type { CatalogNodeRecord } from "./records.ts";

const grammar = buildGrammar(argumentSyntax.query, argumentSyntax.datacenter, argumentSyntax.near);

/** Reads all nodes, sorted by name and address, or by round-trip time with `~NEAR`. Error: `DEPENDENCY_FORMAT`. */
export function nodesDependency(text: string): Dependency {
	const { datacenter, near } = matchArgument(grammar, text, "catalog.nodes");
	return {
		kind: "catalog.nodes",
		id: dependencyId("catalog.nodes", withPrefix("@", datacenter), withPrefix("~", near)),
		async fetch({ client }, options) {
			const response = await client.catalog.nodes({
				...withDatacenter(options, datacenter),
				...(near === undefined ? {} : { near }),
			});

			const records = response.value.map(toNodeRecord);
			// With `near`, the agent has already sorted the nodes by round-trip time.
			if (near === undefined) {
				records.sort(
					byFields(
						({ Node }) => Node,
						({ Address }) => Address,
					),
				);
			}

			return toFetched(response, records);
		},
	};
}

/** Returns the fields of a node that templates see. */
export function toNodeRecord(node: NodeRecord): CatalogNodeRecord {
	return {
		ID: node.ID,
		Node: node.Node,
		Address: node.Address,
		Datacenter: node.Datacenter,
		TaggedAddresses: node.TaggedAddresses ?? undefined,
		Meta: node.Meta ?? undefined,
	};
}
