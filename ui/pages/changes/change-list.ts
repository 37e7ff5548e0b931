import { isMaintenanceCheck, type Timeline, type TimelineEntry } from "../../../protocol/api/index.ts";
import { parseDeploymentKey } from "../../../protocol/catalog/deployments.ts";
import { extractCause } from "../../../status/service-rows.ts";
import { isLoss } from "../../situation.ts";

/** The changes that the page has read, newest first. */
export interface ChangeList {
	readonly entries: readonly TimelineEntry[];
	/** The cursor for reading older changes, or undefined if there are none. */
	readonly next: string | undefined;
	/** The time at which the agent's history begins. */
	readonly since: string | undefined;
}

/**
 * Merges a freshly read page of the newest changes into the list. If the page does not overlap the list,
 * changes in between would be missing, so the page replaces the list instead.
 */
export function withNewest(list: ChangeList | undefined, page: Timeline): ChangeList {
	const { Entries: newest, Next: next, HistorySince: since } = page;
	const oldestInPage = newest.at(-1);
	const newestInList = list?.entries[0];
	const overlapsList =
		list !== undefined &&
		(next === undefined || newestInList === undefined || isSameOrNewer(newestInList, oldestInPage));
	if (!overlapsList) return { entries: newest, next, since };

	// Keep only the list's entries that are older than the page. An entry in the page's time range that the page no
	// longer contains has been merged into another one by the agent.
	const older = next === undefined ? [] : list.entries.filter((entry) => !isSameOrNewer(entry, oldestInPage));
	return { entries: [...newest, ...older], next: older.length === 0 ? next : list.next, since };
}

/** Appends a page of older changes to the list. */
export function withOlder(list: ChangeList, { Entries: older, Next: next }: Timeline): ChangeList {
	return { ...list, entries: [...list.entries, ...older], next };
}

/**
 * Returns whether `a` is the same entry as `b`, or newer. An ID is a Raft index and a position within that write, such
 * as `42.1`.
 */
function isSameOrNewer(a: TimelineEntry | undefined, b: TimelineEntry | undefined): boolean {
	const [index = 0, order = 0] = (a?.ID ?? "").split(".").map(Number);
	const [otherIndex = 0, otherOrder = 0] = (b?.ID ?? "").split(".").map(Number);
	return index > otherIndex || (index === otherIndex && order >= otherOrder);
}

/**
 * Returns the project's name if a change records the result of `disco deploy`, and otherwise undefined. The note of
 * such a change describes the result.
 */
export function deployedProject({ Kind: kind, Key: key = "", Note: note }: TimelineEntry): string | undefined {
	return kind === "key" && note ? parseDeploymentKey(key, "result") : undefined;
}

const minuteMs = 60_000;

/** One or more similar changes, which are shown in one row. */
export type Group = readonly [TimelineEntry, ...TimelineEntry[]];

/**
 * Returns whether a change removes a check or adds a passing one, other than a maintenance check. That normally happens
 * when an instance is registered or deregistered, so the Overview omits these changes.
 */
export function isRoutine({ Kind: kind, CheckID: id = "", Before: before, After: after }: TimelineEntry): boolean {
	return (
		kind === "check" &&
		!isMaintenanceCheck(id) &&
		(after === undefined || (before === undefined && after === "passing"))
	);
}

/**
 * Groups the same change to several instances or nodes, if it happened in the same minute and for the same cause. Each
 * object's changes stay in separate rows, and in their order.
 */
export function groupChanges(entries: readonly TimelineEntry[]): readonly Group[] {
	const groups: [TimelineEntry, ...TimelineEntry[]][] = [];
	const rowByKey = new Map<string, number>();
	const lastRowByObject = new Map<string, number>();

	for (const entry of entries) {
		const key = groupKey(entry);
		const object = `${entry.Node}\t${entry.ServiceID}`;
		const row = rowByKey.get(key) ?? -1;

		if (row > (lastRowByObject.get(object) ?? -1)) groups[row]?.push(entry);
		else rowByKey.set(key, groups.push([entry]) - 1);
		lastRowByObject.set(object, rowByKey.get(key) ?? -1);
	}
	return groups;
}

/** Returns why a check is not passing, without the instance's own address. It is empty for other changes. */
export function causeOf({ After, Output = "" }: TimelineEntry): string {
	return After === "passing" ? "" : extractCause(Output);
}

/**
 * Returns a key that is equal for the changes that belong in one group. A change that cannot be grouped gets its own
 * ID.
 */
function groupKey(entry: TimelineEntry): string {
	const { ID: id, Kind: kind, Time: time, ServiceName: service, Before: before, After: after } = entry;

	const isGroupable = kind === "check" || kind === "service" || kind === "node";
	// An entry with `Changes` already summarizes several changes.
	if (!isGroupable || entry.Changes !== undefined) return id;

	// Checks must have the same old and new status. Instances and nodes only need to be all added, all removed or all
	// updated.
	const change =
		kind === "check"
			? [entry.CheckName, before, after, entry.Starting, causeOf(entry)]
			: [before === undefined, after === undefined, entry.Author, isLoss(entry) && entry.Node];
	return JSON.stringify([kind, Math.floor(Date.parse(time) / minuteMs), service, entry.Note, ...change]);
}
