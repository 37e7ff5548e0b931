import type {
	Announcement,
	BalancerQuestion,
	BalancerTurn,
	Consumer,
	RequestLog,
	Tool,
	Trace,
	TrafficQuestion,
	TrafficReport,
} from "../protocol/api/index.ts";
import { type CallOptions, type Requester, v1 } from "./http/request.ts";

/**
 * `/v1/disco` (disco only): the programs that use the registry, such as balancers, registrators and templates. Those
 * that announce their state are called tools.
 */
export interface ConsumersClient {
	/** Lists the programs that depend on a service, a node, a key, or a key prefix. */
	of(
		subject:
			| { readonly service: string }
			| { readonly node: string }
			| { readonly key: string }
			| { readonly prefix: string },
		options?: CallOptions,
	): Promise<readonly Consumer[]>;
	/**
	 * Lists the tools whose announcements have not expired, and the balancers and registrators that have recently stopped
	 * reporting.
	 */
	tools(options?: CallOptions): Promise<readonly Tool[]>;
	/**
	 * Lists the most recent changes to a service, newest first. Each trace shows how long every step took, from the
	 * change until programs picked it up.
	 */
	traces(service: string, options?: CallOptions & { readonly limit?: number }): Promise<readonly Trace[]>;
	/**
	 * Reports the state of a tool. The report expires unless you call this again within the announcement's `ValidMs`
	 * (default: 30 seconds).
	 */
	announce(announcement: Announcement, options?: CallOptions): Promise<void>;
	/** Lists the failed and rejected requests of all balancers. `RequestLogQuestion` describes the options. */
	requests(
		options?: CallOptions & {
			readonly address?: string;
			readonly route?: string;
			readonly after?: string;
			readonly follow?: boolean;
			readonly limit?: number;
		},
	): Promise<RequestLog>;
	/** Reads the traffic of the given routes or services from all balancers. The default view is `counts`. */
	traffic(question: Partial<TrafficQuestion>, options?: CallOptions): Promise<TrafficReport>;
	/**
	 * Used by balancers to serve `requests` through long polling. It sends the balancer's response to the previous query,
	 * and waits a few seconds for the next query. Returns null if none arrives.
	 */
	balancerTurn(turn: BalancerTurn, options?: CallOptions): Promise<BalancerQuestion | null>;
}

export function createConsumersClient(requester: Requester): ConsumersClient {
	const list = async <Item>(path: string, options?: CallOptions, query = {}) => {
		const { body } = await requester.call({ ...options, path, query });
		return JSON.parse(body.toString("utf8")) as readonly Item[];
	};

	return {
		of: (subject, options) => list<Consumer>(v1("disco", "consumers"), options, subject),
		tools: (options) => list<Tool>(v1("disco", "tools"), options),
		traces: (service, { limit, ...options } = {}) => list<Trace>(v1("disco", "traces"), options, { service, limit }),
		async requests({ address, route, after, follow, limit, ...options } = {}) {
			const { body } = await requester.call({
				...options,
				path: v1("disco", "requests"),
				query: { address, route, after, follow, limit },
			});
			return JSON.parse(body.toString("utf8")) as RequestLog;
		},
		async traffic({ Routes: route, Services: service, View: view, Probe: probe, Uploads: uploads }, options) {
			const { body } = await requester.call({
				...options,
				path: v1("disco", "traffic"),
				query: { route, service, view, probe, uploads: uploads ? "true" : undefined },
			});
			return JSON.parse(body.toString("utf8")) as TrafficReport;
		},
		async balancerTurn(turn, options) {
			const { body } = await requester.call({
				...options,
				method: "PUT",
				path: v1("disco", "requests"),
				query: { wait: "5s" },
				json: turn,
			});
			return JSON.parse(body.toString("utf8")) as BalancerQuestion | null;
		},
		async announce(announcement, options) {
			await requester.call({ ...options, method: "PUT", path: v1("disco", "announce"), json: announcement });
		},
	};
}
