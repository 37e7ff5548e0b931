import type { ServiceEntry } from "../../../lib/api/index.ts";
import { containerKey, isStartingCheck, unconfirmedPrefix } from "../../../lib/catalog/container-instances.ts";
import { replacementReason } from "../../../lib/catalog/deployments.ts";
import { type ServiceInstanceRecord, worstStatus } from "../../dependencies/index.ts";
import type { Gate } from "./deployment-gates.ts";

/** A service instance, with the fields that routes need. */
export interface RouteInstance
	extends Pick<ServiceInstanceRecord, "Node" | "ID" | "Name" | "Address" | "Port" | "Status" | "Weights" | "Tags"> {
	readonly Meta: Readonly<Record<string, string>>;
	readonly CreateIndex: number;
	readonly ModifyIndex: number;
	/** The name of the first check that is not passing; empty if all are passing. */
	readonly Failing: string;
	/**
	 * Its agent is waiting for the registrator to confirm it. `Status` ignores that check, because `trusted` may have
	 * better information.
	 */
	readonly IsUnconfirmed?: true;
	/** `disco deploy` is about to stop it, so that even sticky sessions must move. */
	readonly IsReplaced?: true;
	/** Its role in a deployment. */
	readonly Gate?: Gate;
	/** The result of its other checks. Set while Docker's health check reports `starting`. */
	readonly OnceStarted?: Pick<RouteInstance, "Status" | "Failing">;
	/** `disco deploy` has seen its health command pass, so `starting` does not count. */
	readonly HasStarted?: true;
	/** The result of its other checks. Set while gossip considers its agent failed. */
	readonly WithoutAgent?: Pick<RouteInstance, "Status" | "Failing">;
	/** Set only for containers, and only on a balancer with an mTLS link. */
	readonly Link?: InstanceLink;
}

/**
 * How this balancer reaches a container. If the link to the container's machine is down, it uses the published port, or
 * cannot reach it at all.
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

function summarizeChecks(checks: ServiceEntry["Checks"]): Pick<RouteInstance, "Status" | "Failing"> {
	return { Status: worstStatus(checks), Failing: checks.find(({ Status }) => Status !== "passing")?.Name ?? "" };
}

export function routeInstance({ Node: node, Service: service, Checks: all }: ServiceEntry): RouteInstance {
	const checks = all.filter(({ CheckID }) => !CheckID.startsWith(unconfirmedPrefix));
	const withoutAgentFailure = checks.filter(({ CheckID, Status }) => CheckID !== "serfHealth" || Status === "passing");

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
		...(withoutAgentFailure.length < checks.length && { WithoutAgent: summarizeChecks(withoutAgentFailure) }),
		...(checks.some(isStartingCheck) && {
			OnceStarted: summarizeChecks(checks.filter((each) => !isStartingCheck(each))),
		}),
		...(checks.some(({ Notes }) => Notes === replacementReason) && { IsReplaced: true }),
		...(checks.length < all.length && { IsUnconfirmed: true }),
	};
}

/**
 * Returns `CONTAINER@NODE`, or `ID@NODE` outside Docker. This name survives restarts, updates and a new service name.
 */
export function instanceName({ Node, ID, Meta }: Pick<RouteInstance, "Node" | "ID" | "Meta">): string {
	const container = Meta[containerKey]?.split(":").at(-1);
	return `${container ?? ID}@${Node}`;
}

export { shortInstanceName } from "../../../lib/catalog/instance-name.ts";
