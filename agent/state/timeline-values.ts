import type { KvHistory } from "./kv/history.ts";
import type { KvRevision } from "./records.ts";
import type { ChangeRecord } from "./timeline-records.ts";

/** Longer values are left out of the timeline. Clients read them from the key's history. */
const valueBytesMax = 1024;

const decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

/**
 * Fills in the old and new values of a change to a key. The timeline does not store values (it has null instead), so
 * they are looked up in the key's history. A value stays null if it is not in the history, is a secret, is too long,
 * or is not valid UTF-8. Other kinds of changes are returned as they are.
 */
export function withKeyValues(change: ChangeRecord, history: KvHistory): ChangeRecord {
	const { kind, key, index, before, after } = change;
	if (kind !== "key" || key === undefined) return change;

	const revisions = history.listRevisions(key);
	const at = revisions.findIndex((revision) => revision.index === index);
	if (at < 0) return change;

	// If the entry summarizes several changes, the previous revision is not the value from before all of them.
	const isSummary = change.firstMs !== undefined;
	const oldValue = before === null && !isSummary ? { before: decodeShortText(revisions[at - 1]) } : {};
	const newValue = after === null ? { after: decodeShortText(revisions[at]) } : {};
	return { ...change, ...oldValue, ...newValue };
}

function decodeShortText(revision: KvRevision | undefined): string | null {
	const value = revision?.secret ? undefined : revision?.value;
	if (value === undefined || value.length > valueBytesMax) return null;
	try {
		return decoder.decode(value);
	} catch {
		return null;
	}
}
