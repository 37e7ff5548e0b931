import { withoutPause } from "../../../../lib/async/steps.ts";
import type { Consumer, RouteTrafficDetail, Tool, Trace, Use } from "../../../../protocol/api/index.ts";
import { deploymentKey } from "../../../../protocol/catalog/deployments.ts";
import { routeKeys } from "../../../../protocol/routes/index.ts";
import { withView } from "./filter-results.ts";
import { isMachineToken } from "./operator-rules.ts";
import { agentRead, keyRead, keyWrite, nodeRead, nodeWrite, type Requester, serviceRead } from "./requester.ts";
import type { FamilyRules } from "./rule.ts";

/** The permission that is needed to read each kind of object that a client can use. */
const readPermissions = { service: serviceRead, node: nodeRead, key: keyRead, prefix: keyRead } as const;

const keyPath = "/v1/kv/";

/**
 * Returns whether the caller may see the path of a consumer's request, which can reveal the name of a key. It may if
 * the path is not for a key, if the key is a prefix of the name that the caller asked about (and so already knows), or
 * if the caller may read the key.
 */
function mayReadRequest(requester: Requester, request: string, { Name }: Use): boolean {
	const key = request.startsWith(keyPath) ? request.slice(keyPath.length) : "";
	return Name.startsWith(key) || requester.may(keyRead, key);
}

/**
 * Hides a consumer's service and host name if the caller may not read them. A hidden host name is replaced with the IP
 * address.
 */
function redactConsumer(requester: Requester, consumer: Consumer): Consumer {
	const { Service, Host, Node, Address } = consumer;
	const mayReadService = Service === "" || requester.may(serviceRead, Service);
	const mayReadHost = Host === Node || Host === Address || requester.may(nodeRead, Host);
	if (mayReadService && mayReadHost) return consumer;
	return { ...consumer, Service: mayReadService ? Service : "", Host: mayReadHost ? Host : Address };
}

/**
 * Removes the steps of a trace that ran on agents that the caller may not read. The Raft commit step is always kept.
 */
function redactTrace(requester: Requester, trace: Trace): Trace {
	const steps = trace.Steps.filter(({ Name, Node: node }) => Name === "raft" || requester.may(agentRead, node));
	return steps.length === trace.Steps.length ? trace : { ...trace, Steps: steps };
}

/**
 * Removes routes from a tool's report unless the caller may read the route's service and the nodes of all its
 * instances. The nodes matter because a route's problem descriptions mention its instances. Domains need only the
 * permission for their service.
 */
export function withReadableRoutes(tool: Tool, mayRead: (resource: "service" | "node", name: string) => boolean): Tool {
	const routes = tool.Routes?.filter(
		({ Service, Instances }) =>
			mayRead("service", Service) && Instances.every(({ Node: node }) => mayRead("node", node)),
	);
	const shown = routes === undefined || routes.length === tool.Routes?.length ? tool : { ...tool, Routes: routes };

	const { Domains: domains } = tool;
	const Groups = domains?.Groups.filter(({ Service }) => mayRead("service", Service)) ?? [];
	if (domains === undefined || Groups.length === domains.Groups.length) return shown;
	return { ...shown, Domains: { ...domains, Groups, IsTruncated: true } };
}

/** Removes the containers of the projects whose deployments the caller may not read. */
function withReadableContainers(requester: Requester, tool: Tool): Tool {
	const containers = tool.Containers?.filter(({ Project }) => requester.may(keyRead, deploymentKey(Project, "lock")));
	return containers === undefined || containers.length === tool.Containers?.length
		? tool
		: { ...tool, Containers: containers };
}

/** Keeps only the states of a tool's files, because the other fields contain key names and possibly values. */
function withoutFileDetails({ Changes: _, ...tool }: Tool): Tool {
	const blank = { Name: "", Destination: "", WaitsFor: [], Uses: [], ChangedAt: "", Cause: "", Error: "", Diff: "" };
	return {
		...tool,
		Files: tool.Files.map(({ State, IsUnknown }) => ({ ...blank, State, ...(IsUnknown && { IsUnknown }) })),
	};
}

function mayReadAnyService(requester: Requester): boolean {
	if (requester.may(serviceRead, "")) return true;
	const { value: services } = withoutPause(requester.deps.state.allServices(undefined));
	return services.some(([first]) => first !== undefined && requester.may(serviceRead, first.service.service));
}

/**
 * Rejects a caller that may not read any service. Its result would be empty anyway, and each query causes work on the
 * balancers.
 */
function requireAnyService(requester: Requester): void {
	if (!mayReadAnyService(requester)) requester.require(serviceRead);
}

/** Returns whether the caller may read a route's service and every node that its traffic data mentions. */
function mayReadTraffic(requester: Requester, { Service, Instances = [], History }: RouteTrafficDetail): boolean {
	const historicInstances = History
		? [...History.Instances.map(({ Name }) => Name), ...History.Marks.map(({ Instance }) => Instance)]
		: [];
	// An instance's name ends with `@NODE`.
	const historicNodes = historicInstances.map((name) => name.slice(name.lastIndexOf("@") + 1));

	const nodes = [...Instances.map(({ Node }) => Node), ...historicNodes];
	return requester.may(serviceRead, Service) && nodes.every((node) => requester.may(nodeRead, node));
}

/**
 * The authorization rules for the endpoints that show how the cluster is used: which clients (consumers) read a
 * service, node or key, which of disco's tools are running, and which requests the balancers serve.
 */
export const toolRules: FamilyRules<"tools"> = {
	// An agent already needs this permission to register its node.
	report: { authorize: (requester, node) => requester.require(nodeWrite, node) },

	consumers: {
		authorize: (requester, { Kind, Name }: Use) => requester.require(readPermissions[Kind], Name),
		redact: (requester, result, subject) => {
			const readable = result.value.filter(
				({ Node: node, Request: request }) =>
					requester.may(nodeRead, node) && mayReadRequest(requester, request, subject),
			);
			const value = readable.map((consumer) => redactConsumer(requester, consumer));
			const isRedacted = value.some((consumer, position) => consumer !== readable[position]);
			return withView(requester, result, { value, isPartial: isRedacted || value.length < result.value.length });
		},
	},

	traces: {
		authorize: (requester, { service }: { readonly service?: string }) => requester.require(serviceRead, service ?? ""),
		redact: (requester, result) => {
			const readable = result.value.filter(
				({ Node: node, Service }) => requester.may(nodeRead, node) && requester.may(serviceRead, Service),
			);
			const value = readable.map((trace) => redactTrace(requester, trace));
			const isRedacted = value.some((trace, position) => trace !== readable[position]);
			return withView(requester, result, { value, isPartial: isRedacted || value.length < result.value.length });
		},
	},

	// Only balancers may call this method. They are recognized by their write permission for the routes' state keys.
	balancerTurn: { authorize: (requester) => requester.require(keyWrite, routeKeys.state) },

	requests: {
		authorize: requireAnyService,
		redact: (requester, result) => {
			const { Requests, Balancers, Silent } = result.value;
			const nodeName = (node: string) => (requester.may(nodeRead, node) ? node : "a hidden node");
			// An instance's name ends with `@NODE`. Remove that suffix if the caller may not read the node.
			const instanceName = (instance: string) =>
				instance.replace(/@([^@]*)$/, (suffix, node: string) => (requester.may(nodeRead, node) ? suffix : ""));

			const value = {
				...result.value,
				Requests: Requests.filter(({ Service }) => requester.may(serviceRead, Service)).map((request) => ({
					...request,
					Node: nodeName(request.Node),
					Instance: instanceName(request.Instance),
				})),
				Balancers: Balancers.map((each) => ({
					...each,
					Node: nodeName(each.Node),
					TrustedProxies: requester.may(keyWrite, routeKeys.bans) ? each.TrustedProxies : [],
				})),
				Silent: Silent.map(nodeName),
			};

			return withView(requester, { ...result, value }, { value, isPartial: value.Requests.length < Requests.length });
		},
	},

	traffic: {
		authorize: requireAnyService,
		redact: (requester, result) => {
			const { Balancers, Silent } = result.value;
			const nodeName = (node: string) => (requester.may(nodeRead, node) ? node : "a hidden node");
			const visible = Balancers.map(({ Node, Routes }) => ({
				Node: nodeName(Node),
				Routes: Routes.filter((route) => mayReadTraffic(requester, route)),
			}));

			const value = { Balancers: visible, Silent: Silent.map(nodeName) };
			const isPartial = visible.some(({ Routes }, at) => Routes.length !== Balancers[at]?.Routes.length);
			return withView(requester, { ...result, value }, { value, isPartial });
		},
	},

	list: {
		redact: (requester, result) => {
			// A cluster machine's own token may see the file states of every tool, because `disco status` must work with that
			// token.
			const maySeeStates = isMachineToken(requester);
			const readable = result.value.flatMap((tool) => {
				if (requester.may(agentRead, tool.Node)) return tool;
				return maySeeStates ? withoutFileDetails(tool) : [];
			});

			const value = readable.map((tool) =>
				withReadableRoutes(tool, (resource, name) => requester.may(readPermissions[resource], name)),
			);

			const isPartial =
				value.some((tool, position) => tool !== readable[position]) || value.length < result.value.length;

			// Hidden containers do not make the result partial, because only the check of deployments needs them.
			const shown = value.map((tool) => withReadableContainers(requester, tool));
			return withView(requester, { ...result, value: shown }, { value: shown, isPartial });
		},
	},
};
