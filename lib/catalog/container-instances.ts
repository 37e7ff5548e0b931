/**
 * Docker reassigns addresses and published ports to other containers after a restart, so an instance that came from a
 * container is used only while its registrator vouches for it. The agent, the registrator and the balancer share these
 * names (docs/reference/registrator.md).
 */

/** The Meta key with which a running registrator marks a service as a container. Its value is `OWNER:CONTAINER`. */
export const containerKey = "disco_container";

/** The Meta key that holds the Compose project of a container that has an internal name. */
export const projectKey = "disco_project";

/** The ID prefix of the critical check that a container's service has until it is registered again. */
export const unconfirmedPrefix = "_unconfirmed:";

export const unconfirmedCheck = {
	name: "Address confirmed by the registrator",
	notes:
		"Another container may have this address now. The check is removed when the registrator has compared the service with Docker.",
} as const;

/** The ID prefix of the check that mirrors a container's HEALTHCHECK. */
export const healthCheckPrefix = "docker:";

/**
 * Returns whether Docker has yet to decide if a container is healthy. The check's output begins with Docker's name for
 * the state, and is empty until the registrator first writes it.
 */
export function isStartingCheck(check: Readonly<Record<"CheckID" | "Status" | "Output", string>>): boolean {
	const { CheckID, Status, Output } = check;
	return CheckID.startsWith(healthCheckPrefix) && Status === "critical" && /^(?:starting|$)/.test(Output);
}

type Meta = Readonly<Record<string, string>> | null | undefined;

/**
 * Returns whether a service belongs to a container of the registrator with this owner name. Registrators up to 0.3.0 do
 * not set `containerKey`, so their services are recognized by their IDs.
 */
export function isOwnedContainer(owner: string, id: string, meta: Meta): boolean {
	return (meta?.[containerKey] ?? id).startsWith(`${owner}:`);
}

/** The file in the balancer's data directory in which disco-edge lists its containers for `disco routes`. */
export const localContainersFile = "containers.json";

/**
 * The containers on this machine. They reach the balancer without going through the agent, which may be down or have no
 * leader.
 */
export interface LocalContainers {
	/** The name of this node, which is also the registrator's owner name. */
	readonly node: string;
	readonly services: readonly ContainerService[];
	readonly callers?: readonly Caller[];
	/** The names of all containers, including stopped ones. Undefined until Docker has listed them. */
	readonly existing?: readonly string[] | undefined;
	/** The address to which `host-gateway` resolves in containers. */
	readonly gateway?: string | undefined;
}

/** A running container, with or without services. Its names are in lower case. */
export interface Caller {
	readonly name: string;
	/** Empty outside of Compose. */
	readonly project: string;
	/** The container's Compose service. Outside of Compose, its own name and the names of its registered services. */
	readonly services: readonly string[];
	/**
	 * Only the addresses that this machine routes to a container bridge, so that no other host can receive the replies
	 * sent to them.
	 */
	readonly addresses: readonly string[];
}

export interface ContainerService {
	readonly id: string;
	readonly name: string;
	readonly address: string;
	readonly port: number;
	readonly meta: Readonly<Record<string, string>>;
	/** Absent if other programs may change them. */
	readonly tags?: readonly string[];
	/** Whether the agent runs a check for it. */
	readonly hasCheck?: true;
	/** `critical`: the container is paused, or its HEALTHCHECK is not passing. `maintenance`: it is draining. */
	readonly status: "passing" | "critical" | "maintenance";
	/** Whether it is critical only because its HEALTHCHECK says `starting`. */
	readonly isStarting?: true;
}
