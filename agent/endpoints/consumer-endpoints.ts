import type {
	BalancerQuestion,
	BalancerTurn,
	Consumer,
	RequestLog,
	RequestLogQuestion,
	Tool,
	Trace,
	TrafficQuestion,
	TrafficReport,
	Use,
} from "../../lib/api/index.ts";
import type { ReadOptions, Result, WriteOptions } from "./options.ts";

/**
 * The programs that depend on services, nodes and keys. The leader keeps them in memory only, and each agent reports
 * its own regularly.
 */
export interface ConsumerEndpoints {
	/**
	 * Replaces the clients and tools of one agent (`ConsumerReport` as JSON), or only its tools. Fails with
	 * `CONSUMERS_TOO_MANY`.
	 */
	report(node: string, encoded: string, options: WriteOptions): Promise<void>;
	/** Returns the consumers of a service, node or key, ordered by the time of their first request. */
	list(subject: Use, options: ReadOptions): Promise<Result<readonly Consumer[]>>;
	/** Returns the tools that have announced themselves at any agent, ordered by name and host. */
	tools(options: ReadOptions): Promise<Result<readonly Tool[]>>;
	/** Returns traces of how the latest service changes propagated, newest first. */
	traces(question: TraceQuestion, options: ReadOptions): Promise<Result<readonly Trace[]>>;
	/** Asks all balancers for the requests that they have logged. Fails with `REQUEST_LOG_BUSY`. */
	requests(question: RequestLogQuestion, options: ReadOptions): Promise<Result<RequestLog>>;
	/** Asks all balancers for the traffic of some routes. Fails with `REQUEST_LOG_BUSY`. */
	traffic(question: TrafficQuestion, options: ReadOptions): Promise<Result<TrafficReport>>;
	/**
	 * Accepts a balancer's reply to `requests`, and waits for the next question for that balancer. Safe to retry. Fails
	 * with `REQUEST_LOG_BUSY`.
	 */
	balancerTurn(node: string, turn: BalancerTurn, options: ReadOptions): Promise<Result<BalancerQuestion | null>>;
}

export interface TraceQuestion {
	/** Selects the changes of one service. If absent, all services are included. */
	readonly service?: string;
	/** Selects changes after this time, in milliseconds since the Unix epoch. */
	readonly sinceMs?: number;
	/** Selects changes up to this time. Only the server itself sets it. */
	readonly untilMs?: number;
	readonly limit: number;
}
