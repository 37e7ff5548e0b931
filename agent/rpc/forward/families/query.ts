import { flatMapInSteps } from "../../../../lib/async/steps.ts";
import { DiscoError } from "../../../../lib/errors.ts";
import type { Infer } from "../../../../lib/msgpack/index.ts";
import type { Endpoints, QueryEndpoints, QuerySource } from "../../../endpoints/index.ts";
import { newRecord, queryMsgpack, recordContent } from "../../../structs/index.ts";
import { querySource } from "../../wire/common.ts";
import { methods } from "../../wire/methods.ts";
import { bindHandler, type ServedMethod } from "../../wire/rpc.ts";
import { type Caller, sendRead, sendWrite, servedRead, toQueryMeta, toReadOptions, toWriteOptions } from "../caller.ts";
import { instanceFromWire, instanceToWire } from "./convert.ts";

type WireSource = Infer<typeof querySource>;

/** Consul's error text for reading or executing a query that does not exist. */
const notFoundMessage = "Query not found";

/** Returns the endpoints for prepared queries, which send each call to a server. */
export function queryClient(caller: Caller): QueryEndpoints {
	return {
		create: (query, options) =>
			sendWrite(caller, methods.queryApply, { Op: "create", Query: newRecord({ ...query, id: "" }) }, options),
		async update(query, options) {
			await sendWrite(caller, methods.queryApply, { Op: "update", Query: newRecord(query) }, options);
		},
		async delete(id, options) {
			const Query = { ...queryMsgpack.zero, id };
			await sendWrite(caller, methods.queryApply, { Op: "delete", Query }, options);
		},
		get: (id, options) =>
			catchNotFound(
				sendRead(caller, methods.queryGet, {
					fields: { QueryID: id },
					options,
					extract: ({ Queries }) => Queries?.[0],
				}),
			),
		list: (options) =>
			sendRead(caller, methods.queryList, {
				fields: {},
				options,
				extract: ({ Queries }) => Queries ?? [],
			}),
		execute: (idOrName, source, options) =>
			catchNotFound(
				sendRead(caller, methods.queryExecute, {
					fields: { QueryIDOrName: idOrName, Limit: source.limit ?? 0, ...sourceToWire(source, caller.datacenter) },
					options,
					*extractInSteps({ Service, Nodes, DNS, Datacenter, Failovers }) {
						return {
							service: Service,
							instances: yield* flatMapInSteps(Nodes ?? [], instanceFromWire),
							dnsTtl: DNS.TTL,
							datacenter: Datacenter,
							failovers: Failovers,
						};
					},
				}),
			),
		instances: (service, limit, options) =>
			sendRead(caller, methods.queryExecuteRemote, {
				fields: { Query: { ...queryMsgpack.zero, service }, Limit: limit },
				options,
				extractInSteps: ({ Nodes }) => flatMapInSteps(Nodes ?? [], instanceFromWire),
			}),
		explain: (idOrName, options) =>
			catchNotFound(
				sendRead(caller, methods.queryExplain, {
					fields: { QueryIDOrName: idOrName },
					options,
					extract: ({ Query }) => Query,
				}),
			),
	};
}

/** Returns the RPC methods that receive the calls of `queryClient` on a server. */
export function queryServed(
	{ query }: Endpoints,
	{ datacenter: ownDatacenter }: { readonly datacenter: string },
): ServedMethod[] {
	if (query === undefined) return [];

	return [
		bindHandler(methods.queryApply, async (argument) => {
			const { Op, Query } = argument;
			const options = toWriteOptions(argument);
			const content = recordContent(Query ?? queryMsgpack.zero);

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
			(found) => ({ Queries: [requireFound(found)] }),
		),
		servedRead(
			methods.queryList,
			(_, options) => query.list(options),
			(queries) => ({ Queries: queries }),
		),
		bindHandler(methods.queryExecute, async (argument, call) => {
			const { QueryIDOrName, Limit } = argument;
			const source = { ...sourceFromWire(argument, ownDatacenter), limit: Limit };
			const reply = await query.execute(QueryIDOrName, source, toReadOptions(argument, call));
			const { service, instances, dnsTtl, datacenter, failovers } = requireFound(reply.value);

			return {
				...toQueryMeta(reply),
				Service: service,
				Nodes: instances.map(instanceToWire),
				DNS: { TTL: dnsTtl },
				Datacenter: datacenter,
				PeerName: "",
				Failovers: failovers,
			};
		}),
		bindHandler(methods.queryExecuteRemote, async (argument, call) => {
			const { service, dnsTtl } = argument.Query;
			const reply = await query.instances(service, argument.Limit, toReadOptions(argument, call));

			return {
				...toQueryMeta(reply),
				Service: service.service,
				Nodes: reply.value.map(instanceToWire),
				DNS: { TTL: dnsTtl },
				Datacenter: ownDatacenter,
				PeerName: "",
				Failovers: 0,
			};
		}),
		servedRead(
			methods.queryExplain,
			({ QueryIDOrName }, options) => query.explain(QueryIDOrName, options),
			(found) => ({ Query: requireFound(found) }),
		),
	];
}

/** Throws if the query does not exist, because the RPC protocol reports that as an error. */
function requireFound<Value>(value: Value | undefined): Value {
	if (value === undefined) throw new DiscoError("QUERY_NOT_FOUND", notFoundMessage);
	return value;
}

/** Turns the RPC error for a missing query back into a result without a value. */
async function catchNotFound<Value>(pending: Promise<Value>): Promise<Value | typeof notFoundResult> {
	try {
		return await pending;
	} catch (error) {
		if (!(error instanceof DiscoError) || error.code !== "QUERY_NOT_FOUND") throw error;
		return notFoundResult;
	}
}

/** The result that a server's own endpoints return if a query does not exist. */
const notFoundResult = { value: undefined, index: 1, knownLeader: true, lastContactMs: 0 } as const;

/**
 * Returns the request fields for the node to sort by (`Source`) and for the calling agent's node (`Agent`). Both
 * include the datacenter, because Consul's servers sort by distance only from nodes in their own datacenter.
 */
function sourceToWire({ agentNode, near = "", sourceIp = "" }: QuerySource, Datacenter: string) {
	return {
		Source: { ...querySource.zero, Datacenter, Node: near, Ip: sourceIp },
		Agent: { ...querySource.zero, Datacenter, Node: agentNode },
	};
}

/**
 * Converts the fields from `sourceToWire` back. Nodes in other datacenters are dropped, because distances from them are
 * unknown.
 */
function sourceFromWire(
	{ Source, Agent }: { readonly Source: WireSource; readonly Agent: WireSource },
	ownDatacenter: string,
): QuerySource {
	const localNodeName = ({ Datacenter, Node }: WireSource) =>
		Datacenter === "" || Datacenter === ownDatacenter ? Node : "";
	return {
		agentNode: localNodeName(Agent),
		...(localNodeName(Source) === "" ? {} : { near: Source.Node }),
		...(Source.Ip === "" ? {} : { sourceIp: Source.Ip }),
	};
}
