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
} from "../../protocol/api/index.ts";
import type { ReadOptions, Result, WriteOptions } from "./options.ts";

/**
 * Tracks disco's tools, and the other programs that depend on services, nodes and keys. Each agent regularly reports
 * its own to the leader, which keeps them in memory only.
 */
export interface ToolEndpoints {
	/**
	 * Replaces what one agent has reported: its clients and tools, or only its tools. `encoded` is a `ToolReport` as
	 * JSON. Fails with `CONSUMERS_TOO_MANY` if the leader has no room for the report.
	 *
	 * Returns whether the next report may be an update of this one. That is false after an update whose previous
	 * report the leader does not have. The agent then has to send its whole report.
	 */
	report(node: string, encoded: string, options: WriteOptions): Promise<boolean>;
	/** Returns the consumers of a service, node or key, ordered by the time of their first request. */
	consumers(subject: Use, options: ReadOptions): Promise<Result<readonly Consumer[]>>;
	/**
	 * Returns the tools (such as balancers and registrators) that have announced themselves to any agent, ordered by name
	 * and host.
	 */
	list(options: ReadOptions): Promise<Result<readonly Tool[]>>;
	/** Returns traces of how the latest service changes propagated, newest first. */
	traces(question: TraceQuestion, options: ReadOptions): Promise<Result<readonly Trace[]>>;
	/**
	 * Queries all balancers for the requests that they have logged. Fails with `REQUEST_LOG_BUSY` if too many queries are
	 * in progress.
	 */
	requests(question: RequestLogQuestion, options: ReadOptions): Promise<Result<RequestLog>>;
	/** Queries all balancers for the traffic of some routes. Fails with `REQUEST_LOG_BUSY`, like `requests`. */
	traffic(question: TrafficQuestion, options: ReadOptions): Promise<Result<TrafficReport>>;
	/**
	 * A balancer's long poll: delivers its reply to the previous query (from `requests` or `traffic`), and waits for the
	 * next query. Safe to retry. Fails with `REQUEST_LOG_BUSY` if there are too many balancers.
	 */
	balancerTurn(node: string, turn: BalancerTurn, options: ReadOptions): Promise<Result<BalancerQuestion | null>>;
}

/** Selects the changes that `traces` returns. */
export interface TraceQuestion {
	/** Selects the changes of one service. If absent, all services are included. */
	readonly service?: string;
	/** Selects changes after this time, in milliseconds since the Unix epoch. */
	readonly sinceMs?: number;
	/** Selects changes up to this time. Only the server itself sets it. */
	readonly untilMs?: number;
	readonly limit: number;
}
