import { type HealthState, reasonOfCheck, severity, stateOfCheck, worstOf } from "../../../protocol/api/index.ts";
import type { CheckRecord, InstanceRecord } from "../../state/index.ts";

/** Returns the health of an instance, which is the worst state among its own checks and those of its node. */
export function instanceState({ checks }: InstanceRecord): HealthState {
	const hasServiceChecks = checks.some(({ serviceId }) => serviceId !== "");
	return worstOf(checks.map(checkState), hasServiceChecks);
}

/** Returns the health of a node, which is the worst state among its node-level checks. */
export function nodeState(nodeChecks: readonly CheckRecord[]): HealthState {
	return worstOf(nodeChecks.map(checkState));
}

function checkState({ checkId, status }: CheckRecord): HealthState {
	return stateOfCheck(checkId, status);
}

/** Returns the worse of `worst` (the worst failing check so far, if any) and `check`. A passing `check` is ignored. */
export function worseCheck(worst: CheckRecord | undefined, check: CheckRecord): CheckRecord | undefined {
	if (check.status === "passing") return worst;
	// A lower severity value means a worse state.
	return worst === undefined || severity[checkState(check)] < severity[checkState(worst)] ? check : worst;
}

/** Returns why the worst of these checks is failing, or an empty string if all pass. */
export function failureReason(checks: Iterable<CheckRecord>): string {
	let worst: CheckRecord | undefined;
	for (const check of checks) worst = worseCheck(worst, check);
	return worst === undefined ? "" : reasonOfCheck(worst.output, worst.notes, worst.name);
}

/** Returns the `ChangedAt` field to spread into a summary, or an empty object if the time is unknown. */
export function changedAtField(changedMs: number | undefined): { readonly ChangedAt?: string } {
	return changedMs === undefined ? {} : { ChangedAt: new Date(changedMs).toISOString() };
}
