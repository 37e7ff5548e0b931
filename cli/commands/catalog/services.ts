import type { Client, ReadOptions } from "../../../client/index.ts";
import { formatColumns } from "../../../lib/terminal/columns.ts";
import { requireArguments, simpleCommand } from "../../command.ts";
import { clientFlags, serverFlags, withClient } from "../../input/client-flags.ts";
import { allServices, type HiddenEntries, named } from "../../input/hidden-entries.ts";
import { parseKeyValues } from "../../input/key-values.ts";
import { formatFlags, jsonText, wantsJson } from "../../output/format.ts";

export const catalogServices = simpleCommand({
	usage: "[options]",
	about: "Print the names of the services in the datacenter.",
	examples: ["disco catalog services -tags"],
	flags: {
		...formatFlags,
		node: { kind: "string", usage: "Only services of this node (name or ID)", placeholder: "node" },
		"node-meta": {
			kind: "list",
			usage: "Only services of nodes with this metadata; can be repeated",
			placeholder: "key=value",
		},
		tags: { kind: "bool", usage: "Print the tags, too" },
		...serverFlags,
		...clientFlags,
	},
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 0, "options only");
		const json = wantsJson(values.format);
		const nodeMeta = parseKeyValues(values["node-meta"], "node-meta");

		const services = await withClient(values, io, async (client, read, hidden) => {
			if (values.node !== undefined) return listNodeServices(client, values.node, read, hidden);

			const listed = await client.catalog.services({ ...read, nodeMeta });
			const entries = Object.entries(listed.value);
			if (entries.length === 0) await hidden.refuse(listed, allServices);
			return entries;
		});

		if (services.length === 0) {
			io.stderr("No matching services found\n");
			return 0;
		}

		const sorted = services.toSorted(([a], [b]) => (a < b ? -1 : 1));
		if (json) {
			io.stdout(jsonText(Object.fromEntries(sorted)));
			return 0;
		}

		const rows = sorted.map(([name, tags]) => (values.tags === true ? [name, tags.toSorted().join(",")] : [name]));
		io.stdout(formatColumns(rows));
		return 0;
	},
});

/** Returns the name of each service on a node, together with the tags of all its instances on that node. */
async function listNodeServices(
	client: Client,
	node: string,
	read: ReadOptions,
	hidden: HiddenEntries,
): Promise<(readonly [string, readonly string[]])[]> {
	const found = await client.catalog.node(node, read);
	const services = Object.values(found.value?.Services ?? {});
	if (services.length === 0) await hidden.refuse(found, named("node", found.value?.Node.Node ?? node), allServices);

	const tags = new Map<string, Set<string>>();
	for (const service of services) {
		const serviceTags = tags.get(service.Service) ?? new Set();
		for (const tag of service.Tags) serviceTags.add(tag);
		tags.set(service.Service, serviceTags);
	}

	return [...tags].map(([name, all]) => [name, [...all]] as const);
}
