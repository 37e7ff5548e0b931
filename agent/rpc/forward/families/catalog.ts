import { inSlices } from "../../../../lib/async/in-slices.ts";
import { filterInSteps } from "../../../../lib/async/steps.ts";
import { compareUtf8 } from "../../../../lib/json/index.ts";
import { nodeClock } from "../../../../lib/node/index.ts";
import {
	type CatalogEndpoints,
	type Endpoints,
	filterResult,
	type ReadOptions,
	type ResultFilters,
} from "../../../endpoints/index.ts";
import type { InstanceRecord, TaggedService } from "../../../state/index.ts";
import { methods } from "../../wire/methods.ts";
import { bindHandler, type ServedMethod } from "../../wire/rpc.ts";
import { type Caller, sendRead, sendWrite, servedRead, toWriteOptions } from "../caller.ts";
import { withNonNullMeta } from "./convert.ts";
import { sortByDistance } from "./near.ts";
import {
	deregistrationFromWire,
	deregistrationToWire,
	registrationFromWire,
	registrationToWire,
} from "./registration.ts";
import { metaFilter, requestedTags, serviceFields } from "./service-request.ts";

/**
 * Returns catalog endpoints that send each call to a server. An empty `cacheKey` enables the reply cache for a read.
 */
export function catalogClient(caller: Caller): CatalogEndpoints {
	return {
		register: async (registration, options) => {
			await sendWrite(caller, methods.register, registrationToWire(registration), options);
		},
		deregister: async (deregistration, options) => {
			await sendWrite(caller, methods.deregister, deregistrationToWire(deregistration), options);
		},
		datacenters: async () =>
			(await caller.call(methods.datacenters, methods.datacenters.argument.zero, { isRead: true, waitMs: 0 })) ?? [],
		nodes: (options) =>
			sendRead(caller, methods.nodes, {
				cacheKey: "",
				fields: metaFilter(options),
				options,
				extract: ({ Nodes }) => Nodes ?? [],
			}),
		services: (options) =>
			sendRead(caller, methods.services, {
				cacheKey: "",
				fields: metaFilter(options),
				options,
				// Consul's servers send the services in random order.
				extract: ({ Services }) =>
					(Services ?? [])
						.map(([name, tags]): TaggedService => [name, tags ?? []])
						.sort(([a], [b]) => compareUtf8(a, b)),
			}),
		service: (name, options) =>
			sendRead(caller, methods.serviceNodes, {
				cacheKey: "",
				fields: serviceFields(name, options),
				options,
				extract: ({ ServiceNodes }) => ServiceNodes ?? [],
			}),
		node: (name, options) =>
			sendRead(caller, methods.nodeServiceList, {
				cacheKey: "",
				fields: { Node: name },
				options,
				extract: ({ NodeServices: { Node: node, Services } }) =>
					node === null
						? undefined
						: { node, services: (Services ?? []).map((service) => ({ ...service, node: node.node })) },
			}),
	};
}

/** Returns the RPC methods that receive the calls of `catalogClient`, and those of Consul's agents, on a server. */
export function catalogServed(
	endpoints: Endpoints,
	{ datacenter, filters }: { readonly datacenter: string; readonly filters?: ResultFilters },
): ServedMethod[] {
	const { catalog, health } = endpoints;

	const readNode = async (argument: { readonly Node: string; readonly Filter: string }, options: ReadOptions) => {
		const matchesFilter = argument.Filter === "" ? undefined : filters?.service(argument.Filter);
		const reply = await catalog.node(argument.Node, options);
		if (reply.value === undefined || matchesFilter === undefined) return reply;

		const services = await inSlices(filterInSteps(reply.value.services, matchesFilter), nodeClock);
		return { ...reply, value: { ...reply.value, services } };
	};

	return [
		bindHandler(methods.register, async (argument) => {
			await catalog.register(registrationFromWire(argument, datacenter), toWriteOptions(argument));
			return {};
		}),
		bindHandler(methods.deregister, async (argument) => {
			await catalog.deregister(deregistrationFromWire(argument), toWriteOptions(argument));
			return {};
		}),
		bindHandler(methods.datacenters, () => catalog.datacenters()),
		servedRead(
			methods.nodes,
			async (argument, options) => {
				const pending = catalog.nodes({ ...options, ...nodeMetaOption(argument.NodeMetaFilters) });
				const reply = await filterResult(pending, argument, filters?.node);
				return sortByDistance(endpoints, argument, reply, (each) => each.node);
			},
			(nodes) => ({ Nodes: nodes }),
		),
		servedRead(
			methods.services,
			async ({ NodeMetaFilters, Filter: expression }, options) => {
				const matchesFilter = expression === "" ? undefined : filters?.listedService(expression);
				const listOptions = { ...options, ...nodeMetaOption(NodeMetaFilters) };
				const reply = await catalog.services(listOptions);
				if (matchesFilter === undefined) return reply;
				return { ...reply, value: await filterServices(catalog, reply.value, matchesFilter, listOptions) };
			},
			(services) => ({ Services: services }),
		),
		servedRead(
			methods.serviceNodes,
			async (argument, options) => {
				const { ServiceName, ServiceAddress, NodeMetaFilters } = argument;
				// A request selects instances either by their address or by their service's name.
				const pending =
					ServiceAddress === "" || health.byAddress === undefined
						? catalog.service(ServiceName, {
								...options,
								...nodeMetaOption(NodeMetaFilters),
								...requestedTags(argument),
							})
						: health.byAddress(ServiceAddress, options);

				const reply = await filterResult(pending, argument, filters?.catalogService);
				return sortByDistance(endpoints, argument, reply, (each) => each.node.node);
			},
			(instances) => ({ ServiceNodes: instances.map(withNonNullMeta) }),
		),
		// Disco has no service mesh gateways, so the list is always empty. The read only supplies the query metadata and
		// the blocking behavior.
		servedRead(
			methods.gatewayServices,
			({ ServiceName }, options) => catalog.service(ServiceName, options),
			() => ({ Services: null }),
		),
		servedRead(methods.nodeServiceList, readNode, (found) => ({
			NodeServices: { Node: found?.node ?? null, Services: found?.services ?? null },
		})),
		servedRead(methods.nodeServices, readNode, (found) => ({
			NodeServices:
				found === undefined
					? null
					: { Node: found.node, Services: Object.fromEntries(found.services.map((each) => [each.id, each])) },
		})),
	];
}

/**
 * Returns the services that have at least one instance that passes the filter, each with the tags of those instances.
 */
async function filterServices(
	catalog: CatalogEndpoints,
	services: readonly TaggedService[],
	matchesFilter: (instance: InstanceRecord) => boolean,
	options: ReadOptions,
): Promise<readonly TaggedService[]> {
	const matching: TaggedService[] = [];
	for (const [name] of services) {
		const { value } = await catalog.service(name, { ...options, minIndex: 0 });
		const matchingInstances = await inSlices(
			filterInSteps(value, (instance) => instance.service.service === name && matchesFilter(instance)),
			nodeClock,
		);
		if (matchingInstances.length > 0)
			matching.push([name, [...new Set(matchingInstances.flatMap(({ service }) => service.tags ?? []))]]);
	}

	return matching;
}

/** Converts a request's `NodeMetaFilters` to the read option `nodeMeta`. */
export function nodeMetaOption(filters: Readonly<Record<string, string>> | null) {
	return filters === null ? {} : { nodeMeta: filters };
}
