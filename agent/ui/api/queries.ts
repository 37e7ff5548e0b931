import type { DnsAnswer, PreparedQuery, PreparedQueryAnswer } from "../../../lib/api/index.ts";
import { place } from "../router.ts";
import { settings } from "../settings.ts";
import type { Page } from "./live.ts";
import { ask, write } from "./request.ts";

const answerMaxMs = 30_000;

export async function readQueries(signal: AbortSignal): Promise<Page<readonly PreparedQuery[]>> {
	const path = "v1/query";
	const { value, index, isPartial } = await ask<readonly PreparedQuery[]>(path, signal);
	return { value, watched: { path, index }, isPartial };
}

/** Creates a query, or replaces the one with its ID. Returns the ID. */
export async function saveQuery(query: PreparedQuery): Promise<string> {
	const { ID: id } = query;
	if (id !== undefined) {
		await write("PUT", `v1/query/${id}`, JSON.stringify(query));
		return id;
	}
	// Consul's endpoint for new queries accepts only POST.
	return (JSON.parse(await write("POST", "v1/query", JSON.stringify(query))) as { readonly ID: string }).ID;
}

/** Deletes a query and returns its definition, with which it can be created again. The page may still have an older one. */
export async function deleteQuery(id: string): Promise<PreparedQuery> {
	const { value } = await ask<readonly PreparedQuery[]>(`v1/query/${id}`, AbortSignal.timeout(answerMaxMs));
	const [query] = value;
	if (query === undefined) throw new Error("The query does not exist any more.");
	await write("DELETE", `v1/query/${id}`);
	const { ID: _, ...definition } = query;
	return definition;
}

export interface Trial {
	readonly answer: PreparedQueryAnswer;
	readonly dns: DnsAnswer;
}

/**
 * Executes a query over HTTP and over DNS, where clients use its name. `near` is a node, `_agent`, `_ip`, or empty for the query's own
 * setting.
 */
export async function tryQuery(idOrName: string, name: string, near: string): Promise<Trial> {
	const signal = AbortSignal.timeout(answerMaxMs);
	const { datacenter } = place.peek();
	// This agent's DNS server finds the queries of other datacenters by longer names.
	const domain = datacenter === settings.datacenter ? "query" : `query.${datacenter}`;
	const [response, dns] = await Promise.all([
		ask<PreparedQueryAnswer>(
			`v1/query/${encodeURIComponent(idOrName)}/execute?near=${encodeURIComponent(near)}`,
			signal,
		),
		ask<DnsAnswer>(`v1/disco/dns/${encodeURIComponent(name)}.${domain}?type=SRV`, signal),
	]);
	return { answer: response.value, dns: dns.value };
}
