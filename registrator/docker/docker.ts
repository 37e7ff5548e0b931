/** An event of a container, of a kind that the registrator follows. */
export interface DockerEvent {
	/**
	 * `kill`: a signal was sent to the container. `health`: the state of its HEALTHCHECK has changed, or it was paused or unpaused.
	 * `replace`: Compose has created its successor; `containerId` then has only the first 12 digits. `network`: it has left a network.
	 * `update`: its limits or its restart policy have changed.
	 */
	readonly kind: "start" | "die" | "destroy" | "kill" | "health" | "replace" | "network" | "update";
	readonly containerId: string;
	readonly containerName: string;
	/** Time of the event in Docker, in milliseconds since the epoch with fractions. */
	readonly timeMs: number;
	/** Exit code for `die` events. */
	readonly exitCode: number | undefined;
	/** Signal number for `kill` events. */
	readonly signal: number | undefined;
}

/** A container in a listing. */
export interface DockerListing {
	readonly id: string;
	readonly name: string;
	readonly running: boolean;
	/** Exit code; undefined while the container is running. */
	readonly exitCode: number | undefined;
	/** A text made from the container's name, ports, addresses and health, which shows whether one of them has changed. */
	readonly digest: string;
	/** Names of the container's networks, sorted; absent unless it is a load balancer. */
	readonly balancerNetworks?: readonly string[];
}

/** The functions of Docker's API that the registrator needs: list, inspect, events and ping. */
export interface Docker {
	/** Address in messages. */
	readonly address: string;
	/** Succeeds if Docker answers. Error: `DOCKER_UNREACHABLE`, which says what to do. */
	ping(): Promise<void>;
	/** Returns whether Docker answers within two seconds. Absent for sources that do not need a connection. */
	answers?(): Promise<boolean>;
	/** Returns the running containers (including paused ones), and with `ended` also those that have ended. */
	list(options: { readonly ended: boolean }): Promise<readonly DockerListing[]>;
	/** Returns Docker's complete answer; undefined if the container does not exist (any more). */
	inspect(containerId: string): Promise<unknown>;
	/** Connect a container to a network, and disconnect it. Only `-join-networks` uses them, and other sources do not have them. */
	connect?(network: string, containerId: string, aliases: readonly string[]): Promise<void>;
	disconnect?(network: string, containerId: string): Promise<void>;
	/**
	 * Follows events until the stream ends or `signal` is aborted. `onOpen` is called when the stream is open, before any event.
	 * Resolves when the stream ends. Error: `DOCKER_UNREACHABLE`.
	 */
	follow(options: {
		readonly signal: AbortSignal;
		readonly onOpen: () => void;
		readonly onEvent: (event: DockerEvent) => void;
	}): Promise<void>;
}

/** Marks a container that sends requests to the other containers' own addresses. The images disco-all and disco-haproxy have it. */
export const balancerLabel = "disco.balancer";
