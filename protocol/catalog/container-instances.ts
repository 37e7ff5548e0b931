/**
 * Names and types for service instances that come from Docker containers. The agent, the registrator and the balancer
 * share them (docs/reference/registrator.md).
 *
 * After a restart, Docker may reassign a container's address and published ports to another container. Such an instance
 * is therefore used only after a running registrator has confirmed it.
 */

/**
 * The Meta key with which a running registrator marks a service as a container. Its value is `OWNER:CONTAINER`, where
 * `OWNER` is the name that identifies the registrator.
 */
export const containerKey = "disco_container";

/**
 * The tagged address that holds the own address and port of an unpublished container without a route. It is valid only
 * on the container's machine.
 */
export const containerAddressTag = "disco_local";

/** The Meta key that holds the Compose project of a container that has an internal name. */
export const projectKey = "disco_project";

/**
 * The ID prefix of the check that marks a container's service as unconfirmed. The check is critical, so the service
 * receives no traffic until the registrator registers it again.
 */
export const unconfirmedPrefix = "_unconfirmed:";

export const unconfirmedCheck = {
	name: "Address confirmed by the registrator",
	notes:
		"Another container may have this address now. The check is removed when the registrator has compared the service with Docker.",
} as const;

/** The ID prefix of the check that mirrors a container's HEALTHCHECK. */
export const healthCheckPrefix = "docker:";

/**
 * Returns whether Docker has yet to decide if a container is healthy. That is the case if the check's output, which
 * begins with Docker's health status, says `starting`, or if it is empty because the registrator has not written it
 * yet.
 */
export function isStartingCheck(check: Readonly<Record<"CheckID" | "Status" | "Output", string>>): boolean {
	const { CheckID, Status, Output } = check;
	return CheckID.startsWith(healthCheckPrefix) && Status === "critical" && /^(?:starting|$)/.test(Output);
}

/** Docker's status of a paused container, which the same check reports even without a HEALTHCHECK. */
export const pausedOutput = "paused";

/** Returns whether a check exists only because its container is paused. Such a check awaits no first result. */
export function isPauseCheck(checkId: string, notes: string): boolean {
	return checkId.startsWith(healthCheckPrefix) && notes === pausedOutput;
}

/** The name to show if Docker's own state of a container keeps it from serving. */
export const containerStateName = "State of the container";

type Meta = Readonly<Record<string, string>> | null | undefined;

/**
 * Returns whether a service belongs to a container of the registrator named `owner`. Registrators up to 0.3.0 do not
 * set `containerKey`, so their services are recognized by their IDs, which also begin with `OWNER:`.
 */
export function isOwnedContainer(owner: string, id: string, meta: Meta): boolean {
	return (meta?.[containerKey] ?? id).startsWith(`${owner}:`);
}

/** The file in the balancer's data directory in which disco-edge lists its containers for `disco routes`. */
export const localContainersFile = "containers.json";

/**
 * The containers on this machine. The registrator passes this list directly to the balancer, so that local routes keep
 * working while the agent is down or has no leader.
 */
export interface LocalContainers {
	/** The name of this node, which is also the registrator's owner name. */
	readonly node: string;
	readonly services: readonly ContainerService[];
	/** The running containers that may send requests to the balancer. */
	readonly callers?: readonly Caller[];
	/** The names of all containers, including stopped ones. Undefined until Docker has listed them. */
	readonly existing?: readonly string[] | undefined;
	/** The address to which `host-gateway` resolves in containers. */
	readonly gateway?: string | undefined;
	/** Whether this machine gives leases. A container still lacks one while they do not work. */
	readonly hasLeases?: boolean;
}

/**
 * A running container as a possible source of requests, whether or not it has services. All names are in lower case.
 */
export interface Caller {
	readonly name: string;
	/** The container's Compose project; empty outside of Compose. */
	readonly project: string;
	/** The container's Compose service. Outside of Compose, its own name and the names of its registered services. */
	readonly services: readonly string[];
	/**
	 * The container's IP addresses, but only those that this machine routes to a container bridge. Another host cannot
	 * impersonate these, because it would never receive the replies.
	 */
	readonly addresses: readonly string[];
}

export interface ContainerService {
	readonly id: string;
	readonly name: string;
	readonly address: string;
	/** The address at which HAProxy reaches the container, if it has a lease. */
	readonly lease?: string;
	readonly port: number;
	readonly meta: Readonly<Record<string, string>>;
	/** Absent if other programs may change the tags, because the registrator then does not know the current ones. */
	readonly tags?: readonly string[];
	/** Whether the agent runs a check for it. */
	readonly hasCheck?: true;
	/** `critical`: the container is paused, or its HEALTHCHECK is not passing. `maintenance`: it is draining. */
	readonly status: "passing" | "critical" | "maintenance";
	/** Whether it is critical only because its HEALTHCHECK says `starting`. */
	readonly isStarting?: true;
}

/**
 * The registrator sets these Meta keys on a service if the load balancer is not connected to the service's Docker
 * network, so that `disco status` can report it.
 */
export const unconnectedKeys = { network: "disco_unconnected_network", balancer: "disco_balancer" } as const;

/** Says where to look for the reason why a service is not in the catalog. */
export const missingServiceAdvice =
	"If its container is running, read the registrator's log (docker logs disco) and run disco doctor";
