import { fittedColumns, formatPairs } from "../../../lib/terminal/columns.ts";
import type { NodeRecord } from "../../../protocol/api/index.ts";
import { requireArguments, simpleCommand } from "../../command.ts";
import { clientFlags, serverFlags, withClient } from "../../input/client-flags.ts";
import { allNodes, named } from "../../input/hidden-entries.ts";
import { parseKeyValues } from "../../input/key-values.ts";
import { formatFlags, jsonText, wantsJson } from "../../output/format.ts";

export const catalogNodes = simpleCommand({
	usage: "[options]",
	about: "Print the nodes of the datacenter.",
	examples: ["disco catalog nodes -service api", "disco catalog nodes -node-meta rack=r1 -detailed"],
	flags: {
		detailed: { kind: "bool", usage: "Print full IDs, tagged addresses and metadata" },
		...formatFlags,
		filter: { kind: "string", usage: "Print only nodes that match this expression", placeholder: "expression" },
		near: { kind: "string", usage: "Sort by distance from this node", placeholder: "node" },
		"node-meta": {
			kind: "list",
			usage: "Print only nodes with this metadata; can be repeated",
			placeholder: "key=value",
		},
		service: { kind: "string", usage: "Print only nodes with this service", placeholder: "name" },
		...serverFlags,
		...clientFlags,
	},
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 0, "options only");
		const json = wantsJson(values.format);

		const options = {
			...(values.filter === undefined ? {} : { filter: values.filter }),
			...(values.near === undefined ? {} : { near: values.near }),
			nodeMeta: parseKeyValues(values["node-meta"], "node-meta"),
		};
		const nodes = await withClient(values, io, async (client, read, hidden): Promise<readonly NodeRecord[]> => {
			if (values.service === undefined) {
				const listed = await client.catalog.nodes({ ...read, ...options });
				if (listed.value.length === 0) await hidden.refuse(listed, allNodes);
				return listed.value;
			}

			const instances = await client.catalog.service(values.service, { ...read, ...options });
			if (instances.value.length === 0) await hidden.refuse(instances, named("service", values.service), allNodes);

			// This endpoint returns one entry per instance, so reduce them to one per node.
			const byName = new Map(instances.value.map((entry) => [entry.Node, { ...entry, Meta: entry.NodeMeta }]));
			return [...byName.values()];
		});

		if (nodes.length === 0) {
			io.stderr("No matching nodes were found\n");
			return 0;
		}

		if (json) io.stdout(jsonText(nodes));
		else
			io.stdout(
				values.detailed === true ? formatDetailedTable(nodes, io.columns) : formatBriefTable(nodes, io.columns),
			);
		return 0;
	},
});

function formatBriefTable(nodes: readonly NodeRecord[], width: number | undefined): string {
	const rows = nodes.map((node) => [node.Node, node.ID.slice(0, 8), node.Address, node.Datacenter]);
	return fittedColumns([["Node", "ID", "Address", "DC"], ...rows], { width, expendable: ["ID", "DC"] });
}

function formatDetailedTable(nodes: readonly NodeRecord[], width: number | undefined): string {
	const rows = nodes.map((node) => [
		node.Node,
		node.ID,
		node.Address,
		node.Datacenter,
		formatPairs(node.TaggedAddresses),
		formatPairs(node.Meta),
	]);
	const titles = ["Node", "ID", "Address", "DC", "TaggedAddresses", "Meta"];
	return fittedColumns([titles, ...rows], { width, expendable: [] });
}
