import { inSlices } from "../../../../lib/async/in-slices.ts";
import { filterGroupsInSteps, flatMapInSteps } from "../../../../lib/async/steps.ts";
import { DiscoError } from "../../../../lib/errors.ts";
import { compareUtf8 } from "../../../../lib/json/index.ts";
import { nodeClock } from "../../../../lib/node/index.ts";
import {
	type Endpoints,
	filterResult,
	type HealthCount,
	type InternalEndpoints,
	type ResultFilters,
} from "../../../endpoints/index.ts";
import type { InstanceRecord, NodeInfoRecord } from "../../../state/index.ts";
import type { WireHealthCount, WireNodeInfo } from "../../wire/catalog-structs.ts";
import { methods } from "../../wire/methods.ts";
import { bindHandler, type ServedMethod } from "../../wire/rpc.ts";
import { isUnknownMethod, unknownMethodPrefix } from "../../wire/unknown-method.ts";
import { type Caller, sendRead, servedRead, toQueryMeta } from "../caller.ts";
import { instanceFromWire, instanceToWire } from "./convert.ts";
import type { EncodedEvent } from "./event.ts";
import { summariesClient, summariesServed } from "./summaries.ts";

/** Returns the endpoints for dumps and summaries of the whole catalog, which send each call to a server. */
export function internalClient(caller: Caller): InternalEndpoints {
	const nodeInfoDecoder = (datacenter: string) => (info: WireNodeInfo) =>
		nodeInfoFromWire(info, datacenter || caller.datacenter);

	const dumps: Pick<InternalEndpoints, "serviceDump" | "nodeDump"> = {
		serviceDump: (options) =>
			sendRead(caller, methods.serviceDump, {
				cacheKey: "",
				fields: {},
				options,
				*extractInSteps({ Nodes }) {
					return groupByService(yield* flatMapInSteps(Nodes ?? [], instanceFromWire));
				},
			}),
		nodeDump: (options) =>
			sendRead(caller, methods.nodeDump, {
				cacheKey: "",
				fields: {},
				options,
				extractInSteps: ({ Dump }) => flatMapInSteps(Dump ?? [], (info) => [nodeInfoDecoder(options.datacenter)(info)]),
			}),
	};

	return {
		...dumps,
		...summariesClient(caller, dumps),
		serviceChanges: (since, options) =>
			sendRead(caller, methods.serviceChanges, {
				fields: { Since: since },
				options,
				extract: ({ IsWhole, Services }) => ({ IsWhole, Services: Services ?? [] }),
			}).catch((error: unknown) => {
				if (!isUnknownMethod(error)) throw error;

				// The server runs Consul or an older disco. An undefined value tells the caller that the method is not
				// supported.
				return { value: undefined, index: 1, knownLeader: true, lastContactMs: 0 };
			}),
		nodeInfo: (name, options) =>
			sendRead(caller, methods.nodeInfo, {
				fields: { Node: name },
				options,
				extract: ({ Dump }) => (Dump ?? []).map(nodeInfoDecoder(options.datacenter))[0],
			}),
		catalogOverview: (options) =>
			sendRead(caller, methods.catalogOverview, {
				fields: {},
				options,
				extract: ({ Nodes, Services, Checks }) => ({
					nodes: (Nodes ?? []).map(countFromWire),
					services: (Services ?? []).map(countFromWire),
					checks: (Checks ?? []).map(countFromWire),
				}),
			}),
	};
}

/**
 * Returns the RPC methods for dumps and summaries of the catalog, and the one that client agents call to fire user
 * events.
 */
export function internalServed(
	{ internal }: Endpoints,
	options: {
		readonly fireEvent?: ((datacenter: string, event: EncodedEvent) => Promise<void>) | undefined;
		readonly filters?: ResultFilters;
	},
): ServedMethod[] {
	const { fireEvent } = options;
	return [
		...(internal === undefined ? [] : dumpsServed(internal, options)),
		bindHandler(methods.eventFire, async ({ Datacenter, Name, Payload, Token }) => {
			if (fireEvent === undefined)
				throw new DiscoError("EVENT_INVALID", "this server cannot send events because gossip is disabled");
			await fireEvent(Datacenter, { name: Name, payload: (Payload ?? new Uint8Array()).slice(), token: Token });
			return toQueryMeta({ index: 1, knownLeader: true, lastContactMs: 0 });
		}),
	];
}

function dumpsServed(internal: InternalEndpoints, { filters }: { readonly filters?: ResultFilters }): ServedMethod[] {
	// `ImportedDump` lists the nodes of peered clusters, which disco does not support.
	const noImports = { ImportedDump: null };
	return [
		...summariesServed(internal),
		servedRead(
			methods.serviceChanges,
			({ Since }, options) => internal.serviceChanges(Since, options),
			(changes) => {
				// The value is undefined if this server forwarded the request to an older leader that does not have the method.
				// Pass the leader's error on to the caller.
				if (changes === undefined)
					throw new DiscoError("RPC_FAILED", `${unknownMethodPrefix} method Disco.ServiceChanges`);
				return changes;
			},
		),
		servedRead(
			methods.nodeInfo,
			({ Node }, options) => internal.nodeInfo(Node, options),
			(found) => ({ ...noImports, Dump: found === undefined ? null : [nodeInfoToWire(found)] }),
		),
		servedRead(
			methods.nodeDump,
			(argument, options) => filterResult(internal.nodeDump(options), argument, filters?.nodeInfo),
			(nodes) => ({ ...noImports, Dump: nodes.map(nodeInfoToWire) }),
		),
		servedRead(
			methods.serviceDump,
			async ({ Filter: expression }, options) => {
				const matchesFilter = expression === "" ? undefined : filters?.instance(expression);
				const reply = await internal.serviceDump(options);
				if (matchesFilter === undefined) return reply;
				return { ...reply, value: await inSlices(filterGroupsInSteps(reply.value, matchesFilter), nodeClock) };
			},
			(services) => ({ Nodes: services.flat().map(instanceToWire), ImportedNodes: null, Gateways: [] }),
		),
		servedRead(
			methods.catalogOverview,
			(_, options) => internal.catalogOverview(options),
			({ nodes, services, checks }) => ({
				Nodes: nodes.map(countToWire),
				Services: services.map(countToWire),
				Checks: checks.map(countToWire),
			}),
		),
	];
}

/** Returns one list for each service, ordered by name. */
function groupByService(instances: readonly InstanceRecord[]): readonly (readonly InstanceRecord[])[] {
	const services = new Map<string, InstanceRecord[]>();
	for (const instance of instances) {
		const group = services.get(instance.service.service);
		if (group === undefined) services.set(instance.service.service, [instance]);
		else group.push(instance);
	}

	return [...services].sort(([a], [b]) => compareUtf8(a, b)).map(([, list]) => list);
}

function nodeInfoFromWire(info: WireNodeInfo, datacenter: string): NodeInfoRecord {
	const { ID: id, Node: node, Address: address, TaggedAddresses: taggedAddresses, Meta: meta, Locality } = info;
	return {
		node: {
			id,
			node,
			address,
			datacenter,
			taggedAddresses,
			meta,
			createIndex: 0,
			modifyIndex: 0,
			...(Locality === undefined ? {} : { locality: Locality }),
		},
		services: (info.Services ?? []).map((service) => ({ ...service, node })),
		checks: info.Checks ?? [],
	};
}

function countToWire({ name, total, passing, warning, critical }: HealthCount): WireHealthCount {
	return { Name: name, Total: total, Passing: passing, Warning: warning, Critical: critical };
}

function countFromWire({ Name, Total, Passing, Warning, Critical }: WireHealthCount): HealthCount {
	return { name: Name, total: Total, passing: Passing, warning: Warning, critical: Critical };
}

function nodeInfoToWire({ node, services, checks }: NodeInfoRecord): WireNodeInfo {
	return {
		ID: node.id,
		Node: node.node,
		Partition: "",
		PeerName: "",
		Address: node.address,
		TaggedAddresses: node.taggedAddresses,
		Meta: node.meta,
		Services: services,
		Checks: checks,
		Locality: node.locality,
	};
}
