import type { InstanceRecord, ReadOptions } from "../endpoints/index.ts";

/** The result of a prepared query. */
export interface PreparedQueryResult {
	/** The service whose instances were found. */
	readonly service: string;
	/** The datacenter that the instances are in. After a failover, it may differ from the one that was queried. */
	readonly datacenter: string;
	/** The instances in answer order, filtered by the query's own health rule. */
	readonly instances: readonly InstanceRecord[];
	/** The query's own TTL; absent if it has none. */
	readonly ttlMs?: number;
}

/** Runs prepared queries for `<name or id>.query.<domain>`. */
export interface PreparedQueries {
	/**
	 * Runs the query. Returns undefined if it does not exist. Fails with the same errors as other reads from `Endpoints`.
	 */
	execute(nameOrId: string, options: ReadOptions): Promise<PreparedQueryResult | undefined>;
}
