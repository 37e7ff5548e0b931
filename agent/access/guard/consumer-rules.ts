import type { Consumer, Tool, Trace, Use } from "../../../lib/api/index.ts";
import { agentRead, keyRead, nodeRead, nodeWrite, type Requester, serviceRead } from "./requester.ts";
import type { FamilyRules } from "./rule.ts";
import { withView } from "./shown.ts";

const subjects = { service: serviceRead, node: nodeRead, key: keyRead, prefix: keyRead } as const;

const keyPath = "/v1/kv/";

/** Returns whether the path of a request names no other key than the caller did, or one that the caller may read. */
function mayReadRequest(by: Requester, request: string, { Name }: Use): boolean {
	const key = request.startsWith(keyPath) ? request.slice(keyPath.length) : "";
	return Name.startsWith(key) || by.may(keyRead, key);
}

/** Leaves out the service and the host of a consumer if the caller may not read them. */
function shownConsumer(by: Requester, consumer: Consumer): Consumer {
	const { Service, Host, Node, Address } = consumer;
	const mayReadService = Service === "" || by.may(serviceRead, Service);
	const mayReadHost = Host === Node || Host === Address || by.may(nodeRead, Host);
	if (mayReadService && mayReadHost) return consumer;
	return { ...consumer, Service: mayReadService ? Service : "", Host: mayReadHost ? Host : Address };
}

/** Leaves out the steps of programs at agents that the caller may not read. */
function shownTrace(by: Requester, trace: Trace): Trace {
	const steps = trace.Steps.filter(({ Name, Node: node }) => Name === "raft" || by.may(agentRead, node));
	return steps.length === trace.Steps.length ? trace : { ...trace, Steps: steps };
}

/** Leaves out the routes whose service the caller may not read, or one of whose nodes, because their problems name instances. */
function shownTool(by: Requester, tool: Tool): Tool {
	const routes = tool.Routes?.filter(
		({ Service, Instances }) =>
			by.may(serviceRead, Service) && Instances.every(({ Node: node }) => by.may(nodeRead, node)),
	);
	return routes === undefined || routes.length === tool.Routes?.length ? tool : { ...tool, Routes: routes };
}

export const consumerRules: FamilyRules<"consumers"> = {
	// An agent needs this permission to register its node, too.
	report: { needs: (by, node) => by.require(nodeWrite, node) },
	list: {
		needs: (by, { Kind, Name }: Use) => by.require(subjects[Kind], Name),
		shows: (by, answer, subject) => {
			const readable = answer.value.filter(
				({ Node: node, Request: request }) => by.may(nodeRead, node) && mayReadRequest(by, request, subject),
			);
			const value = readable.map((consumer) => shownConsumer(by, consumer));
			const isPartial = value.some((consumer, position) => consumer !== readable[position]);
			return withView(by, answer, { value, isPartial: isPartial || value.length < answer.value.length });
		},
	},
	traces: {
		needs: (by, { service }: { readonly service?: string }) => by.require(serviceRead, service ?? ""),
		shows: (by, answer) => {
			const readable = answer.value.filter(
				({ Node: node, Service }) => by.may(nodeRead, node) && by.may(serviceRead, Service),
			);
			const value = readable.map((trace) => shownTrace(by, trace));
			const isPartial = value.some((trace, position) => trace !== readable[position]);
			return withView(by, answer, { value, isPartial: isPartial || value.length < answer.value.length });
		},
	},
	tools: {
		shows: (by, answer) => {
			const readable = answer.value.filter(({ Node: node }) => by.may(agentRead, node));
			const value = readable.map((tool) => shownTool(by, tool));
			const isPartial = value.some((tool, position) => tool !== readable[position]);
			return withView(by, answer, { value, isPartial: isPartial || value.length < answer.value.length });
		},
	},
};
