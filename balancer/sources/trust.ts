import {
	type ContainerService,
	containerKey,
	containerStateName,
	isOwnedContainer,
	unconfirmedCheck,
} from "../../protocol/catalog/container-instances.ts";
import type { InstanceLink, RouteInstance } from "../routes/instance.ts";
import type { LocalView } from "./local-containers.ts";

/** The information that the balancer has about which container owns an address. */
export interface AddressEvidence {
	/** The containers of this machine; undefined if no registrator reports them. */
	readonly local: LocalView | undefined;
	/**
	 * Whether the catalog's data may be older than the last start of the containers, so that their addresses may have
	 * changed.
	 */
	readonly mayBeStale: boolean;
	/** How this balancer reaches the container, if it has an mTLS link. */
	readonly link?: InstanceLink | undefined;
}

/**
 * Returns the instance with the address and status that routes should use. After a restart, Docker may give an address
 * to a different container. So a container whose address is unconfirmed counts as critical, and its requests wait
 * instead of reaching the wrong application. Containers on this machine are checked against Docker. Instances that are
 * not containers keep their address and status.
 */
export function applyAddressTrust(
	reported: RouteInstance,
	{ local, mayBeStale, link }: AddressEvidence,
): RouteInstance {
	const instance = link === undefined ? reported : { ...reported, Link: link };

	// If Docker or a working mTLS link confirms a container, it does not matter that gossip considers its agent failed.
	const ignoringAgent = instance.WithoutAgent === undefined ? instance : { ...instance, ...instance.WithoutAgent };

	// The balancer at the other end of the mTLS link checks the instance against its own Docker.
	if (link?.way === "linked") return ignoringAgent;

	const { Node, ID, Meta } = instance;
	if (local?.node === Node && isOwnedContainer(Node, ID, Meta))
		return checkAgainstDocker(ignoringAgent, local.services.get(ID));

	const isContainer = Meta[containerKey] !== undefined;
	const isUnconfirmed = instance.IsUnconfirmed || (mayBeStale && isContainer);
	return isUnconfirmed ? markUnconfirmed(instance) : instance;
}

function checkAgainstDocker(instance: RouteInstance, running: ContainerService | undefined): RouteInstance {
	// If the container's labels differ from the catalog's, it has been replaced by one with the same name. It must not be
	// served with its predecessor's rules.
	if (running === undefined || !hasSameLabels(instance, running)) return markUnconfirmed(instance);

	const updated = {
		...instance,
		Address: running.address || instance.Address,
		Port: running.port,
		...(running.lease && { Lease: running.lease }),
	};
	const isHealthy = running.status === "passing" || (running.isStarting && instance.HasStarted);
	if (isHealthy || instance.Status === "critical") return updated;

	// Docker reports a problem that the catalog does not show yet.
	return { ...updated, Status: running.status, Failing: running.isStarting ? "" : containerStateName };
}

function markUnconfirmed(instance: RouteInstance): RouteInstance {
	// The status must be critical, because a draining instance would still receive requests from sticky sessions.
	return { ...instance, Status: "critical", Failing: unconfirmedCheck.name };
}

function hasSameLabels({ Name, Tags, Meta }: RouteInstance, { name, tags = Tags, meta }: ContainerService): boolean {
	const keys = Object.keys({ ...Meta, ...meta }).filter((key) => key !== containerKey);
	return Name === name && JSON.stringify(Tags) === JSON.stringify(tags) && keys.every((key) => Meta[key] === meta[key]);
}
