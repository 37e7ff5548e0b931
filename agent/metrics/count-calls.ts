import { errorCode } from "../../lib/errors.ts";
import type { Metrics } from "../../lib/metrics/index.ts";
import { type Endpoints, wrapMethods } from "../endpoints/index.ts";
import type { ServedMethod } from "../rpc/index.ts";
import type { AgentMetricName } from "./table.ts";

/** Wraps a client agent's endpoints to count its calls to the servers, and how many of them fail. */
export function countClientCalls<Wrapped extends Endpoints>(
	endpoints: Wrapped,
	metrics: Metrics<AgentMetricName>,
): Wrapped {
	const countFailure = (error: unknown) => {
		const code = errorCode(error);
		// A blocking query that its caller has canceled is not a failure.
		if (code !== "WAIT_ABORTED")
			metrics.count(code === "SERVER_OVERLOADED" ? "client.rpc.exceeded" : "client.rpc.failed");
		throw error;
	};

	return wrapMethods(endpoints, (method) => (...parameters) => {
		metrics.count("client.rpc");
		const result = method(...parameters);
		return result instanceof Promise ? result.catch(countFailure) : result;
	});
}

/** Wraps the server port's methods to count their calls. */
export function countServedCalls(
	methods: ReadonlyMap<string, ServedMethod>,
	metrics: Metrics<AgentMetricName>,
): ReadonlyMap<string, ServedMethod> {
	const withCounter = (method: ServedMethod): ServedMethod => ({
		...method,
		handle(argument, call) {
			metrics.count("rpc.request");
			return method.handle(argument, call);
		},
	});

	return new Map([...methods].map(([name, method]) => [name, withCounter(method)]));
}
