import { awaitsFirstResult } from "../../lib/catalog/first-result.ts";
import type { CheckRecord } from "./records.ts";

/** Returns whether a check exists, and is critical only because it has no result yet. */
export function isStarting(check: CheckRecord | undefined): boolean {
	if (check?.status !== "critical") return false;

	return awaitsFirstResult({
		CheckID: check.checkId,
		Status: check.status,
		Output: check.output,
		Type: check.type,
		CreateIndex: check.createIndex,
		ModifyIndex: check.modifyIndex,
	});
}
