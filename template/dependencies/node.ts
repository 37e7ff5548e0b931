import type { CatalogNode } from "../../client/index.ts";
import { type Dependency, toFetched, withDatacenter } from "./dependency.ts";
import { toNodeRecord } from "./nodes.ts";
import { byFields, sortedStrings } from "./order.ts";
import { argumentSyntax, buildGrammar, dependencyId, matchArgument, withPrefix } from "./query-text.ts";
import type { NodeDetailRecord } from "./records.ts";

const grammar = buildGrammar("(?:", argumentSyntax.nodeName, argumentSyntax.query, argumentSyntax.datacenter, ")?");

/**
 * Reads a node and its services, by default the agent's own node. For an unknown node, it returns a record without
 * `Node`. Error: `DEPENDENCY_FORMAT`.
 */
export function nodeDependency(text: string): Dependency {
	const { name, datacenter } = matchArgument(grammar, text, "catalog.node");
	return {
		kind: "catalog.node",
		id: dependencyId("catalog.node", name, withPrefix("@", datacenter)),
		use: name === undefined || datacenter !== undefined ? undefined : { Kind: "node", Name: name },
		async fetch({ client }, options) {
			const nodeName = name ?? (await client.agent.self({ signal: options.signal })).Config.NodeName;
			const response = await client.catalog.node(nodeName, withDatacenter(options, datacenter));
			return toFetched(response, toNodeDetail(response.value));
		},
	};
}

function toNodeDetail(node: CatalogNode | undefined): NodeDetailRecord {
	if (node === undefined) return { Node: undefined, Services: [] };

	const services = Object.values(node.Services).map((service) => ({
		ID: service.ID,
		Service: service.Service,
		Tags: sortedStrings(service.Tags),
		Meta: service.Meta ?? undefined,
		// The API omits port 0.
		Port: service.Port ?? 0,
		Address: service.Address,
		EnableTagOverride: service.EnableTagOverride,
	}));

	services.sort(
		byFields(
			({ Service }) => Service,
			({ ID }) => ID,
		),
	);

	return { Node: toNodeRecord(node.Node), Services: services };
}
