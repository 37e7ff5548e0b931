// Data that no template reads has no effect, so a case could pass although it does not test what its author meant.

import { parseDataKey } from "./data-keys.ts";
import type { SpecCase } from "./read-spec.ts";
import type { CaseResult } from "./run-case.ts";

/** A case that has been run. */
export interface Run {
	readonly spec: SpecCase;
	readonly result: CaseResult;
}

/** The most IDs that a message lists as read. */
const listedMax = 10;

/** Describes the data of a case itself that its template has not read, or returns undefined. */
export function findUnreadCaseData({ spec, result }: Run): string | undefined {
	return isComplete(result) ? describeUnread(spec.ownIds, result.usedIds ?? []) : undefined;
}

/** Describes the shared data of a file that none of its cases has read, or returns undefined. */
export function findUnreadSharedData(runs: readonly Run[]): string | undefined {
	const isJudged =
		runs.every(({ result }) => result.failure === undefined) &&
		runs.some(({ spec, result }) => isComplete(result) && !spec.replacesTemplate);
	if (!isJudged) return undefined;

	const shared = runs.flatMap(({ spec }) => Object.keys(spec.data).filter((id) => !spec.ownIds.includes(id)));
	return describeUnread(
		shared,
		runs.flatMap(({ result }) => result.usedIds ?? []),
	);
}

/** A template that fails or waits may not have come to the place where it reads the data. */
function isComplete({ failure, text }: CaseResult): boolean {
	return failure === undefined && text !== undefined;
}

function describeUnread(ids: readonly string[], usedIds: readonly string[]): string | undefined {
	const used = new Set(usedIds);
	const unread = [...new Set(ids)].filter((id) => !used.has(id) && parseDataKey(id).traits?.isImplicit !== true);
	if (unread.length === 0) return undefined;

	const read = [...used].slice(0, listedMax).join(", ") + (used.size > listedMax ? " and more" : "");
	return `the template never reads ${unread.join(", ")}; correct the key, or remove the data. It reads ${read || "nothing"}`;
}
