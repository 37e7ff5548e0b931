import {
	type ContainerService,
	containerKey,
	isOwnedContainer,
	unconfirmedCheck,
} from "../../../lib/catalog/container-instances.ts";
import type { InstanceLink, RouteInstance } from "../routes/instance.ts";
import type { LocalView } from "./local-containers.ts";

/** The information that the balancer has about which container owns an address. */
export interface AddressEvidence {
	/** The containers of this machine; undefined if no registrator reports them. */
	readonly local: LocalView | undefined;
	/** Whether the instances may predate the last start of their containers. */
	readonly mayBeOld: boolean;
	readonly link?: InstanceLink | undefined;
}

/**
 * Returns the instance with the address and status that routes should use. Docker may give an address to another
 * container after a restart, so a container with an unconfirmed address counts as critical, and its requests wait.
 * Containers on this machine are checked against Docker. Other instances are returned unchanged.
 */
export function applyAddressTrust(given: RouteInstance, { local, mayBeOld, link }: AddressEvidence): RouteInstance {
	const instance = link === undefined ? given : { ...given, Link: link };
	// The failure of an agent is ignored for a container that Docker or a working mTLS link confirms.
	const ignoringAgent = instance.WithoutAgent === undefined ? instance : { ...instance, ...instance.WithoutAgent };

	// The balancer at the other end of the mTLS link checks the instance against its own Docker.
	if (link?.way === "linked") return ignoringAgent;

	const { Node, ID, Meta } = instance;
	if (local?.node === Node && isOwnedContainer(Node, ID, Meta))
		return checkAgainstDocker(ignoringAgent, local.services.get(ID));
	return instance.IsUnconfirmed || (mayBeOld && Meta[containerKey] !== undefined)
		? markUnconfirmed(instance)
		: instance;
}

function checkAgainstDocker(instance: RouteInstance, running: ContainerService | undefined): RouteInstance {
	// A replacement container with the same name but different labels must not be served with the previous rules.
	if (running === undefined || !hasSameLabels(instance, running)) return markUnconfirmed(instance);

	const updated = { ...instance, Address: running.address || instance.Address, Port: running.port };
	const isHealthy = running.status === "passing" || (running.isStarting && instance.HasStarted);
	if (isHealthy || instance.Status === "critical") return updated;
	return { ...updated, Status: running.status, Failing: instance.Failing || "State of the container" };
}

function markUnconfirmed(instance: RouteInstance): RouteInstance {
	// The status must be critical, because a draining instance would still receive requests from sticky sessions.
	return { ...instance, Status: "critical", Failing: unconfirmedCheck.name };
}

function hasSameLabels({ Name, Tags, Meta }: RouteInstance, { name, tags = Tags, meta }: ContainerService): boolean {
	const keys = Object.keys({ ...Meta, ...meta }).filter((key) => key !== containerKey);
	return Name === name && JSON.stringify(Tags) === JSON.stringify(tags) && keys.every((key) => Meta[key] === meta[key]);
}
