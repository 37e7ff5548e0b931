import { inSlices } from "../../lib/async/in-slices.ts";
import { tryParseDurationMs } from "../../lib/duration.ts";
import { type Random, shuffle, uuid } from "../../lib/env/index.ts";
import { DiscoError, errorCode, errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import type {
	Datacenters,
	QueryEndpoints,
	QueryExecution,
	QuerySource,
	ReadableInstances,
	ReadOptions,
	Server,
	WriteOptions,
} from "../endpoints/index.ts";
import type { PreparedQueryContent, PreparedQueryRecord, QueryService, StringMap } from "../state/index.ts";
import { visibleInstances } from "./health.ts";
import { filterQueryInstances, orderInstances } from "./query-execution.ts";
import { assertTemplate, renderTemplate } from "./query-template.ts";

const idLength = 36;
/** Appears in responses in place of a token that the caller may not see. */
export const hiddenToken = "<hidden>";
const metaKeyPattern = /^[a-zA-Z0-9_-]+$/;

interface QueryDependencies {
	readonly random: Random;
	readonly datacenter: string;
	readonly logger: Logger;
	readonly datacenters: Datacenters;
}

type ExecuteOptions = Parameters<QueryEndpoints["execute"]>[2];

/** The instance filter that is used while ACLs are off. */
const allowAll: ReadableInstances = (instances) => instances;

/**
 * Serves `/v1/query/...` from this server's state. The DNS server also executes prepared queries through these
 * endpoints.
 */
export function queryEndpoints(server: Server, deps: QueryDependencies): QueryEndpoints {
	const { store } = server;
	const findInstances = async (query: QueryService) =>
		inSlices(filterQueryInstances(query, (await visibleInstances(server, query.service)).value), server.clock);

	/**
	 * Performs the usual leader and consistency checks, and then computes `value` without blocking. The result's index is
	 * always 1.
	 */
	async function readOnce<Value>(options: ReadOptions, value: () => Value | Promise<Value>) {
		const result = await server.read({ ...options, minIndex: 0 }, () => ({ index: 1, value: undefined }));
		return { ...result, value: await value() };
	}

	/**
	 * Writes a query. `existing` is true for an update and false for a new query. Errors from the state store get the
	 * prefix that Consul adds.
	 */
	async function storeQuery(query: PreparedQueryContent, existing: boolean, options: WriteOptions): Promise<void> {
		try {
			await server.write(options, { kind: "query-set", query, existing });
		} catch (error) {
			const code = errorCode(error);
			if (code !== "QUERY_INVALID" && code !== "SESSION_UNKNOWN") throw error;
			throw invalid(`raft apply failed: ${errorMessage(error)}`);
		}
	}

	/** Returns the query with this ID or name, with its template filled in. */
	function resolve(idOrName: string): PreparedQueryRecord | undefined {
		const query = store.resolveQuery(idOrName);
		if (query === undefined) return undefined;
		if (query.template.type !== "" && query.id === idOrName.toLowerCase())
			throw invalid("prepared query templates can only be resolved up by name, not by ID");
		return renderTemplate(query, idOrName);
	}

	async function execute(
		query: PreparedQueryRecord,
		source: QuerySource,
		{ token, readable = allowAll }: ExecuteOptions,
	): Promise<QueryExecution> {
		const { service, dnsTtl } = query;
		const limit = source.limit ?? 0;

		const candidates = await findInstances(service);
		const local = await readable(candidates, query.token);
		if (local.length === 0) {
			const remote = await failOver(service, limit, query.token || token);
			return { service: service.service, dnsTtl, ...remote };
		}

		const ordered = orderInstances(local, {
			random: deps.random,
			near: resolveNearNode(service, source),
			coordinatesOf: (node) => store.nodeCoordinates(node).value,
		});
		const instances = applyLimit(ordered, limit);
		return { service: service.service, dnsTtl, instances, datacenter: deps.datacenter, failovers: 0 };
	}

	/**
	 * Queries other datacenters until one has instances. If none does, `datacenter` in the result is the last one that
	 * replied.
	 */
	async function failOver(
		service: QueryService,
		limit: number,
		token: string,
	): Promise<Pick<QueryExecution, "instances" | "datacenter" | "failovers">> {
		const others = deps.datacenters.names().filter((each) => each !== deps.datacenter);
		let lastResponder = deps.datacenter;
		let failovers = 0;

		for (const datacenter of failoverDatacenters(service, others)) {
			failovers++;
			try {
				const instances = await deps.datacenters.instances(datacenter, service, { limit, token });
				lastResponder = datacenter;
				if (instances.length > 0) return { instances, datacenter, failovers };
			} catch (error) {
				deps.logger.warn("failed to run a prepared query in another datacenter; trying the next one", {
					datacenter,
					error: errorMessage(error),
				});
			}
		}

		return { instances: [], datacenter: lastResponder, failovers };
	}

	/**
	 * Returns the name of the node from which distances are measured, or an empty string. The request's `near` takes
	 * precedence over the query's. `_agent` means the agent that received the request, and `_ip` the node with the
	 * client's address.
	 */
	function resolveNearNode(service: QueryService, { near = "", agentNode, sourceIp }: QuerySource): string {
		const requested = near === "" ? service.near : near;
		if (requested === "_agent") return agentNode;
		if (requested !== "_ip") return requested;
		return store.nodes().value.find(({ address }) => address === sourceIp)?.node ?? "";
	}

	return {
		async create(query, options) {
			assertQuery(query);
			const id = uuid(deps.random);
			const existing = false;
			await storeQuery({ ...query, id }, existing, options);
			return id;
		},
		async update(query, options) {
			assertId(query.id, "Prepared Query lookup failed: ");
			// If the query does not exist, that is reported before any error in its new content.
			if (store.preparedQuery(query.id).value !== undefined) assertQuery(query);
			const existing = true;
			await storeQuery(query, existing, options);
		},
		async delete(id, options) {
			assertId(id, "Prepared Query lookup failed: ");
			await server.write(options, { kind: "query-delete", id });
		},
		async get(id, options) {
			assertId(id, "");
			return server.read(options, (watchSet) => store.preparedQuery(id, watchSet));
		},
		list: (options) => server.read(options, (watchSet) => store.preparedQueries(watchSet)),
		execute: (idOrName, source, options) =>
			readOnce(options, () => {
				const query = resolve(idOrName);
				return query === undefined ? undefined : execute(query, source, options);
			}),
		instances: (service, limit, options) =>
			readOnce(options, async () => {
				const { readable = allowAll } = options;
				const local = await readable(await findInstances(service), "");
				return applyLimit(shuffle(local, deps.random), limit);
			}),
		explain: (idOrName, options) => readOnce(options, () => resolve(idOrName)),
	};
}

function applyLimit<Item>(list: readonly Item[], limit: number): readonly Item[] {
	return limit <= 0 ? list : list.slice(0, limit);
}

/**
 * Returns the nearest datacenters, followed by those that the query lists. Each appears once, and only if it is
 * reachable.
 */
function failoverDatacenters({ failover }: QueryService, reachable: readonly string[]): string[] {
	const nearest = reachable.slice(0, failover.nearestN);
	const targets = (failover.targets ?? []).filter(({ peer }) => peer === "").map(({ datacenter }) => datacenter);
	const named = [...(failover.datacenters ?? []), ...targets].filter((datacenter) => reachable.includes(datacenter));
	return [...new Set([...nearest, ...named])];
}

function assertId(id: string, errorPrefix: string): void {
	if (id.length === idLength) return;
	throw new DiscoError(
		"QUERY_ID_INVALID",
		`${errorPrefix}failed prepared query lookup: index error: UUID must be ${idLength} characters`,
	);
}

/**
 * Rejects an invalid query with the same messages as Consul (see the recordings in
 * test/conformance/http/scenarios/query.json).
 */
function assertQuery(query: Omit<PreparedQueryContent, "id">): void {
	const { name, session, template, service, dnsTtl } = query;
	if (name === "" && session === "" && template.type === "") throw invalidQuery("Must be bound to a session");
	if (service.service === "") throw invalidQuery("Must provide a Service name to query");
	if (service.failover.nearestN < 0) throw invalidQuery(`Bad NearestN '${service.failover.nearestN}', must be >= 0`);

	const { targets, nearestN, datacenters } = service.failover;
	// Terraform sends unused lists as empty lists, so those count as not set.
	if ((targets ?? []).length > 0 && (nearestN !== 0 || (datacenters ?? []).length > 0))
		throw invalidQuery("Targets cannot be populated with NearestN or Datacenters");

	assertMeta(service.nodeMeta);
	if (query.token === hiddenToken) {
		throw invalidQuery(
			`Bad Token '${hiddenToken}', it looks like a query definition with a redacted token was submitted`,
		);
	}

	const ttlMs = dnsTtl === "" ? 0 : tryParseDurationMs(dnsTtl);
	if (ttlMs === undefined) throw invalidQuery(`Bad DNS TTL '${dnsTtl}': use a duration such as 10s`);
	if (ttlMs < 0) throw invalidQuery(`DNS TTL '${dnsTtl}', must be >=0`);
	assertTemplate(query);
}

function assertMeta(pairs: StringMap | null): void {
	for (const [key, value] of Object.entries(pairs ?? {})) {
		if (metaKeyPattern.test(key)) continue;
		const reason = key === "" ? "Key cannot be blank" : "Key contains invalid characters";
		throw invalidQuery(`Couldn't load metadata pair ('${key}', '${value}'): ${reason}`);
	}
}

function invalidQuery(message: string): DiscoError {
	return invalid(`Invalid prepared query: ${message}`);
}

function invalid(message: string): DiscoError {
	return new DiscoError("QUERY_INVALID", message);
}
