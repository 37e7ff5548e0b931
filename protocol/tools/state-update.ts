import { isDeepStrictEqual } from "node:util";
import type { Announcement, KeptParts, ToolChange, Use } from "../api/index.ts";

// Most of a tool's state is its history of changes and the lists of what its files use, and little of that differs from
// one message to the next. An update therefore leaves out what the receiver has from the previous message, and names it
// in `Kept`. Tools send updates to their agent, and agents send them to the leader.

type ToolState = Pick<Announcement, "Files" | "Changes">;

/** The maximum number of changes in the history of a tool. The oldest are dropped. */
export const changesMax = 100;

/** The approximate length of a change and of a use in JSON, without their strings. */
const changeOverhead = 120;
const useOverhead = 24;

/** Returns `current` without the parts that are also in `previous`. */
export function toUpdate<State extends ToolState>(previous: ToolState, current: State): State & { Kept: KeptParts } {
	const keptUses: number[] = [];
	const files = current.Files.map((file, position) => {
		if (file.Uses.length === 0 || !areSameUses(file.Uses, previous.Files[position]?.Uses ?? [])) return file;
		keptUses.push(position);
		return { ...file, Uses: [] };
	});

	const { start, count } = findSharedChanges(previous.Changes ?? [], current.Changes ?? []);
	return {
		...current,
		Files: files,
		...(current.Changes && { Changes: current.Changes.slice(count) }),
		Kept: { ChangesStart: start, ChangesCount: count, Uses: keptUses },
	};
}

/** Reverses `toUpdate`. Returns undefined if `kept` names parts that `previous` does not have. */
export function applyUpdate<State extends ToolState>(
	previous: ToolState,
	update: State,
	kept: KeptParts,
): State | undefined {
	const changes = keptChanges(previous, kept);
	const hasFiles = kept.Uses.every((position) => previous.Files[position] !== undefined);
	if (changes.length !== kept.ChangesCount || !hasFiles) return undefined;

	const positions = new Set(kept.Uses);
	const files = update.Files.map((file, position) =>
		positions.has(position) ? { ...file, Uses: previous.Files[position]?.Uses ?? [] } : file,
	);
	return { ...update, Files: files, ...(update.Changes && { Changes: [...changes, ...update.Changes] }) };
}

/** Estimates how much longer the JSON of an update would be if it included the kept parts. */
export function keptSize(previous: ToolState, kept: KeptParts): number {
	let size = 0;
	for (const { Service, Instance, Target } of keptChanges(previous, kept))
		size += changeOverhead + Service.length + Instance.length + Target.length;

	for (const position of new Set(kept.Uses))
		for (const { Name, Tag = "", OtherTags = [], Selector = "", Statuses = "" } of previous.Files[position]?.Uses ?? [])
			size += useOverhead + Name.length + Tag.length + OtherTags.join('","').length + Selector.length + Statuses.length;

	return size;
}

/** Returns whether two histories have the same entries. */
export function areSameChanges(a: readonly ToolChange[] = [], b: readonly ToolChange[] = []): boolean {
	return a.length === b.length && findSharedChanges(a, b).count === a.length;
}

function keptChanges({ Changes = [] }: ToolState, { ChangesStart, ChangesCount }: KeptParts): readonly ToolChange[] {
	return Changes.slice(ChangesStart, ChangesStart + ChangesCount);
}

/**
 * Finds the entries with which `current` begins in `previous`. A history loses its oldest entries and gains new ones at
 * its end, so the two share one run.
 */
function findSharedChanges(previous: readonly ToolChange[], current: readonly ToolChange[]) {
	const isSame = (a: ToolChange | undefined, b: ToolChange | undefined) => a === b || isDeepStrictEqual(a, b);

	const start = previous.findIndex((change) => isSame(change, current[0]));
	if (start === -1) return { start: 0, count: 0 };

	let count = 1;
	while (count < current.length && isSame(previous[start + count], current[count])) count++;
	return { start, count };
}

const useFields = ["Name", "Kind", "Tag", "Selector", "Statuses"] as const;

function areSameUses(a: readonly Use[], b: readonly Use[]): boolean {
	if (a === b) return true;
	const isSame = (use: Use, other: Use | undefined) =>
		useFields.every((field) => use[field] === other?.[field]) && isDeepStrictEqual(use.OtherTags, other?.OtherTags);
	return a.length === b.length && a.every((use, at) => isSame(use, b[at]));
}
