import { bool, type Infer, i64, string, struct, u64, u64Clamped } from "../../../lib/msgpack/index.ts";

/**
 * The fields of every read request. Durations are in nanoseconds. Throughout `wire/`, field names and their order match
 * Consul's.
 */
export const queryOptions = {
	Token: string,
	MinQueryIndex: u64Clamped,
	MaxQueryTime: i64,
	AllowStale: bool,
	RequireConsistent: bool,
	UseCache: bool,
	/**
	 * Clamped, because DNS by default accepts data that is ten years old, which is more nanoseconds than a JavaScript
	 * number can hold exactly.
	 */
	MaxStaleDuration: u64Clamped,
	MaxAge: u64Clamped,
	MustRevalidate: bool,
	StaleIfError: u64Clamped,
	Filter: string,
	AllowNotModifiedResponse: bool,
};
export type QueryOptions = Infer<ReturnType<typeof struct<typeof queryOptions>>>;

/** The fields of every reply to a read. */
export const queryMeta = {
	Index: u64,
	LastContact: i64,
	KnownLeader: bool,
	ConsistencyLevel: string,
	NotModified: bool,
	Backend: i64,
	ResultsFilteredByACLs: bool,
};
export type QueryMeta = Infer<ReturnType<typeof struct<typeof queryMeta>>>;

/** The node on whose behalf a query is made. Results are sorted by distance from it. */
export const querySource = struct({
	Datacenter: string,
	Segment: string,
	Node: string,
	NodePartition: string,
	Ip: string,
});

export const raftIndex = { CreateIndex: u64, ModifyIndex: u64 };

export const empty = struct({});

export const datacenterRequest = struct({ Datacenter: string, ...queryOptions });
