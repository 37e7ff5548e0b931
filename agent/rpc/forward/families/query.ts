import { flatMapInSteps } from "../../../../lib/async/steps.ts";
import { DiscoError } from "../../../../lib/errors.ts";
import type { Infer } from "../../../../lib/msgpack/index.ts";
import type { Endpoints, QueryEndpoints, QuerySource } from "../../../endpoints/index.ts";
import { contentOf, newRecord, queryMsgpack } from "../../../structs/index.ts";
import { querySource } from "../../wire/common.ts";
import { methods } from "../../wire/methods.ts";
import { type ServedMethod, served } from "../../wire/rpc.ts";
import { ask, type Caller, command, metaOf, readOptionsOf, servedRead, writeOptionsOf } from "../caller.ts";
import { instanceRecord, wireInstance } from "./convert.ts";

type WireSource = Infer<typeof querySource>;

/** Consul's error text for reading or executing a query that does not exist. */
const notFound = "Query not found";

export function queryClient(caller: Caller): QueryEndpoints {
	return {
		create: (query, options) =>
			command(caller, methods.queryApply, { Op: "create", Query: newRecord({ ...query, id: "" }) }, options),
		async update(query, options) {
			await command(caller, methods.queryApply, { Op: "update", Query: newRecord(query) }, options);
		},
		async delete(id, options) {
			const Query = { ...queryMsgpack.zero, id };
			await command(caller, methods.queryApply, { Op: "delete", Query }, options);
		},
		get: (id, options) =>
			foundOr(
				ask(caller, methods.queryGet, {
					fields: { QueryID: id },
					options,
					take: ({ Queries }) => Queries?.[0],
				}),
			),
		list: (options) =>
			ask(caller, methods.queryList, {
				fields: {},
				options,
				take: ({ Queries }) => Queries ?? [],
			}),
		execute: (idOrName, source, options) =>
			foundOr(
				ask(caller, methods.queryExecute, {
					fields: { QueryIDOrName: idOrName, Limit: source.limit ?? 0, ...wireSource(source, caller.datacenter) },
					options,
					*takeInSteps({ Service, Nodes, DNS, Datacenter, Failovers }) {
						return {
							service: Service,
							instances: yield* flatMapInSteps(Nodes ?? [], instanceRecord),
							dnsTtl: DNS.TTL,
							datacenter: Datacenter,
							failovers: Failovers,
						};
					},
				}),
			),
		instances: (service, limit, options) =>
			ask(caller, methods.queryExecuteRemote, {
				fields: { Query: { ...queryMsgpack.zero, service }, Limit: limit },
				options,
				takeInSteps: ({ Nodes }) => flatMapInSteps(Nodes ?? [], instanceRecord),
			}),
		explain: (idOrName, options) =>
			foundOr(
				ask(caller, methods.queryExplain, {
					fields: { QueryIDOrName: idOrName },
					options,
					take: ({ Query }) => Query,
				}),
			),
	};
}

export function queryServed(
	{ query }: Endpoints,
	{ datacenter: own }: { readonly datacenter: string },
): ServedMethod[] {
	if (query === undefined) return [];

	return [
		served(methods.queryApply, async (argument) => {
			const { Op, Query } = argument;
			const options = writeOptionsOf(argument);
			const content = contentOf(Query ?? queryMsgpack.zero);

			if (Op === "create") {
				if (content.id !== "")
					throw new DiscoError("QUERY_INVALID", "ID must be empty when creating a new prepared query");
				return query.create(content, options);
			}

			if (Op === "update") await query.update(content, options);
			else if (Op === "delete") await query.delete(content.id, options);
			else throw new DiscoError("QUERY_INVALID", `Unknown prepared query operation: ${Op}`);
			return content.id;
		}),
		servedRead(
			methods.queryGet,
			({ QueryID }, options) => query.get(QueryID, options),
			(found) => ({ Queries: [required(found)] }),
		),
		servedRead(
			methods.queryList,
			(_, options) => query.list(options),
			(queries) => ({ Queries: queries }),
		),
		served(methods.queryExecute, async (argument, call) => {
			const { QueryIDOrName, Limit } = argument;
			const source = { ...sourceOf(argument, own), limit: Limit };
			const reply = await query.execute(QueryIDOrName, source, readOptionsOf(argument, call));
			const { service, instances, dnsTtl, datacenter, failovers } = required(reply.value);

			return {
				...metaOf(reply),
				Service: service,
				Nodes: instances.map(wireInstance),
				DNS: { TTL: dnsTtl },
				Datacenter: datacenter,
				PeerName: "",
				Failovers: failovers,
			};
		}),
		served(methods.queryExecuteRemote, async (argument, call) => {
			const { service, dnsTtl } = argument.Query;
			const reply = await query.instances(service, argument.Limit, readOptionsOf(argument, call));

			return {
				...metaOf(reply),
				Service: service.service,
				Nodes: reply.value.map(wireInstance),
				DNS: { TTL: dnsTtl },
				Datacenter: own,
				PeerName: "",
				Failovers: 0,
			};
		}),
		servedRead(
			methods.queryExplain,
			({ QueryIDOrName }, options) => query.explain(QueryIDOrName, options),
			(found) => ({ Query: required(found) }),
		),
	];
}

/** Throws if the query does not exist, because the RPC protocol reports that as an error. */
function required<Value>(value: Value | undefined): Value {
	if (value === undefined) throw new DiscoError("QUERY_NOT_FOUND", notFound);
	return value;
}

async function foundOr<Value>(asked: Promise<Value>): Promise<Value | typeof absent> {
	try {
		return await asked;
	} catch (error) {
		if (!(error instanceof DiscoError) || error.code !== "QUERY_NOT_FOUND") throw error;
		return absent;
	}
}

/** The result that a server's own endpoints return if a query does not exist. */
const absent = { value: undefined, index: 1, knownLeader: true, lastContactMs: 0 } as const;

/**
 * Includes the datacenter with each node, because Consul's servers sort by distance only from nodes in their own
 * datacenter.
 */
function wireSource({ agentNode, near = "", sourceIp = "" }: QuerySource, Datacenter: string) {
	return {
		Source: { ...querySource.zero, Datacenter, Node: near, Ip: sourceIp },
		Agent: { ...querySource.zero, Datacenter, Node: agentNode },
	};
}

/** Omits nodes in other datacenters, because distances from them are unknown. */
function sourceOf(
	{ Source, Agent }: { readonly Source: WireSource; readonly Agent: WireSource },
	own: string,
): QuerySource {
	const nodeOf = ({ Datacenter, Node }: WireSource) => (Datacenter === "" || Datacenter === own ? Node : "");
	return {
		agentNode: nodeOf(Agent),
		...(nodeOf(Source) === "" ? {} : { near: Source.Node }),
		...(Source.Ip === "" ? {} : { sourceIp: Source.Ip }),
	};
}
