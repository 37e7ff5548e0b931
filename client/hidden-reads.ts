import type { Client } from "./client.ts";
import type { ReadOptions, ReadResult } from "./http/read.ts";
import { createReadCheck, permissionForAll, permissionForPrefix, type ReadCheckOptions } from "./read-check.ts";

/**
 * Wraps a client so that its lists of services, nodes and keys are never empty merely because the token lacks
 * permission. If an agent whose default policy is deny returns an empty result, the client asks whether the token may
 * read that data. If not, the read fails with `READ_DENIED`, which names the missing permission.
 */
export function refuseHiddenReads(client: Client, checkOptions: ReadCheckOptions): Client {
	const { checkedRead, recordEntry } = createReadCheck(client, checkOptions);

	const { health, catalog, kv } = client;
	const wrapInstancesRead = <Options extends ReadOptions & { tags?: readonly string[]; passing?: boolean }, Value>(
		kind: string,
		read: (name: string, options?: Options) => Promise<ReadResult<Value>>,
		firstEntryName: (value: Value) => string | undefined,
	) => {
		return (name: string, options = {} as Options) =>
			checkedRead(
				instancesReadId(kind, name, options),
				{
					named: { resource: "service", names: [name] },
					entries: permissionForAll("node"),
					isOnlyForExistingEntries: true,
				},
				options,
				(readOptions) => read(name, readOptions),
				firstEntryName,
			);
	};

	return {
		...client,
		health: {
			...health,
			service: wrapInstancesRead("health", health.service, (value) => value[0]?.Node.Node),
			// This batch read does not check empty instance lists. Callers read such services again with `service`, which
			// needs the entry names that are recorded here.
			async services(names, options = {}) {
				const result = await health.services(names, options);
				if (result.deniesByDefault !== true) return result;

				for (const { Service, Instances } of result.value) {
					const lastEntryName = Instances[0]?.Node.Node;
					if (lastEntryName !== undefined)
						recordEntry(instancesReadId("health", Service, options), lastEntryName, options);
				}
				return result;
			},
			connect: wrapInstancesRead("connect", health.connect, (value) => value?.[0]?.Node.Node),
		},
		catalog: {
			...catalog,
			service: wrapInstancesRead("catalog", catalog.service, (value) => value[0]?.Node),
			services: (options = {}) =>
				checkedRead(
					"services",
					{ entries: permissionForAll("service") },
					options,
					catalog.services,
					(value) => Object.keys(value)[0],
				),
			nodes: (options = {}) =>
				checkedRead("nodes", { entries: permissionForAll("node") }, options, catalog.nodes, (value) => value[0]?.Node),
			node: (name, options = {}) =>
				checkedRead(
					`node ${name}`,
					{ named: { resource: "node", names: [name] } },
					options,
					(readOptions) => catalog.node(name, readOptions),
					(value) => value?.Node.Node,
				),
		},
		kv: {
			...kv,
			list: (prefix, options = {}) =>
				checkedRead(
					`keys ${prefix}`,
					{ entries: permissionForPrefix(prefix) },
					options,
					(readOptions) => kv.list(prefix, readOptions),
					(value) => value[0]?.Key,
				),
		},
	};
}

function instancesReadId(
	kind: string,
	name: string,
	options: { tags?: readonly string[]; passing?: boolean; filter?: string | undefined },
): string {
	return JSON.stringify([kind, name, options.tags, options.passing, options.filter]);
}
