import { flatMapInSteps } from "../../../../lib/async/steps.ts";
import { type Endpoints, filterResult, type HealthEndpoints, type ResultFilters } from "../../../endpoints/index.ts";
import type { CheckRecord, InstanceRecord } from "../../../state/index.ts";
import { methods } from "../../wire/methods.ts";
import type { ServedMethod } from "../../wire/rpc.ts";
import { type Caller, sendRead, servedRead } from "../caller.ts";
import { nodeMetaOption } from "./catalog.ts";
import { instanceRecord, wireInstance } from "./convert.ts";
import { nearestFirst } from "./near.ts";
import { metaFilter, requestedTags, serviceFields } from "./service-request.ts";

export function healthClient(caller: Caller): HealthEndpoints {
	return {
		node: (name, options) =>
			sendRead(caller, methods.nodeChecks, { fields: { Node: name }, options, take: checksFromWire, cacheKey: "" }),
		checks: (service, options) =>
			sendRead(caller, methods.serviceChecks, {
				fields: serviceFields(service, options),
				options,
				take: checksFromWire,
				cacheKey: "",
			}),
		service: (name, options) =>
			sendRead(caller, methods.healthServiceNodes, {
				cacheKey: options.passing === true ? "passing" : "",
				fields: Object.assign(serviceFields(name, options), { CallerFilters: options.filter !== undefined }),
				options,
				*takeInSteps({ Nodes }) {
					const all = yield* flatMapInSteps(Nodes ?? [], instanceRecord);
					// Consul's servers also leave it to the agent to filter out instances that are not passing.
					return options.passing === true ? all.filter(isPassing) : all;
				},
			}),
		state: (status, options) =>
			sendRead(caller, methods.checksInState, {
				cacheKey: "",
				fields: { State: status, ...metaFilter(options) },
				options,
				take: checksFromWire,
			}),
		byAddress: (address, options) =>
			sendRead(caller, methods.serviceNodes, {
				fields: { ServiceAddress: address },
				options,
				take: ({ ServiceNodes }) => ServiceNodes ?? [],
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
 * Lists of up to this many instances are sent unfiltered to callers that filter for themselves, so that both agents can
 * cache the whole list.
 */
const unfilteredMax = 32;

export function healthServed(endpoints: Endpoints, { filters }: { readonly filters?: ResultFilters }): ServedMethod[] {
	const { health } = endpoints;
	return [
		servedRead(
			methods.nodeChecks,
			(argument, options) => filterResult(health.node(argument.Node, options), argument, filters?.check),
			wireChecks,
		),
		servedRead(
			methods.serviceChecks,
			async (argument, options) => {
				const { ServiceName, NodeMetaFilters } = argument;
				const pending = health.checks(ServiceName, { ...options, ...nodeMetaOption(NodeMetaFilters) });
				const reply = await filterResult(pending, argument, filters?.check);
				return nearestFirst(endpoints, argument, reply, ({ node }) => node);
			},
			wireChecks,
		),
		servedRead(
			methods.checksInState,
			async (argument, options) => {
				const { State, NodeMetaFilters } = argument;
				const pending = health.state(State, { ...options, ...nodeMetaOption(NodeMetaFilters) });
				const reply = await filterResult(pending, argument, filters?.check);
				return nearestFirst(endpoints, argument, reply, ({ node }) => node);
			},
			wireChecks,
		),
		servedRead(
			methods.healthServiceNodes,
			async (argument, options) => {
				const { ServiceName, NodeMetaFilters } = argument;
				const pending = health.service(
					ServiceName,
					Object.assign(options, nodeMetaOption(NodeMetaFilters), requestedTags(argument)),
				);

				const skipsFilter = argument.CallerFilters && (await pending).value.length <= unfilteredMax;
				const reply = await (skipsFilter ? pending : filterResult(pending, argument, filters?.instance));
				return nearestFirst(endpoints, argument, reply, ({ node }) => node.node);
			},
			(instances) => ({ Nodes: instances.map(wireInstance) }),
		),
	];
}

function wireChecks(checks: readonly CheckRecord[]) {
	return { HealthChecks: checks };
}
