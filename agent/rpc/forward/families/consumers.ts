import type { Consumer, Tool, Trace } from "../../../../lib/api/index.ts";
import { DiscoError, errorCode, errorMessage } from "../../../../lib/errors.ts";
import { subjectOf } from "../../../datacenter/index.ts";
import type { ConsumerEndpoints, Endpoints } from "../../../endpoints/index.ts";
import { methods } from "../../wire/methods.ts";
import { type ServedMethod, served } from "../../wire/rpc.ts";
import { ask, type Caller, command, servedRead, writeOptionsOf } from "../caller.ts";

/** Maximum number of traces in an answer. */
const tracesMax = 1_000;

export function consumersClient(caller: Caller): ConsumerEndpoints {
	return {
		async report(node, encoded, options) {
			await command(caller, methods.reportConsumers, { Node: node, Report: encoded }, options);
		},
		list: ({ Kind, Name }, options) =>
			ask(caller, methods.consumers, {
				fields: { Kind, Name },
				options,
				take: ({ Consumers }) => JSON.parse(Consumers) as readonly Consumer[],
			}).catch(explainUnknown),
		tools: (options) =>
			ask(caller, methods.tools, {
				fields: {},
				options,
				take: ({ Tools }) => JSON.parse(Tools) as readonly Tool[],
			}).catch(explainUnknown),
		traces: ({ service = "", sinceMs = 0, limit }, options) =>
			ask(caller, methods.traces, {
				fields: { Service: service, SinceMs: sinceMs, Limit: limit },
				options,
				take: ({ Traces }) => JSON.parse(Traces) as readonly Trace[],
			}).catch(explainUnknown),
	};
}

function explainUnknown(error: unknown): never {
	if (errorCode(error) !== "RPC_FAILED" || !errorMessage(error).startsWith("rpc: can't find")) throw error;
	const text = "the servers run Consul or an older disco, which do not record the programs that use them";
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
