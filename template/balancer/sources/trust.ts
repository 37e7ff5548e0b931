import {
	type ContainerService,
	containerKey,
	isContainerOf,
	unconfirmedCheck,
} from "../../../lib/catalog/container-instances.ts";
import type { InstanceLink, RouteInstance } from "../routes/instance.ts";
import type { LocalView } from "./local-containers.ts";

/** The balancer's knowledge of the owners of addresses. */
export interface Evidence {
	/** The containers of this machine; undefined if no registrator reports them. */
	readonly local: LocalView | undefined;
	/** Whether the instances may be older than the last start of their containers. */
	readonly mayBeOld: boolean;
	readonly link?: InstanceLink | undefined;
}

/**
 * Returns an instance as routes may use it. Docker gives an address to another container after a restart, so a container whose address is in
 * doubt counts as critical, and its requests wait. For this machine's containers, Docker decides. Other instances are returned unchanged.
 */
export function trusted(given: RouteInstance, { local, mayBeOld, link }: Evidence): RouteInstance {
	const instance = link === undefined ? given : { ...given, Link: link };
	// A failed agent says nothing about a container that Docker or a working link vouches for.
	const vouched = instance.WithoutAgent === undefined ? instance : { ...instance, ...instance.WithoutAgent };
	// The balancer at the other end compares it with its own Docker.
	if (link?.way === "linked") return vouched;
	const { Node, ID, Meta } = instance;
	if (local?.node === Node && isContainerOf(Node, ID, Meta)) return compared(vouched, local.services.get(ID));
	return instance.IsUnconfirmed || (mayBeOld && Meta[containerKey] !== undefined) ? doubted(instance) : instance;
}

function compared(instance: RouteInstance, running: ContainerService | undefined): RouteInstance {
	// A successor with the same name and other labels must not be served with the former rules.
	if (running === undefined || !hasSameLabels(instance, running)) return doubted(instance);
	const placed = { ...instance, Address: running.address || instance.Address, Port: running.port };
	const isHealthy = running.status === "passing" || (running.isStarting && instance.HasStarted);
	if (isHealthy || instance.Status === "critical") return placed;
	return { ...placed, Status: running.status, Failing: instance.Failing || "State of the container" };
}

function doubted(instance: RouteInstance): RouteInstance {
	// An instance that drains would still get the requests of sticky clients.
	return { ...instance, Status: "critical", Failing: unconfirmedCheck.name };
}

function hasSameLabels({ Name, Tags, Meta }: RouteInstance, { name, tags = Tags, meta }: ContainerService): boolean {
	const keys = Object.keys({ ...Meta, ...meta }).filter((key) => key !== containerKey);
	return Name === name && JSON.stringify(Tags) === JSON.stringify(tags) && keys.every((key) => Meta[key] === meta[key]);
}
