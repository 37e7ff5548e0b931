import type { Consumer, RouteTrafficDetail, Tool, Trace, Use } from "../../../../lib/api/index.ts";
import { withoutPause } from "../../../../lib/async/steps.ts";
import { routeKeys } from "../../../../lib/routes/index.ts";
import { isOfMachine } from "./operator-rules.ts";
import { agentRead, keyRead, keyWrite, nodeRead, nodeWrite, type Requester, serviceRead } from "./requester.ts";
import type { FamilyRules } from "./rule.ts";
import { withView } from "./shown.ts";

const subjects = { service: serviceRead, node: nodeRead, key: keyRead, prefix: keyRead } as const;

const keyPath = "/v1/kv/";

/**
 * Returns whether a consumer's request path is safe to show: it contains no key, a key that the caller has already
 * supplied, or a key that the caller may read.
 */
function mayReadRequest(by: Requester, request: string, { Name }: Use): boolean {
	const key = request.startsWith(keyPath) ? request.slice(keyPath.length) : "";
	return Name.startsWith(key) || by.may(keyRead, key);
}

/** Hides a consumer's service and host if the caller may not read them. */
function shownConsumer(by: Requester, consumer: Consumer): Consumer {
	const { Service, Host, Node, Address } = consumer;
	const mayReadService = Service === "" || by.may(serviceRead, Service);
	const mayReadHost = Host === Node || Host === Address || by.may(nodeRead, Host);
	if (mayReadService && mayReadHost) return consumer;
	return { ...consumer, Service: mayReadService ? Service : "", Host: mayReadHost ? Host : Address };
}

/** Removes the steps that ran on agents that the caller may not read. */
function shownTrace(by: Requester, trace: Trace): Trace {
	const steps = trace.Steps.filter(({ Name, Node: node }) => Name === "raft" || by.may(agentRead, node));
	return steps.length === trace.Steps.length ? trace : { ...trace, Steps: steps };
}

/**
 * Removes a route unless the caller may read its service and all of its nodes, because a route's problems mention
 * instances.
 */
export function withReadableRoutes(tool: Tool, mayRead: (resource: "service" | "node", name: string) => boolean): Tool {
	const routes = tool.Routes?.filter(
		({ Service, Instances }) =>
			mayRead("service", Service) && Instances.every(({ Node: node }) => mayRead("node", node)),
	);
	return routes === undefined || routes.length === tool.Routes?.length ? tool : { ...tool, Routes: routes };
}

/** Keeps only the states of a tool's files, because the other fields contain key names and possibly values. */
function withoutFileDetails(tool: Tool): Tool {
	const blank = { Name: "", Destination: "", WaitsFor: [], Uses: [], ChangedAt: "", Cause: "", Error: "", Diff: "" };
	return { ...tool, Files: tool.Files.map(({ State }) => ({ ...blank, State })) };
}

function readsAnyService(by: Requester): boolean {
	if (by.may(serviceRead, "")) return true;
	const { value: services } = withoutPause(by.deps.state.allServices(undefined));
	return services.some(([first]) => first !== undefined && by.may(serviceRead, first.service.service));
}

/** Rejects a caller that could not see anything, because each query causes work on the balancers. */
function requireAnyService(by: Requester): void {
	if (!readsAnyService(by)) by.require(serviceRead);
}

function mayReadTraffic(by: Requester, { Service, Instances = [], History }: RouteTrafficDetail): boolean {
	const names = History
		? [...History.Instances.map(({ Name }) => Name), ...History.Marks.map(({ Instance }) => Instance)]
		: [];
	const nodes = [...Instances.map(({ Node }) => Node), ...names.map((name) => name.slice(name.lastIndexOf("@") + 1))];
	return by.may(serviceRead, Service) && nodes.every((node) => by.may(nodeRead, node));
}

export const consumerRules: FamilyRules<"consumers"> = {
	// An agent already needs this permission to register its node.
	report: { needs: (by, node) => by.require(nodeWrite, node) },

	list: {
		needs: (by, { Kind, Name }: Use) => by.require(subjects[Kind], Name),
		shows: (by, result, subject) => {
			const readable = result.value.filter(
				({ Node: node, Request: request }) => by.may(nodeRead, node) && mayReadRequest(by, request, subject),
			);
			const value = readable.map((consumer) => shownConsumer(by, consumer));
			const isPartial = value.some((consumer, position) => consumer !== readable[position]);
			return withView(by, result, { value, isPartial: isPartial || value.length < result.value.length });
		},
	},

	traces: {
		needs: (by, { service }: { readonly service?: string }) => by.require(serviceRead, service ?? ""),
		shows: (by, result) => {
			const readable = result.value.filter(
				({ Node: node, Service }) => by.may(nodeRead, node) && by.may(serviceRead, Service),
			);
			const value = readable.map((trace) => shownTrace(by, trace));
			const isPartial = value.some((trace, position) => trace !== readable[position]);
			return withView(by, result, { value, isPartial: isPartial || value.length < result.value.length });
		},
	},

	// Only balancers may write these keys.
	balancerTurn: { needs: (by) => by.require(keyWrite, routeKeys.state) },

	requests: {
		needs: requireAnyService,
		shows: (by, result) => {
			const { Requests, Balancers, Silent } = result.value;
			const nodeName = (node: string) => (by.may(nodeRead, node) ? node : "a hidden node");

			const value = {
				...result.value,
				Requests: Requests.filter(({ Service }) => by.may(serviceRead, Service)).map((request) => ({
					...request,
					Node: nodeName(request.Node),
					Instance: request.Instance.replace(/@([^@]*)$/, (whole, node: string) =>
						by.may(nodeRead, node) ? whole : "",
					),
				})),
				Balancers: Balancers.map((each) => ({
					...each,
					Node: nodeName(each.Node),
					TrustedProxies: by.may(keyWrite, routeKeys.bans) ? each.TrustedProxies : [],
				})),
				Silent: Silent.map(nodeName),
			};

			return withView(by, { ...result, value }, { value, isPartial: value.Requests.length < Requests.length });
		},
	},

	traffic: {
		needs: requireAnyService,
		shows: (by, result) => {
			const { Balancers, Silent } = result.value;
			const nodeName = (node: string) => (by.may(nodeRead, node) ? node : "a hidden node");
			const shown = Balancers.map(({ Node, Routes }) => ({
				Node: nodeName(Node),
				Routes: Routes.filter((route) => mayReadTraffic(by, route)),
			}));

			const value = { Balancers: shown, Silent: Silent.map(nodeName) };
			const isPartial = shown.some(({ Routes }, at) => Routes.length !== Balancers[at]?.Routes.length);
			return withView(by, { ...result, value }, { value, isPartial });
		},
	},

	tools: {
		shows: (by, result) => {
			const seesStates = isOfMachine(by);
			const readable = result.value.flatMap((tool) => {
				if (by.may(agentRead, tool.Node)) return tool;
				return seesStates ? withoutFileDetails(tool) : [];
			});

			const value = readable.map((tool) =>
				withReadableRoutes(tool, (resource, name) => by.may(subjects[resource], name)),
			);

			const isPartial =
				value.some((tool, position) => tool !== readable[position]) || value.length < result.value.length;
			return withView(by, { ...result, value }, { value, isPartial });
		},
	},
};
