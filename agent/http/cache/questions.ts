import { tryParseDurationMs } from "../../../lib/duration.ts";
import { WatchSet } from "../../endpoints/index.ts";
import type { ReadLimits } from "../handler/route.ts";
import type { QuickRequest } from "../quick/quick-request.ts";

/** Parameters of reads whose answers depend only on the state. All others may also depend on time, other servers or earlier requests. */
const repeatable =
	/^(?:(?:raw|recurse|keys|separator|passing|tag|node-meta|filter|pretty|stale|index|wait)(?:=[^&]*)?(?:&|$))*$/;

/** Returns whether the query of a read allows to repeat its answer. */
export function isRepeatable(search: string): boolean {
	return repeatable.test(search);
}

/** Returns a set that collects the dependencies of a read's answer, or undefined if the answer cannot be repeated. */
export function notesFor({ search }: QuickRequest): WatchSet | undefined {
	if (!isRepeatable(search)) return undefined;
	const notes = new WatchSet();
	// Access control may compare the filter with entries that the answer does not contain.
	notes.movesWithAll = search.includes("filter");
	return notes;
}

/** Returns the index above which a blocking query waits for the answer's, or 0 for other queries. */
export function minIndexOf(search: string): number {
	if (!search.includes("index")) return 0;
	const text = parameterOf(search, "index") ?? "";
	return /^\d+$/.test(text) ? Number(text) : 0;
}

/** Returns how long a blocking query waits, or undefined if the text is invalid. */
export function waitMsOf(search: string, limits: Pick<ReadLimits, "waitDefaultMs" | "waitMaxMs">): number | undefined {
	const text = parameterOf(search, "wait") ?? "";
	const waitMs = text === "" ? 0 : tryParseDurationMs(text);
	return waitMs === undefined ? undefined : Math.min(waitMs <= 0 ? limits.waitDefaultMs : waitMs, limits.waitMaxMs);
}

/** Returns the query with another time to wait. The first value of a parameter counts. */
export function withWait(search: string, wait: string): string {
	return `wait=${wait}&${search}`;
}

/** Returns the first value of a parameter. Quick connections have no escapes in names, `index` or `wait`. */
function parameterOf(search: string, name: string): string | undefined {
	for (const pair of search.split("&")) {
		if (pair === name) return "";
		if (pair.startsWith(`${name}=`)) return pair.slice(name.length + 1);
	}
	return undefined;
}
