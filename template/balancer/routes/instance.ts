import type { ServiceEntry } from "../../../lib/api/index.ts";
import { containerKey, isStartingCheck, unconfirmedPrefix } from "../../../lib/catalog/container-instances.ts";
import { replacementReason } from "../../../lib/catalog/deployments.ts";
import { type ServiceInstanceRecord, worstStatus } from "../../dependencies/index.ts";
import type { Gate } from "./deployment-gates.ts";

/** An instance of a service, as routes need it. */
export interface RouteInstance
	extends Pick<ServiceInstanceRecord, "Node" | "ID" | "Name" | "Address" | "Port" | "Status" | "Weights" | "Tags"> {
	readonly Meta: Readonly<Record<string, string>>;
	readonly CreateIndex: number;
	readonly ModifyIndex: number;
	/** Name of the first check that does not pass; empty if all do. */
	readonly Failing: string;
	/** Its agent waits for the registrator. `Status` leaves that check out, because `trusted` may know better. */
	readonly IsUnconfirmed?: true;
	/** `disco deploy` is about to stop it, so that even sticky sessions must move. */
	readonly IsReplaced?: true;
	/** Its part in a deployment. */
	readonly Gate?: Gate;
	/** The result of its other checks while Docker's health check says `starting`. */
	readonly OnceStarted?: Pick<RouteInstance, "Status" | "Failing">;
	/** `disco deploy` has seen its health command pass, so `starting` does not count. */
	readonly HasStarted?: true;
	/** The result of its other checks while gossip has declared its agent failed. */
	readonly WithoutAgent?: Pick<RouteInstance, "Status" | "Failing">;
	/** Only containers have this, and only at a balancer with a link. */
	readonly Link?: InstanceLink;
}

/** How this balancer reaches a container. If the link to its machine does not work, that is its published port, or nothing. */
export type InstanceLink =
	| { readonly way: "local" | "published" | "down" }
	| {
			readonly way: "linked";
			readonly name: string;
			readonly address: string;
			readonly port: number;
			readonly tls: string;
	  };

function healthOf(checks: ServiceEntry["Checks"]): Pick<RouteInstance, "Status" | "Failing"> {
	return { Status: worstStatus(checks), Failing: checks.find(({ Status }) => Status !== "passing")?.Name ?? "" };
}

export function routeInstance({ Node: node, Service: service, Checks: all }: ServiceEntry): RouteInstance {
	const checks = all.filter(({ CheckID }) => !CheckID.startsWith(unconfirmedPrefix));
	const own = checks.filter(({ CheckID, Status }) => CheckID !== "serfHealth" || Status === "passing");
	return {
		Node: node.Node,
		ID: service.ID,
		Name: service.Service,
		Address: service.Address === "" ? node.Address : service.Address,
		Port: service.Port ?? 0,
		...healthOf(checks),
		Weights: service.Weights,
		Tags: service.Tags ?? [],
		Meta: service.Meta ?? {},
		CreateIndex: service.CreateIndex,
		ModifyIndex: service.ModifyIndex,
		...(own.length < checks.length && { WithoutAgent: healthOf(own) }),
		...(checks.some(isStartingCheck) && { OnceStarted: healthOf(checks.filter((each) => !isStartingCheck(each))) }),
		...(checks.some(({ Notes }) => Notes === replacementReason) && { IsReplaced: true }),
		...(checks.length < all.length && { IsUnconfirmed: true }),
	};
}

/** Returns `CONTAINER@NODE`, or `ID@NODE` outside Docker. This name survives restarts, updates and a new service name. */
export function instanceName({ Node, ID, Meta }: Pick<RouteInstance, "Node" | "ID" | "Meta">): string {
	const container = Meta[containerKey]?.split(":").at(-1);
	return `${container ?? ID}@${Node}`;
}

export { shortInstanceName } from "../../../lib/catalog/instance-name.ts";
