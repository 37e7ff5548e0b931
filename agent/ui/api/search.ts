import type { SearchResults } from "../../../lib/api/index.ts";
import { fetchJson } from "./request.ts";

export async function search(text: string, signal: AbortSignal): Promise<SearchResults> {
	return (await fetchJson<SearchResults>(`v1/disco/search?stale&q=${encodeURIComponent(text)}`, signal)).value;
}
