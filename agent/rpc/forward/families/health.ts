import { flatMapInSteps } from "../../../../lib/async/steps.ts";
import { type Endpoints, filtered, type HealthEndpoints, type ResultFilters } from "../../../endpoints/index.ts";
import type { CheckRecord, InstanceRecord } from "../../../state/index.ts";
import { methods } from "../../wire/methods.ts";
import type { ServedMethod } from "../../wire/rpc.ts";
import { ask, type Caller, servedRead } from "../caller.ts";
import { metaOfFilter } from "./catalog.ts";
import { instanceRecord, wireInstance } from "./convert.ts";
import { nearestFirst } from "./near.ts";
import { metaFilter, serviceFields, tagsOf } from "./service-question.ts";

export function healthClient(caller: Caller): HealthEndpoints {
	return {
		node: (name, options) =>
			ask(caller, methods.nodeChecks, { fields: { Node: name }, options, take: checksOf, cacheKey: "" }),
		checks: (service, options) =>
			ask(caller, methods.serviceChecks, {
				fields: serviceFields(service, options),
				options,
				take: checksOf,
				cacheKey: "",
			}),
		service: (name, options) =>
			ask(caller, methods.healthServiceNodes, {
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
			ask(caller, methods.checksInState, {
				cacheKey: "",
				fields: { State: status, ...metaFilter(options) },
				options,
				take: checksOf,
			}),
		byAddress: (address, options) =>
			ask(caller, methods.serviceNodes, {
				fields: { ServiceAddress: address },
				options,
				take: ({ ServiceNodes }) => ServiceNodes ?? [],
			}),
	};
}

function isPassing({ checks }: InstanceRecord): boolean {
	return checks.every(({ status }) => status === "passing");
}

function checksOf({ HealthChecks }: { readonly HealthChecks: readonly CheckRecord[] | null }): readonly CheckRecord[] {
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
			(argument, options) => filtered(health.node(argument.Node, options), argument, filters?.check),
			wireChecks,
		),
		servedRead(
			methods.serviceChecks,
			async (argument, options) => {
				const { ServiceName, NodeMetaFilters } = argument;
				const asked = health.checks(ServiceName, { ...options, ...metaOfFilter(NodeMetaFilters) });
				const reply = await filtered(asked, argument, filters?.check);
				return nearestFirst(endpoints, argument, reply, ({ node }) => node);
			},
			wireChecks,
		),
		servedRead(
			methods.checksInState,
			async (argument, options) => {
				const { State, NodeMetaFilters } = argument;
				const asked = health.state(State, { ...options, ...metaOfFilter(NodeMetaFilters) });
				const reply = await filtered(asked, argument, filters?.check);
				return nearestFirst(endpoints, argument, reply, ({ node }) => node);
			},
			wireChecks,
		),
		servedRead(
			methods.healthServiceNodes,
			async (argument, options) => {
				const { ServiceName, NodeMetaFilters } = argument;
				const asked = health.service(
					ServiceName,
					Object.assign(options, metaOfFilter(NodeMetaFilters), tagsOf(argument)),
				);

				const isWhole = argument.CallerFilters && (await asked).value.length <= unfilteredMax;
				const reply = await (isWhole ? asked : filtered(asked, argument, filters?.instance));
				return nearestFirst(endpoints, argument, reply, ({ node }) => node.node);
			},
			(instances) => ({ Nodes: instances.map(wireInstance) }),
		),
	];
}

function wireChecks(checks: readonly CheckRecord[]) {
	return { HealthChecks: checks };
}
