import { flatMapInSteps } from "../../../../lib/async/steps.ts";
import { type Endpoints, filterResult, type HealthEndpoints, type ResultFilters } from "../../../endpoints/index.ts";
import type { CheckRecord, InstanceRecord } from "../../../state/index.ts";
import { methods } from "../../wire/methods.ts";
import type { ServedMethod } from "../../wire/rpc.ts";
import { type Caller, sendRead, servedRead } from "../caller.ts";
import { nodeMetaOption } from "./catalog.ts";
import { instanceFromWire, instanceToWire } from "./convert.ts";
import { sortByDistance } from "./near.ts";
import { metaFilter, requestedTags, serviceFields } from "./service-request.ts";

/**
 * Returns health endpoints that send each call to a server. Setting `cacheKey`, even to an empty string, enables the
 * reply cache for a read.
 */
export function healthClient(caller: Caller): HealthEndpoints {
	return {
		node: (name, options) =>
			sendRead(caller, methods.nodeChecks, { fields: { Node: name }, options, extract: checksFromWire, cacheKey: "" }),
		checks: (service, options) =>
			sendRead(caller, methods.serviceChecks, {
				fields: serviceFields(service, options),
				options,
				extract: checksFromWire,
				cacheKey: "",
			}),
		service: (name, options) =>
			sendRead(caller, methods.healthServiceNodes, {
				cacheKey: options.passing === true ? "passing" : "",
				fields: Object.assign(serviceFields(name, options), { CallerFilters: options.filter !== undefined }),
				options,
				*extractInSteps({ Nodes }) {
					const all = yield* flatMapInSteps(Nodes ?? [], instanceFromWire);
					// The request has no field for `passing`, so filter here, as Consul's agents do.
					return options.passing === true ? all.filter(isPassing) : all;
				},
			}),
		state: (status, options) =>
			sendRead(caller, methods.checksInState, {
				cacheKey: "",
				fields: { State: status, ...metaFilter(options) },
				options,
				extract: checksFromWire,
			}),
		byAddress: (address, options) =>
			sendRead(caller, methods.serviceNodes, {
				fields: { ServiceAddress: address },
				options,
				extract: ({ ServiceNodes }) => ServiceNodes ?? [],
			}),
	};
}

function isPassing({ checks }: InstanceRecord): boolean {
	return checks.every(({ status }) => status === "passing");
}

function checksFromWire({
	HealthChecks,
}: {
	readonly HealthChecks: readonly CheckRecord[] | null;
}): readonly CheckRecord[] {
	return HealthChecks ?? [];
}

/**
 * Lists of up to this many instances are sent unfiltered if the caller applies the filter itself (`CallerFilters`). The
 * server and the caller can then cache a single list for all filters.
 */
const unfilteredInstancesMax = 32;

/** Returns the RPC methods that receive the calls of `healthClient` on a server. */
export function healthServed(endpoints: Endpoints, { filters }: { readonly filters?: ResultFilters }): ServedMethod[] {
	const { health } = endpoints;
	return [
		servedRead(
			methods.nodeChecks,
			(argument, options) => filterResult(health.node(argument.Node, options), argument, filters?.check),
			checksToWire,
		),
		servedRead(
			methods.serviceChecks,
			async (argument, options) => {
				const { ServiceName, NodeMetaFilters } = argument;
				const pending = health.checks(ServiceName, { ...options, ...nodeMetaOption(NodeMetaFilters) });
				const reply = await filterResult(pending, argument, filters?.check);
				return sortByDistance(endpoints, argument, reply, ({ node }) => node);
			},
			checksToWire,
		),
		servedRead(
			methods.checksInState,
			async (argument, options) => {
				const { State, NodeMetaFilters } = argument;
				const pending = health.state(State, { ...options, ...nodeMetaOption(NodeMetaFilters) });
				const reply = await filterResult(pending, argument, filters?.check);
				return sortByDistance(endpoints, argument, reply, ({ node }) => node);
			},
			checksToWire,
		),
		servedRead(
			methods.healthServiceNodes,
			async (argument, options) => {
				const { ServiceName, NodeMetaFilters } = argument;
				const pending = health.service(
					ServiceName,
					Object.assign(options, nodeMetaOption(NodeMetaFilters), requestedTags(argument)),
				);

				const skipsFilter = argument.CallerFilters && (await pending).value.length <= unfilteredInstancesMax;
				const reply = await (skipsFilter ? pending : filterResult(pending, argument, filters?.instance));
				return sortByDistance(endpoints, argument, reply, ({ node }) => node.node);
			},
			(instances) => ({ Nodes: instances.map(instanceToWire) }),
		),
	];
}

function checksToWire(checks: readonly CheckRecord[]) {
	return { HealthChecks: checks };
}
