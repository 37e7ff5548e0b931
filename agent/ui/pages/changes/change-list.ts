import { isMaintenanceCheck, type Timeline, type TimelineEntry } from "../../../../lib/api/index.ts";
import { parseDeploymentKey } from "../../../../lib/catalog/deployments.ts";

/** The changes that the page has read, newest first. */
export interface ChangeList {
	readonly entries: readonly TimelineEntry[];
	/** The cursor for reading older changes, or undefined if there are none. */
	readonly next: string | undefined;
	readonly since: string | undefined;
}

/** Adds the newest changes to the list. If there would be a gap between them and the list, they replace the list. */
export function withNewest(list: ChangeList | undefined, page: Timeline): ChangeList {
	const { Entries: newest, Next: next, HistorySince: since } = page;
	const oldest = newest.at(-1);
	const first = list?.entries[0];
	const isConnected = list !== undefined && (next === undefined || first === undefined || isSameOrNewer(first, oldest));
	if (!isConnected) return { entries: newest, next, since };

	// Recent entries that are no longer in the response were merged into other entries, so they are dropped.
	const older = next === undefined ? [] : list.entries.filter((entry) => !isSameOrNewer(entry, oldest));
	return { entries: [...newest, ...older], next: older.length === 0 ? next : list.next, since };
}

export function withOlder(list: ChangeList, { Entries: older, Next: next }: Timeline): ChangeList {
	return { ...list, entries: [...list.entries, ...older], next };
}

/** Returns whether `a` is the same entry as `b`, or newer. */
function isSameOrNewer(a: TimelineEntry | undefined, b: TimelineEntry | undefined): boolean {
	const [index = 0, order = 0] = (a?.ID ?? "").split(".").map(Number);
	const [otherIndex = 0, otherOrder = 0] = (b?.ID ?? "").split(".").map(Number);
	return index > otherIndex || (index === otherIndex && order >= otherOrder);
}

/**
 * Returns the project if a change records the result of `disco deploy`. The change's note then describes the result.
 */
export function deployedProject({ Kind: kind, Key: key = "", Note: note }: TimelineEntry): string | undefined {
	return kind === "key" && note ? parseDeploymentKey(key, "result") : undefined;
}

const minuteMs = 60_000;

export type Group = readonly [TimelineEntry, ...TimelineEntry[]];

/** Returns whether a change only adds or removes a check along with its instance. The Overview omits these changes. */
export function isRoutine({ Kind: kind, CheckID: id = "", Before: before, After: after }: TimelineEntry): boolean {
	return (
		kind === "check" &&
		!isMaintenanceCheck(id) &&
		(after === undefined || (before === undefined && after === "passing"))
	);
}

/** Groups similar changes that happened to several instances or nodes in the same minute. */
export function groupChanges(entries: readonly TimelineEntry[]): readonly Group[] {
	const groups = new Map<string, [TimelineEntry, ...TimelineEntry[]]>();
	for (const entry of entries) {
		const key = groupKey(entry);
		const group = groups.get(key);
		if (group === undefined) groups.set(key, [entry]);
		else group.push(entry);
	}
	return [...groups.values()];
}

function groupKey(entry: TimelineEntry): string {
	const {
		ID: id,
		Kind: kind,
		Time: time,
		ServiceName: service,
		CheckName: check,
		Before: before,
		After: after,
	} = entry;

	const isGroupable = kind === "check" || kind === "service" || kind === "node";
	if (!isGroupable || entry.Changes !== undefined) return id;

	const change = kind === "check" ? [before, after] : [before === undefined, after === undefined];
	return JSON.stringify([kind, Math.floor(Date.parse(time) / minuteMs), service ?? check, ...change]);
}
