import type {
	BalancerQuestion,
	Consumer,
	RequestLog,
	Tool,
	Trace,
	TrafficQuestion,
	TrafficReport,
} from "../../../../lib/api/index.ts";
import { DiscoError, errorCode, errorMessage } from "../../../../lib/errors.ts";
import { boolean, listOf, number, parseFirstJson, text } from "../../../../lib/json/index.ts";
import {
	routeTrafficBody,
	subjectOf,
	trafficQuestionOf,
	turnBody,
	turnBytesMax,
	turnOf,
} from "../../../datacenter/index.ts";
import type { ConsumerEndpoints, Endpoints } from "../../../endpoints/index.ts";
import { methods } from "../../wire/methods.ts";
import { type ServedMethod, served } from "../../wire/rpc.ts";
import { ask, type Caller, command, servedRead, writeOptionsOf } from "../caller.ts";
import { checkedJson, fieldsOf, recordOf } from "./checked-json.ts";

/** Maximum number of traces in a reply. */
const tracesMax = 1_000;

const fileFields = fieldsOf(text, "Name", "Destination", "State", "ChangedAt");
const consumer = recordOf({
	...fieldsOf(text, "Kind", "Client", "ClientID", "Host", "Address", "Node", "Service", "Request", "Since", "LastSeen"),
	Files: listOf(recordOf(fileFields)),
});

const toolFile = recordOf({
	...fileFields,
	...fieldsOf(text, "Cause", "Error", "Diff"),
	WaitsFor: listOf(text),
	Uses: listOf(recordOf({ Kind: text, Name: text })),
});

const tool = recordOf(
	{
		...fieldsOf(text, "Name", "ID", "Host", "Version", "StartedAt", "Summary", "Node", "Address"),
		Ready: boolean,
		Files: listOf(toolFile),
	},
	{
		Changes: listOf(recordOf({ Service: text })),
		Problems: listOf(
			recordOf(
				{ Code: text, Text: text },
				{ Advice: text, Container: text, Instances: listOf(recordOf({ Service: text, ID: text })) },
			),
		),
	},
);

const step = recordOf({
	...fieldsOf(text, "Name", "Program", "Host", "Node", "Target"),
	StartMs: number,
	DurationMs: number,
});

const trace = recordOf(
	{
		...fieldsOf(text, "ID", "Time", "Kind", "Service", "Instance", "Node", "Check"),
		Index: number,
		TotalMs: number,
		Steps: listOf(step),
	},
	{ Before: text, After: text },
);

const loggedRequest = recordOf({
	...fieldsOf(text, "Time", "Node", "Client", "Method", "Host", "Path", "Route", "Service", "Instance", "Cause"),
	...fieldsOf(number, "Status", "DurationMs"),
});

const requestLog = recordOf({
	Requests: listOf(loggedRequest),
	Cursor: text,
	HasGap: boolean,
	Balancers: listOf(recordOf({ Node: text, Logs: boolean, Bans: boolean, TrustedProxies: listOf(text) })),
	Silent: listOf(text),
});

const trafficQuestion = recordOf({ Routes: listOf(text), Services: listOf(text), View: text }, { Probe: text });
const trafficReport = recordOf({
	Balancers: listOf(recordOf({ Node: text, Routes: listOf(routeTrafficBody) })),
	Silent: listOf(text),
});

const question = recordOf(
	{ Address: text, Route: text, Follow: boolean, ...fieldsOf(number, "ID", "After", "Limit") },
	{ Traffic: trafficQuestion },
);

export function consumersClient(caller: Caller): ConsumerEndpoints {
	return {
		async report(node, encoded, options) {
			await command(caller, methods.reportConsumers, { Node: node, Report: encoded }, options);
		},
		list: ({ Kind, Name }, options) =>
			ask(caller, methods.consumers, {
				fields: { Kind, Name },
				options,
				take: ({ Consumers }) => checkedJson<readonly Consumer[]>(Consumers, listOf(consumer)),
			}).catch(explainUnknown),
		requests: (fields, options) =>
			ask(caller, methods.requestLog, {
				fields,
				options,
				take: ({ Log }) => checkedJson<RequestLog>(Log, requestLog),
			}).catch(explainUnknown),
		traffic: (asked, options) =>
			ask(caller, methods.traffic, {
				fields: { Question: JSON.stringify(asked) },
				options,
				take: ({ Traffic }) => checkedJson<TrafficReport>(Traffic, trafficReport),
			}).catch(explainUnknown),
		balancerTurn: (node, turn, options) =>
			ask(caller, methods.balancerTurn, {
				fields: { Node: node, Turn: JSON.stringify(turn) },
				options,
				take: ({ Question }) => (Question === "" ? null : checkedJson<BalancerQuestion>(Question, question)),
			}).catch(explainUnknown),
		tools: (options) =>
			ask(caller, methods.tools, {
				fields: {},
				options,
				take: ({ Tools }) => checkedJson<readonly Tool[]>(Tools, listOf(tool)),
			}).catch(explainUnknown),
		traces: ({ service = "", sinceMs = 0, limit }, options) =>
			ask(caller, methods.traces, {
				fields: { Service: service, SinceMs: sinceMs, Limit: limit },
				options,
				take: ({ Traces }) => checkedJson<readonly Trace[]>(Traces, listOf(trace)),
			}).catch(explainUnknown),
	};
}

/** Turns the error for an unknown RPC method into a readable one, and rethrows any other error. */
function explainUnknown(error: unknown): never {
	if (errorCode(error) !== "RPC_FAILED" || !errorMessage(error).startsWith("rpc: can't find")) throw error;
	const text = "the servers run Consul or an older disco, so they do not record which programs use them";
	throw new DiscoError("CONSUMERS_UNKNOWN", text, { cause: error });
}

export function consumersServed({ consumers }: Endpoints): ServedMethod[] {
	if (consumers === undefined) return [];
	return [
		served(methods.reportConsumers, async (argument) => {
			await consumers.report(argument.Node, argument.Report, writeOptionsOf(argument));
			return {};
		}),
		servedRead(
			methods.consumers,
			({ Kind, Name }, options) => consumers.list(subjectOf(Kind, Name), options),
			(value) => ({ Consumers: JSON.stringify(value) }),
		),
		servedRead(
			methods.requestLog,
			({ Address, Route, After, Follow, Limit }, options) =>
				consumers.requests({ Address, Route, After, Follow, Limit }, options),
			(value) => ({ Log: JSON.stringify(value) }),
		),
		servedRead(
			methods.traffic,
			async ({ Question }, options) => {
				const { Routes, Services, View, Probe } = checkedJson<TrafficQuestion>(Question, trafficQuestion);
				return consumers.traffic(trafficQuestionOf(Routes, Services, View, Probe), options);
			},
			(value) => ({ Traffic: JSON.stringify(value) }),
		),
		servedRead(
			methods.balancerTurn,
			async ({ Node, Turn }, options) => {
				if (Turn.length > turnBytesMax)
					throw new DiscoError("JSON_INVALID", `a balancer's reply is limited to ${turnBytesMax} bytes`);
				return consumers.balancerTurn(Node, turnOf(turnBody(parseFirstJson(Turn), "")), options);
			},
			(value) => ({ Question: value === null ? "" : JSON.stringify(value) }),
		),
		servedRead(
			methods.tools,
			(_, options) => consumers.tools(options),
			(value) => ({ Tools: JSON.stringify(value) }),
		),
		servedRead(
			methods.traces,
			({ Service, SinceMs, Limit }, options) =>
				consumers.traces(
					{ ...(Service === "" ? {} : { service: Service }), sinceMs: SinceMs, limit: Math.min(Limit, tracesMax) },
					options,
				),
			(value) => ({ Traces: JSON.stringify(value) }),
		),
	];
}
