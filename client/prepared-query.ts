import type { PreparedQuery, PreparedQueryAnswer, PreparedQueryExplanation } from "../protocol/api/index.ts";
import { type ReadOptions, type ReadResult, read } from "./http/read.ts";
import { type CallOptions, type Requester, v1 } from "./http/request.ts";
import { write, writeJson } from "./http/write.ts";

/** `/v1/query`: prepared queries, which are stored service lookups that can be run by name or ID. */
export interface PreparedQueryClient {
	/** Creates a query and returns its ID. */
	create(query: PreparedQuery, options?: CallOptions): Promise<string>;
	update(id: string, query: PreparedQuery, options?: CallOptions): Promise<void>;
	delete(id: string, options?: CallOptions): Promise<void>;
	list(options?: ReadOptions): Promise<ReadResult<readonly PreparedQuery[]>>;
	get(id: string, options?: ReadOptions): Promise<ReadResult<PreparedQuery | undefined>>;
	/** Returns the query that a name resolves to, with any query template filled in. */
	explain(name: string, options?: ReadOptions): Promise<ReadResult<PreparedQueryExplanation>>;
	execute(
		idOrName: string,
		options?: ReadOptions & { readonly limit?: number },
	): Promise<ReadResult<PreparedQueryAnswer>>;
}

export function createPreparedQueryClient(requester: Requester): PreparedQueryClient {
	return {
		create: async (query, options) =>
			(await writeJson<{ readonly ID: string }>(requester, v1("query"), options, { method: "POST", json: query })).ID,
		update: (id, json, options) => write(requester, v1("query", id), options, { json }),
		delete: (id, options) => write(requester, v1("query", id), options, { method: "DELETE" }),
		list: (options) => read(requester, v1("query"), options),
		async get(id, options) {
			const response = await read<readonly PreparedQuery[]>(requester, v1("query", id), options);
			return { ...response, value: response.value[0] };
		},
		explain: (name, options) => read(requester, v1("query", name, "explain"), options),
		execute: (idOrName, options = {}) =>
			read(requester, v1("query", idOrName, "execute"), options, { limit: options.limit }),
	};
}
