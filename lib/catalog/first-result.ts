import { isStartingCheck } from "./container-instances.ts";

/** A check as the API returns it. Fields may be missing, because not every response has them. */
export interface CheckFacts {
	readonly CheckID: string;
	readonly Status: string;
	readonly Output?: string;
	readonly Type?: string;
	readonly CreateIndex?: number;
	readonly ModifyIndex?: number;
}

/** The checks that give a reason when they fail. A script can fail silently, so its empty output proves nothing. */
const explainingTypes = new Set(["http", "tcp", "udp", "grpc", "h2ping", "ttl"]);

/**
 * Returns whether a check is critical only because it has no result yet. That is the case if it has no output and has
 * not changed since its registration, or if it mirrors a HEALTHCHECK that Docker reports as starting.
 */
export function awaitsFirstResult(check: CheckFacts): boolean {
	const { CheckID, Status, Output = "", Type = "", CreateIndex, ModifyIndex } = check;
	if (Status !== "critical") return false;
	if (isStartingCheck({ CheckID, Status, Output })) return true;
	return Output === "" && explainingTypes.has(Type) && CreateIndex === ModifyIndex;
}
