import type { KvHistory } from "./kv/history.ts";
import type { KvRevision } from "./records.ts";
import type { ChangeRecord } from "./timeline-records.ts";

/** Longer values are left out of the timeline. Clients read them from the key's history. */
const valueBytesMax = 1024;

const decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

/**
 * Adds the old and new values to a key's change, if they are in the history and are short texts. Other changes are
 * returned as they are.
 */
export function withKeyValues(change: ChangeRecord, history: KvHistory): ChangeRecord {
	const { kind, key, index, before, after } = change;
	if (kind !== "key" || key === undefined) return change;

	const revisions = history.of(key);
	const at = revisions.findIndex((revision) => revision.index === index);
	if (at < 0) return change;

	return {
		...change,
		...(before === null && change.firstMs === undefined ? { before: decodeShortText(revisions[at - 1]) } : {}),
		...(after === null ? { after: decodeShortText(revisions[at]) } : {}),
	};
}

function decodeShortText(revision: KvRevision | undefined): string | null {
	const value = revision?.value;
	if (value === undefined || value.length > valueBytesMax) return null;
	try {
		return decoder.decode(value);
	} catch {
		return null;
	}
}
