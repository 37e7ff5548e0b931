/** Finds the containers that live in another container's network, as with `network_mode: service:NAME`. Does no I/O. */
import { type Container, isRunning, serviceName } from "./container.ts";
import type { Project, Service } from "./project.ts";

/** A container that was recreated in the network of `owner`. */
export interface Move {
	readonly original: Container;
	readonly copy: Container;
	readonly owner: Container;
}

/** Returns the name of the service whose network this one uses, if any. */
export function findNetworkOwner({ definition }: Service): string | undefined {
	return /^service:(.+)/.exec(definition.network_mode ?? "")?.[1];
}

/** Returns the ID of the container whose network this one uses, if any. */
export function findOwnerId({ HostConfig }: Container): string | undefined {
	return /^container:(.+)/.exec(HostConfig.NetworkMode)?.[1];
}

/**
 * Returns those of a host's `containers` that are active in the network of a service. The definition finds the ones
 * whose owner an interrupted run has already removed, and the `owners` find the ones without a definition.
 */
export function listNetworkUsers(
	{ name }: Service,
	owners: readonly Container[],
	{ all }: Project,
	containers: readonly Container[],
): readonly Container[] {
	const declared = all.filter((service) => findNetworkOwner(service) === name).map((service) => service.name);

	return containers.filter((container) => {
		const ownerId = findOwnerId(container);
		const isActive = isRunning(container) || container.State.Status === "restarting";
		if (ownerId === undefined || !isActive) return false;

		const hasOwner = containers.some(({ Id }) => Id === ownerId);
		return hasOwner ? owners.some(({ Id }) => Id === ownerId) : declared.includes(serviceName(container));
	});
}

/** Returns whether a container is outside the network of all `owners`. Each start of an owner creates a new network. */
export function isCutOff(user: Container, owners: readonly Container[]): boolean {
	const owner = owners.find(({ Id }) => Id === findOwnerId(user));
	return owner === undefined || Date.parse(user.State.StartedAt ?? "") < Date.parse(owner.State.StartedAt ?? "");
}
