import { awaitsFirstResult } from "../../protocol/api/instance-state.ts";
import type { CheckContent } from "./records.ts";

/**
 * The definition of an agent's check until its first result arrives; afterwards, the definition is empty. The mark uses
 * this field because every release of disco and Consul stores and compares it, so no format changes. Responses omit it.
 */
export const noResultMark = Object.freeze({ Body: "disco: no result yet" });

export function isNoResultMark(definition: CheckContent["definition"]): boolean {
	return definition["Body"] === noResultMark.Body;
}

/** Returns whether a check exists, and is critical only because it has no result yet. */
export function isStarting(check: CheckContent | undefined): boolean {
	if (check?.status !== "critical") return false;

	const { checkId: CheckID, status: Status, output: Output, definition } = check;
	return isNoResultMark(definition) || awaitsFirstResult({ CheckID, Status, Output });
}
