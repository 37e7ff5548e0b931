import type { ServiceEntry } from "../../protocol/api/index.ts";
import { awaitsFirstResult, type CheckFacts } from "../../protocol/api/instance-state.ts";
import {
	containerKey,
	containerStateName,
	healthCheckPrefix,
	isStartingCheck,
	pausedOutput,
	unconfirmedPrefix,
} from "../../protocol/catalog/container-instances.ts";
import { replacementReason } from "../../protocol/catalog/deployments.ts";
import { atNode } from "../../protocol/catalog/instance-name.ts";
import { type ServiceInstanceRecord, worstStatus } from "../../template/dependencies/index.ts";
import type { Gate } from "./deployment-gates.ts";

/** A service instance, with the fields that routes need. */
export interface RouteInstance
	extends Pick<ServiceInstanceRecord, "Node" | "ID" | "Name" | "Address" | "Port" | "Status" | "Weights" | "Tags"> {
	readonly Meta: Readonly<Record<string, string>>;
	readonly CreateIndex: number;
	readonly ModifyIndex: number;
	/** The name of the first check that has failed. A critical instance without one is only starting. */
	readonly Failing: string;
	/**
	 * Set while its agent is waiting for the registrator to confirm that the container still has this address. `Status`
	 * ignores the check that signals this, because `applyAddressTrust` may be able to confirm the address in another way.
	 */
	readonly IsUnconfirmed?: true;
	/** Set if `disco deploy` is about to stop it, in which case even sticky sessions must move to another instance. */
	readonly IsReplaced?: true;
	/** Its role in a deployment. */
	readonly Gate?: Gate;
	/**
	 * Set while Docker's health check reports `starting`. It holds the status that the instance has without that check.
	 */
	readonly OnceStarted?: Pick<RouteInstance, "Status" | "Failing">;
	/** Set if `disco deploy` has seen its health command pass, so Docker's `starting` status is ignored. */
	readonly HasStarted?: true;
	/**
	 * Set while gossip considers its agent failed. It holds the status that the instance has without the `serfHealth`
	 * check.
	 */
	readonly WithoutAgent?: Pick<RouteInstance, "Status" | "Failing">;
	/** The address at which this balancer reaches a container on its machine. Reports show `Address` instead. */
	readonly Lease?: string;
	/** Set only for containers, and only on a balancer with an mTLS link. */
	readonly Link?: InstanceLink;
}

/**
 * How this balancer reaches a container:
 * - `local`: it runs on this machine.
 * - `linked`: through the mTLS link to the balancer on its machine.
 * - `published`: through its published port, because no mTLS link to its machine is available.
 * - `down`: not at all, because there is no mTLS link, and it has no published port or its machine requires TLS.
 */
export type InstanceLink =
	| { readonly way: "local" | "published" | "down" }
	| {
			readonly way: "linked";
			readonly name: string;
			readonly address: string;
			readonly port: number;
			readonly tls: string;
	  };

export function summarizeChecks(
	checks: readonly (CheckFacts & { readonly Name: string })[],
): Pick<RouteInstance, "Status" | "Failing"> {
	const failed = checks.find((check) => check.Status === "critical" && !awaitsFirstResult(check));
	return { Status: worstStatus(checks), Failing: failed === undefined ? "" : nameOfFailure(failed) };
}

function nameOfFailure({ CheckID, Name, Output }: CheckFacts & { readonly Name: string }): string {
	const isPaused = CheckID.startsWith(healthCheckPrefix) && Output === pausedOutput;
	return isPaused ? containerStateName : Name || CheckID;
}

/** Converts an entry from the health API into a `RouteInstance`. */
export function toRouteInstance({ Node: node, Service: service, Checks: allChecks }: ServiceEntry): RouteInstance {
	const checks = allChecks.filter(({ CheckID }) => !CheckID.startsWith(unconfirmedPrefix));
	const withoutAgentFailure = checks.filter(({ CheckID, Status }) => CheckID !== "serfHealth" || Status === "passing");

	const isUnconfirmed = checks.length < allChecks.length;
	const hasAgentFailed = withoutAgentFailure.length < checks.length;
	const isStarting = checks.some(isStartingCheck);
	const isReplaced = checks.some(({ Notes }) => Notes === replacementReason);

	return {
		Node: node.Node,
		ID: service.ID,
		Name: service.Service,
		Address: service.Address === "" ? node.Address : service.Address,
		Port: service.Port ?? 0,
		...summarizeChecks(checks),
		Weights: service.Weights,
		Tags: service.Tags ?? [],
		Meta: service.Meta ?? {},
		CreateIndex: service.CreateIndex,
		ModifyIndex: service.ModifyIndex,
		...(hasAgentFailed && { WithoutAgent: summarizeChecks(withoutAgentFailure) }),
		...(isStarting && { OnceStarted: summarizeChecks(checks.filter((each) => !isStartingCheck(each))) }),
		...(isReplaced && { IsReplaced: true }),
		...(isUnconfirmed && { IsUnconfirmed: true }),
	};
}

/**
 * Returns `CONTAINER@NODE`, or `ID@NODE` outside Docker. This name stays the same when the instance is restarted or
 * updated, or its service is renamed.
 */
export function instanceName({ Node, ID, Meta }: Pick<RouteInstance, "Node" | "ID" | "Meta">): string {
	const container = Meta[containerKey]?.split(":").at(-1);
	return atNode(container ?? ID, Node);
}

export { shortInstanceName } from "../../protocol/catalog/instance-name.ts";
