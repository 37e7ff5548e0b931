import type { CheckStatus } from "../../protocol/api/index.ts";

/** The fields of a followed check that an alias check needs. */
export interface FollowedCheck {
	readonly checkId: string;
	readonly name: string;
	readonly status: string;
	readonly output: string;
	/** Empty for a node check. */
	readonly serviceId: string;
}

/** The service that an alias check follows, or a node if `serviceId` is empty. */
export interface AliasTarget {
	/** The node's name from the registration. Empty for this agent's node. */
	readonly node: string;
	readonly serviceId: string;
}

export interface AliasOutcome {
	readonly status: CheckStatus;
	readonly output: string;
}

/**
 * Returns the status of an alias check, which is the worst status among the checks of the service and its node. The
 * alias check itself (`aliasCheckId`) is ignored. The output texts are the same as in Consul.
 */
export function computeAliasOutcome(
	target: AliasTarget,
	serviceExists: boolean,
	checks: Iterable<FollowedCheck>,
	aliasCheckId: string,
): AliasOutcome {
	if (target.serviceId !== "" && !serviceExists) {
		return { status: "critical", output: `Service ${target.serviceId} could not be found on node ${target.node}` };
	}

	const relevant = [...checks].filter(
		({ checkId, serviceId }) => checkId !== aliasCheckId && (serviceId === target.serviceId || serviceId === ""),
	);
	if (relevant.length === 0) return { status: "passing", output: "No checks found." };

	for (const status of ["critical", "warning"] as const) {
		const worst = relevant.find((check) => check.status === status);
		if (worst !== undefined) return { status, output: `Aliased check "${worst.name}" failing: ${worst.output}` };
	}
	return { status: "passing", output: "All checks passing." };
}
