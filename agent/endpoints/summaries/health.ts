import { type HealthState, reasonOfCheck, severity, stateOfCheck, worstOf } from "../../../lib/api/index.ts";
import type { CheckRecord, InstanceRecord } from "../../state/index.ts";

export function instanceState({ checks }: InstanceRecord): HealthState {
	return worstOf(
		checks.map(checkState),
		checks.some(({ serviceId }) => serviceId !== ""),
	);
}

export function nodeState(ownChecks: readonly CheckRecord[]): HealthState {
	return worstOf(ownChecks.map(checkState));
}

function checkState({ checkId, status }: CheckRecord): HealthState {
	return stateOfCheck(checkId, status);
}

/** Returns the worse of two checks: the worst failing one so far, and `check`. Passing checks are ignored. */
export function worseCheck(worst: CheckRecord | undefined, check: CheckRecord): CheckRecord | undefined {
	if (check.status === "passing") return worst;
	return worst === undefined || severity[checkState(check)] < severity[checkState(worst)] ? check : worst;
}

/** Returns why the worst of these checks is failing, or an empty string if all pass. */
export function failureReason(checks: Iterable<CheckRecord>): string {
	let worst: CheckRecord | undefined;
	for (const check of checks) worst = worseCheck(worst, check);
	return worst === undefined ? "" : reasonOfCheck(worst.output, worst.notes, worst.name);
}

export function changedAt(changedMs: number | undefined): { readonly ChangedAt?: string } {
	return changedMs === undefined ? {} : { ChangedAt: new Date(changedMs).toISOString() };
}
