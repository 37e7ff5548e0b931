import type { ServiceHealth } from "../mapping/health.ts";
import type { WantedService } from "../mapping/registration.ts";

/** A service in the registry, as the registry's clients see it. */
export interface RegistryEntry {
	/** Identifies the entry in the backend, as an ID or a path. */
	readonly key: string;
	/** The service ID. */
	readonly id: string;
	/** The service name. */
	readonly name: string;
	/** Two entries have the same fingerprint if clients see no difference between them. */
	readonly fingerprint: string;
	/** `OWNER:CONTAINER`, if a registrator has recorded in the service's Meta which container the service belongs to. */
	readonly mark?: string | undefined;
}

/** A write to the registry: registering a service, updating its condition (draining and health), or removing it. */
export type Operation =
	| {
			readonly kind: "register";
			readonly entry: RegistryEntry;
			readonly service: WantedService;
			/** The sequence number of the container's start. A later start has a higher epoch. */
			readonly epoch: number;
			/** See `Claim.instance`. */
			readonly instance: string;
			readonly containerId: string;
			/** The entry that the same instance has under its previous ID, if its container was renamed. */
			readonly predecessor: RegistryEntry | undefined;
			/** True if, as far as we know, the registry already has this entry. */
			readonly isRepeat: boolean;
	  }
	| {
			readonly kind: "condition";
			readonly entry: RegistryEntry;
			readonly change: ConditionChange;
			/**
			 * True if, as far as we know, nothing has changed, and the condition is only rewritten to keep the check from
			 * expiring.
			 */
			readonly isRepeat: boolean;
			/** The condition to remember after the write. */
			readonly written: WrittenCondition;
	  }
	| { readonly kind: "deregister"; readonly entry: RegistryEntry };

/** A change to a service's condition (draining or health), which determines whether clients should use it. */
export interface ConditionChange {
	/**
	 * Puts the service into maintenance because its container received its stop signal. `ended` takes it out of
	 * maintenance again.
	 */
	readonly drain?: { readonly untilMs: number } | "ended";
	readonly health?: ServiceHealth;
}

/** The last condition of an entry that was written to the registry. */
export interface WrittenCondition {
	readonly draining: boolean;
	/** The `ServiceHealth` as JSON, or "" if no health was reported. */
	readonly health: string;
	/** Whether the condition must be written again even if it has not changed. */
	readonly due: boolean;
}

/**
 * The result of a write. `done` means that it succeeded, and `refused` that the registry rejected it. `unreachable`
 * means that there was no response, so the write may or may not have taken effect.
 */
export type Outcome = "done" | "refused" | "unreachable";

/**
 * A request to inspect a container. The response is used only if no newer information about the container has arrived.
 */
export interface Inspection {
	readonly containerId: string;
	readonly generation: number;
}

/** A container in Docker's listing. */
export interface ListedContainer {
	readonly id: string;
	readonly name: string;
	/** `kept`: the container has failed and keeps its services because of `-deregister on-success`. */
	readonly state: "running" | "kept";
	/** Changes whenever something that can affect the container's services (addresses, ports, name) changes. */
	readonly digest: string;
}

/**
 * The placeholder for a container name that cannot be read, for example because the file that declares the container is
 * corrupt. Any of our entries could belong to such a container, so no entry is removed until the name is known.
 */
export const unknownName = "?";

export interface ReconcilerOptions {
	/** Returns the entry that the registry will list once the service is registered. */
	readonly toRegistryEntry: (service: WantedService) => RegistryEntry;
	/**
	 * Returns the name of the container that an entry belongs to, if this registrator wrote the entry in this run or a
	 * previous one. Returns undefined for other programs' entries.
	 */
	readonly ownContainerName: (entry: RegistryEntry) => string | undefined;
	/**
	 * If true, every difference between Docker and the registry is corrected. If false, only events are followed, as in
	 * the original registrator: failed writes are not retried, and the services that a failed container keeps are
	 * forgotten.
	 */
	readonly repair: boolean;
	/** Whether the registry supports `condition` operations; if not, draining and health have no effect. */
	readonly conditions: boolean;
}

/** The result of inspecting a running container. */
export interface InspectionResponse {
	readonly name: string;
	readonly startedAtMs: number;
	/** The number of its stop signal, or undefined if unknown. */
	readonly stopSignal?: number | undefined;
	readonly services: readonly WantedService[];
}

/**
 * Compares the containers that Docker runs with the entries in the registry, and decides how to correct the
 * differences.
 *
 * It has no side effects: the caller passes in information (events, listings, results) and carries out the operations
 * from `plan`. Information can be lost, duplicated, delayed or reordered. Each listing corrects the state, and
 * generations prevent an old response from overriding newer information (a listing that began before a container's last
 * event is ignored for that container). Each entry has at most one operation in progress, so the registry cannot
 * receive two of them in the wrong order.
 */
export interface Reconciler {
	/** Handles a start event. `timeMs` is the event's time by Docker's clock. */
	started(containerId: string, name: string, timeMs: number): Inspection;
	/** Handles the response to an inspection. Undefined means that the container is not running. */
	recordInspection(inspection: Inspection, response: InspectionResponse | undefined): void;
	/**
	 * Requests an inspection because something about a container has changed. Returns undefined if the container is not
	 * known to be running.
	 */
	changed(containerId: string): Inspection | undefined;
	/**
	 * Handles a signal that was sent to a container. If it is the container's stop signal, its services drain until the
	 * container exits.
	 */
	recordSignal(containerId: string, signal: number, timeMs: number): void;
	/**
	 * Handles SIGKILL, after which this run of the container has no services. The die event would be too late, because
	 * Docker removes the network before it, and a proxy that connects in between gets no reply.
	 */
	recordKill(containerId: string, timeMs: number): void;
	/**
	 * Handles the exit of the container whose network this one shares. It has no services until the next listing has
	 * inspected it, because a busy Docker can give the address to another container before it responds to an inspection.
	 */
	recordNetworkLoss(containerId: string, timeMs: number): void;
	/**
	 * Reports that Compose is about to stop the container whose ID begins with `idPrefix`. If the container has routes,
	 * it starts draining now. Waiting for the stop signal would lose requests, because the container might close its
	 * connections before the balancer has been updated.
	 */
	recordPendingReplacement(idPrefix: string, timeMs: number): void;
	/**
	 * Ends the drain of containers that are still running `graceMs` after their drain time, because the signal did not
	 * stop them. Returns their names.
	 */
	endOverdueDrains(nowMs: number, graceMs: number): readonly string[];
	/** Schedules all conditions to be written again, so that their checks do not expire. */
	refreshConditions(): void;
	/**
	 * Handles a die event. `keep` means that the container failed and keeps its services. Events that are older than the
	 * container's last start are ignored.
	 */
	recordDeath(containerId: string, timeMs: number, keep: boolean): void;
	/** Handles the removal of a container from Docker. */
	recordRemoval(containerId: string): void;
	/**
	 * Call this before requesting a listing from Docker or the registry, and pass the returned generation along with the
	 * listing.
	 */
	beginListing(): number;
	/**
	 * Handles a complete listing from Docker, and returns the inspections that are needed. `missedEvents` means that the
	 * event stream was interrupted before the listing.
	 */
	dockerListed(
		generation: number,
		containers: readonly ListedContainer[],
		options: { readonly missedEvents: boolean },
	): readonly Inspection[];
	/**
	 * Handles a complete listing of the registry, which replaces the known entries. Our entries that no container claims,
	 * such as those from previous runs, are scheduled for removal. `draining` holds the keys of the entries that are
	 * draining in the registry.
	 *
	 * Returns the entries that have come back after every removal, because another program registers services under our
	 * owner name. They are ignored from then on.
	 */
	registryListed(
		generation: number,
		entries: readonly RegistryEntry[],
		draining?: ReadonlySet<string>,
	): readonly RegistryEntry[];
	/**
	 * Implements the original registrator's `-cleanup`: removes each of our entries unless a known container matches both
	 * its container name and its service name.
	 */
	removeDangling(entries: readonly RegistryEntry[]): void;
	/** Schedules all services to be registered again, even if the registry seems to have them. */
	registerAgain(): void;
	/** Allows rejected operations to be retried. */
	clearRejections(): void;
	/**
	 * Returns up to `operationsMax` operations to carry out now. They count as in progress until they are passed to
	 * `recordOutcome`.
	 */
	plan(operationsMax: number): readonly Operation[];
	// Records the outcome of an operation that `plan` returned.
	recordOutcome(operation: Operation, outcome: Outcome): void;
	/** Returns the services that the containers claim, regardless of what the registry has. */
	claimedServices(): readonly ClaimedService[];
	/** Returns the current state for display. */
	overview(): Overview;
}

export interface ClaimedService {
	readonly service: WantedService;
	/** Undefined unless the service is draining. */
	readonly drainingUntilMs: number | undefined;
}

/**
 * - `inspecting`: the container's details are being fetched from Docker. It keeps its previous services until they
 *   arrive.
 * - `up`: the container is running, and its services are known.
 * - `kept`: the container has failed, but keeps its services because of `-deregister on-success`.
 */
export type ContainerPhase = "inspecting" | "up" | "kept";

/** The reconciler's state. The lists are not sorted. */
export interface Overview {
	readonly containers: readonly {
		readonly id: string;
		readonly name: string;
		readonly phase: ContainerPhase;
	}[];
	readonly services: readonly {
		readonly id: string;
		readonly name: string;
		readonly address: string;
		readonly port: number;
		/** `pending` means that the service has not been written yet, and `refused` that the registry rejected it. */
		readonly state: "registered" | "pending" | "refused";
		/**
		 * When its container is expected to have exited, in milliseconds since the epoch. Absent unless the service is
		 * draining.
		 */
		readonly drainingUntilMs?: number | undefined;
		/** State of the container's HEALTHCHECK. */
		readonly health?: ServiceHealth["status"] | undefined;
	}[];
}

/**
 * A logical clock. Each event, listing and completed write begins a new generation, so comparing generations shows
 * whether a response or a listing is older than other information.
 */
export interface Generations {
	current(): number;
	/** Begins a new generation and returns its number. */
	next(): number;
}
