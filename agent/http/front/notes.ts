import { WatchSet } from "../../endpoints/index.ts";
import type { QuickRequest } from "../quick/quick-request.ts";
import { isRepeatable } from "./questions.ts";

// Only for the main thread: `agent/rpc` would take 10 MB of memory in each front thread.

/** Returns what collects the dependencies of an answer, or undefined if the answer to the request cannot be repeated. */
export function notesFor({ method, search }: Pick<QuickRequest, "method" | "search">): WatchSet | undefined {
	if (method !== "GET" || !isRepeatable(search)) return undefined;
	const notes = new WatchSet();
	// Access control may compare the filter with entries that the answer does not contain.
	notes.movesWithAll = search.includes("filter");
	return notes;
}
