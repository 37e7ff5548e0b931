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

/** The checks that give a reason when they fail. A script or a TTL check can fail without any output. */
const explainingTypes = new Set(["http", "tcp", "udp", "grpc", "h2ping"]);

/**
 * Returns whether a check is critical only because it has no result yet. That is the case if it has no output and has
 * not changed since its registration, or if it mirrors a HEALTHCHECK that Docker reports as starting.
 */
export function awaitsFirstResult(check: CheckFacts): boolean {
	const { CheckID, Status, Output = "", Type = "", CreateIndex, ModifyIndex } = check;
	if (Status !== "critical") return false;

	const isStartingContainer = isStartingCheck({ CheckID, Status, Output });
	if (Output !== "") return isStartingContainer;
	return (isStartingContainer || explainingTypes.has(Type)) && CreateIndex === ModifyIndex;
}
