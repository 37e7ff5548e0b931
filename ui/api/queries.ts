import type { DnsAnswer, PreparedQuery, PreparedQueryAnswer } from "../../protocol/api/index.ts";
import { currentPage } from "../router.ts";
import { settings } from "../settings.ts";
import type { Page } from "./live.ts";
import { fetchJson, sendWrite } from "./request.ts";

const timeoutMs = 30_000;

export async function readQueries(signal: AbortSignal): Promise<Page<readonly PreparedQuery[]>> {
	const path = "v1/query";
	const { value, index, isPartial } = await fetchJson<readonly PreparedQuery[]>(path, signal);
	return { value, watched: { path, index }, isPartial };
}

/** Creates a query, or replaces the one with its ID. Returns the ID. */
export async function saveQuery(query: PreparedQuery): Promise<string> {
	const { ID: id } = query;
	if (id !== undefined) {
		await sendWrite("PUT", `v1/query/${id}`, JSON.stringify(query));
		return id;
	}

	// Consul's endpoint for new queries accepts only POST.
	return (JSON.parse(await sendWrite("POST", "v1/query", JSON.stringify(query))) as { readonly ID: string }).ID;
}

/**
 * Deletes a query and returns its definition, so that the deletion can be undone. The definition is read first, because
 * the page's copy may be outdated.
 */
export async function deleteQuery(id: string): Promise<PreparedQuery> {
	const { value } = await fetchJson<readonly PreparedQuery[]>(`v1/query/${id}`, AbortSignal.timeout(timeoutMs));
	const [query] = value;
	if (query === undefined) throw new Error("The query no longer exists.");

	await sendWrite("DELETE", `v1/query/${id}`);
	const { ID: _, ...definition } = query;
	return definition;
}

export interface QueryTestResult {
	readonly http: PreparedQueryAnswer;
	readonly dns: DnsAnswer;
}

/**
 * Executes a query twice: over HTTP by `idOrName`, and over DNS by `name`. `near` is a node name, `_agent`, `_ip`, or
 * empty to use the query's own setting.
 */
export async function tryQuery(idOrName: string, name: string, near: string): Promise<QueryTestResult> {
	const signal = AbortSignal.timeout(timeoutMs);
	const { datacenter } = currentPage.peek();
	// Queries in other datacenters need the datacenter in their DNS name.
	const domain = datacenter === settings.datacenter ? "query" : `query.${datacenter}`;

	const [response, dns] = await Promise.all([
		fetchJson<PreparedQueryAnswer>(
			`v1/query/${encodeURIComponent(idOrName)}/execute?near=${encodeURIComponent(near)}`,
			signal,
		),
		fetchJson<DnsAnswer>(`v1/disco/dns/${encodeURIComponent(name)}.${domain}?type=SRV`, signal),
	]);
	return { http: response.value, dns: dns.value };
}
