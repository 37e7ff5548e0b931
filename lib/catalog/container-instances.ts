/**
 * Docker gives addresses and published ports to other containers after a restart, so an instance that came from a container is used only while
 * its registrator vouches for it. The agent, the registrator and the balancer share these names (docs/reference/registrator.md).
 */

/** The key in a service's Meta with which a running registrator marks it as a container. Its value is `OWNER:CONTAINER`. */
export const containerKey = "disco_container";

/** The key with the Compose project of a container that has a name inside. */
export const projectKey = "disco_project";

/** The beginning of the ID of the critical check that a container's service has until it is registered again. */
export const unconfirmedPrefix = "_unconfirmed:";

export const unconfirmedCheck = {
	name: "Address confirmed by the registrator",
	notes:
		"Another container may have this address now. The check is removed when the registrator has compared the service with Docker.",
} as const;

/** The beginning of the ID of the check that has the state of a container's HEALTHCHECK. */
export const healthCheckPrefix = "docker:";

/**
 * Returns whether Docker has not decided yet if a container is healthy. The output begins with Docker's name for the state,
 * and is empty until the registrator first writes it.
 */
export function isStartingCheck(check: Readonly<Record<"CheckID" | "Status" | "Output", string>>): boolean {
	const { CheckID, Status, Output } = check;
	return CheckID.startsWith(healthCheckPrefix) && Status === "critical" && /^(?:starting|$)/.test(Output);
}

type Meta = Readonly<Record<string, string>> | null | undefined;

/**
 * Returns whether a service belongs to a container of the registrator with this owner name. Registrators up to 0.3.0 set no mark, so
 * their services are recognised by their IDs.
 */
export function isContainerOf(owner: string, id: string, meta: Meta): boolean {
	return (meta?.[containerKey] ?? id).startsWith(`${owner}:`);
}

/** The name of the file in the balancer's data folder in which disco-edge lists its containers for `disco routes`. */
export const localContainersFile = "containers.json";

/** The containers of this machine. The balancer gets them without the agent, which may be down or have no leader. */
export interface LocalContainers {
	/** The name of this node, which is also the registrator's owner name. */
	readonly node: string;
	readonly services: readonly ContainerService[];
	readonly callers?: readonly Caller[];
	/** The names of all containers, also of stopped ones. Undefined until Docker has listed them. */
	readonly existing?: readonly string[] | undefined;
	/** The address that containers get for `host-gateway`. */
	readonly gateway?: string | undefined;
}

/** A running container, with or without services. Its names are in lower case. */
export interface Caller {
	readonly name: string;
	/** Empty outside of Compose. */
	readonly project: string;
	/** Its service in Compose. Outside of Compose, its own name and those of its registered services. */
	readonly services: readonly string[];
	/** Only those that this machine routes to a bridge of containers, so that nobody else gets the answers to them. */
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
	/** `critical`: the container is paused, or its HEALTHCHECK does not pass. `maintenance`: it drains. */
	readonly status: "passing" | "critical" | "maintenance";
	/** Whether it is critical only because its HEALTHCHECK says `starting`. */
	readonly isStarting?: true;
}
