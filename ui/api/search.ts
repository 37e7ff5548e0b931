import type { SearchResults } from "../../protocol/api/index.ts";
import { fetchJson } from "./request.ts";

/** Searches the datacenter's services, nodes, instances, keys, sessions and queries. */
export async function search(text: string, signal: AbortSignal): Promise<SearchResults> {
	return (await fetchJson<SearchResults>(`v1/disco/search?stale&q=${encodeURIComponent(text)}`, signal)).value;
}
