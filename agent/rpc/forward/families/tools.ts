import { DiscoError } from "../../../../lib/errors.ts";
import { boolean, listOf, number, parseFirstJson, text } from "../../../../lib/json/index.ts";
import type {
	BalancerQuestion,
	Consumer,
	RequestLog,
	Tool,
	Trace,
	TrafficQuestion,
	TrafficReport,
} from "../../../../protocol/api/index.ts";
import { olderServersText } from "../../../../protocol/api/matched-texts.ts";
import {
	parseSubject,
	parseTrafficQuestion,
	routeTrafficBody,
	toBalancerTurn,
	turnBody,
	turnBytesMax,
} from "../../../datacenter/index.ts";
import type { Endpoints, ToolEndpoints } from "../../../endpoints/index.ts";
import { methods } from "../../wire/methods.ts";
import { bindHandler, type ServedMethod } from "../../wire/rpc.ts";
import { isUnknownMethod } from "../../wire/unknown-method.ts";
import { type Caller, sendRead, sendWrite, servedRead, toWriteOptions } from "../caller.ts";
import { objectWith, parseCheckedJson, typedFields } from "./checked-json.ts";

// Consumers are the programs that use the agents, and tools are disco's own programs among them, such as balancers.
// This file carries their reports, and the queries about them, between agents and servers. The payloads are JSON
// strings, which the decoders below validate.

/** Maximum number of traces in a reply. */
const tracesMax = 1_000;

const fileFields = typedFields(text, "Name", "Destination", "State", "ChangedAt");
const consumerDecoder = objectWith({
	...typedFields(
		text,
		"Kind",
		"Client",
		"ClientID",
		"Host",
		"Address",
		"Node",
		"Service",
		"Request",
		"Since",
		"LastSeen",
	),
	Files: listOf(objectWith(fileFields)),
});

const toolFileDecoder = objectWith({
	...fileFields,
	...typedFields(text, "Cause", "Error", "Diff"),
	WaitsFor: listOf(text),
	Uses: listOf(objectWith({ Kind: text, Name: text })),
});

const toolDecoder = objectWith(
	{
		...typedFields(text, "Name", "ID", "Host", "Version", "StartedAt", "Summary", "Node", "Address"),
		Ready: boolean,
		Files: listOf(toolFileDecoder),
	},
	{
		Changes: listOf(objectWith({ Service: text })),
		Problems: listOf(
			objectWith(
				{ Code: text, Text: text },
				{ Advice: text, Container: text, Instances: listOf(objectWith({ Service: text, ID: text })) },
			),
		),
	},
);

const traceStepDecoder = objectWith({
	...typedFields(text, "Name", "Program", "Host", "Node", "Target"),
	StartMs: number,
	DurationMs: number,
});

const traceDecoder = objectWith(
	{
		...typedFields(text, "ID", "Time", "Kind", "Service", "Instance", "Node", "Check"),
		Index: number,
		TotalMs: number,
		Steps: listOf(traceStepDecoder),
	},
	{ Before: text, After: text },
);

const loggedRequestDecoder = objectWith({
	...typedFields(text, "Time", "Node", "Client", "Method", "Host", "Path", "Route", "Service", "Instance", "Cause"),
	...typedFields(number, "Status", "DurationMs"),
});

const requestLogDecoder = objectWith({
	Requests: listOf(loggedRequestDecoder),
	Cursor: text,
	HasGap: boolean,
	Balancers: listOf(objectWith({ Node: text, Logs: boolean, Bans: boolean, TrustedProxies: listOf(text) })),
	Silent: listOf(text),
});

const trafficQueryDecoder = objectWith(
	{ Routes: listOf(text), Services: listOf(text), View: text },
	{ Probe: text, Uploads: boolean },
);
const trafficReportDecoder = objectWith({
	Balancers: listOf(objectWith({ Node: text, Routes: listOf(routeTrafficBody) })),
	Silent: listOf(text),
});

const balancerQueryDecoder = objectWith(
	{ Address: text, Route: text, Follow: boolean, ...typedFields(number, "ID", "After", "Limit") },
	{ Traffic: trafficQueryDecoder },
);

/** Returns tool endpoints that send each call to a server. */
export function toolsClient(caller: Caller): ToolEndpoints {
	return {
		async report(node, encoded, options) {
			const reply = await sendWrite(caller, methods.reportTools, { Node: node, Report: encoded }, options);
			return reply.Updatable;
		},
		consumers: ({ Kind, Name }, options) =>
			sendRead(caller, methods.consumers, {
				fields: { Kind, Name },
				options,
				extract: ({ Consumers }) => parseCheckedJson<readonly Consumer[]>(Consumers, listOf(consumerDecoder)),
			}).catch(explainUnknownMethod),
		requests: (fields, options) =>
			sendRead(caller, methods.requestLog, {
				fields,
				options,
				extract: ({ Log }) => parseCheckedJson<RequestLog>(Log, requestLogDecoder),
			}).catch(explainUnknownMethod),
		traffic: (query, options) =>
			sendRead(caller, methods.traffic, {
				fields: { Question: JSON.stringify(query) },
				options,
				extract: ({ Traffic }) => parseCheckedJson<TrafficReport>(Traffic, trafficReportDecoder),
			}).catch(explainUnknownMethod),
		// A balancer's long poll: it delivers the result of the previous query (the turn), and waits for the next query.
		balancerTurn: (node, turn, options) =>
			sendRead(caller, methods.balancerTurn, {
				fields: { Node: node, Turn: JSON.stringify(turn) },
				options,
				extract: ({ Question }) =>
					Question === "" ? null : parseCheckedJson<BalancerQuestion>(Question, balancerQueryDecoder),
			}).catch(explainUnknownMethod),
		list: (options) =>
			sendRead(caller, methods.tools, {
				fields: {},
				options,
				extract: ({ Tools }) => parseCheckedJson<readonly Tool[]>(Tools, listOf(toolDecoder)),
			}).catch(explainUnknownMethod),
		traces: ({ service = "", sinceMs = 0, limit }, options) =>
			sendRead(caller, methods.traces, {
				fields: { Service: service, SinceMs: sinceMs, Limit: limit },
				options,
				extract: ({ Traces }) => parseCheckedJson<readonly Trace[]>(Traces, listOf(traceDecoder)),
			}).catch(explainUnknownMethod),
	};
}

/** Turns the error for an unknown RPC method into a readable one, and rethrows any other error. */
function explainUnknownMethod(error: unknown): never {
	if (!isUnknownMethod(error)) throw error;
	const text = `${olderServersText}, so they do not record which programs use the cluster`;
	throw new DiscoError("CONSUMERS_UNKNOWN", text, { cause: error });
}

/** Returns the RPC methods that receive the calls of `toolsClient` on a server. */
export function toolsServed({ tools }: Endpoints): ServedMethod[] {
	if (tools === undefined) return [];
	return [
		bindHandler(methods.reportTools, async (argument) => {
			return { Updatable: await tools.report(argument.Node, argument.Report, toWriteOptions(argument)) };
		}),
		servedRead(
			methods.consumers,
			({ Kind, Name }, options) => tools.consumers(parseSubject(Kind, Name), options),
			(value) => ({ Consumers: JSON.stringify(value) }),
		),
		servedRead(
			methods.requestLog,
			({ Address, Route, After, Follow, Limit }, options) =>
				tools.requests({ Address, Route, After, Follow, Limit }, options),
			(value) => ({ Log: JSON.stringify(value) }),
		),
		servedRead(
			methods.traffic,
			async ({ Question }, options) => {
				const { Routes, Services, View, Probe, Uploads } = parseCheckedJson<TrafficQuestion>(
					Question,
					trafficQueryDecoder,
				);
				return tools.traffic(parseTrafficQuestion(Routes, Services, View, Probe, Uploads), options);
			},
			(value) => ({ Traffic: JSON.stringify(value) }),
		),
		servedRead(
			methods.balancerTurn,
			async ({ Node, Turn }, options) => {
				if (Turn.length > turnBytesMax)
					throw new DiscoError("JSON_INVALID", `a balancer's reply is limited to ${turnBytesMax} bytes`);
				return tools.balancerTurn(Node, toBalancerTurn(turnBody(parseFirstJson(Turn), "")), options);
			},
			(value) => ({ Question: value === null ? "" : JSON.stringify(value) }),
		),
		servedRead(
			methods.tools,
			(_, options) => tools.list(options),
			(value) => ({ Tools: JSON.stringify(value) }),
		),
		servedRead(
			methods.traces,
			({ Service, SinceMs, Limit }, options) =>
				tools.traces(
					{ ...(Service === "" ? {} : { service: Service }), sinceMs: SinceMs, limit: Math.min(Limit, tracesMax) },
					options,
				),
			(value) => ({ Traces: JSON.stringify(value) }),
		),
	];
}
