import type { ServiceHealth } from "../mapping/health.ts";
import type { WantedService } from "../mapping/registration.ts";

/** A service in the registry, as its readers see it. */
export interface RegistryEntry {
	/** Identifies the entry in the backend: an id or a path. */
	readonly key: string;
	/** Service id. */
	readonly id: string;
	/** Service name. */
	readonly name: string;
	/** Two entries have the same fingerprint if readers see no difference between them. */
	readonly fingerprint: string;
	/** `OWNER:CONTAINER`, if a registrator has marked the service as a container. */
	readonly mark?: string | undefined;
}

export type Operation =
	| {
			readonly kind: "register";
			readonly entry: RegistryEntry;
			readonly service: WantedService;
			readonly epoch: number;
			/** As far as we know, the registry already has this entry. */
			readonly again: boolean;
	  }
	| {
			readonly kind: "condition";
			readonly entry: RegistryEntry;
			readonly change: ConditionChange;
			/** As far as we know, nothing has changed; the condition is repeated so that the check does not expire. */
			readonly again: boolean;
			/** The condition to remember after the write. */
			readonly written: WrittenCondition;
	  }
	| { readonly kind: "deregister"; readonly entry: RegistryEntry };

/** A change of whether clients should use a registered service. */
export interface ConditionChange {
	/** Starts maintenance because the container received its stop signal, or ends it. */
	readonly drain?: { readonly untilMs: number } | "ended";
	readonly health?: ServiceHealth;
}

/** The last condition of an entry that was written to the registry. */
export interface WrittenCondition {
	readonly draining: boolean;
	readonly health: string;
	/** Write the condition again, even if it has not changed. */
	readonly due: boolean;
}

/** The result of a write. `refused`: the registry does not accept it. `unreachable`: it is unknown whether the write had an effect. */
export type Outcome = "done" | "refused" | "unreachable";

/** A request to inspect a container. The answer is used only if there is no newer information about the container. */
export interface Inspection {
	readonly containerId: string;
	readonly generation: number;
}

/** A container in a listing of Docker. */
export interface ListedContainer {
	readonly id: string;
	readonly name: string;
	/** `kept`: the container has failed and keeps its services because of `-deregister on-success`. */
	readonly state: "running" | "kept";
	/** Changes when something has changed that can affect its services (addresses, ports, name). */
	readonly digest: string;
}

/**
 * Name of a container whose name cannot be read. Any of our entries could be its own, so none is removed until the container can
 * be read.
 */
export const unknownName = "?";

export interface ReconcilerOptions {
	readonly entryOf: (service: WantedService) => RegistryEntry;
	/**
	 * Returns the container's name in an entry of this registrator (from this run or an earlier one); undefined for entries of
	 * other programs.
	 */
	readonly containerOfOwn: (entry: RegistryEntry) => string | undefined;
	/**
	 * True: correct every difference between Docker and the registry. False: only follow events, as the original registrator
	 * does; failed writes are not repeated, and services that a failed container keeps are forgotten.
	 */
	readonly repair: boolean;
	/** Whether the registry supports `condition` operations; if not, draining and health have no effect. */
	readonly conditions: boolean;
}

/** Docker's answer about a running container. */
export interface InspectionResponse {
	readonly name: string;
	readonly startedAtMs: number;
	/** Number of its stop signal; undefined if it is not known. */
	readonly stopSignal?: number | undefined;
	readonly services: readonly WantedService[];
}

/**
 * Compares the containers that Docker runs with the entries in the registry, and decides how to correct the differences.
 *
 * It has no side effects: the caller passes in information (events, listings, results) and carries out `plan`. Information can be
 * lost, duplicated, delayed or reordered. Each listing corrects the state, and generations prevent an old answer from overriding
 * newer information (a listing that began before a container's last event is ignored for this container). Each entry has at most
 * one operation in progress, so the registry cannot receive two of them in the wrong order.
 */
export interface Reconciler {
	/** Handles a start event; `timeMs` is its time in Docker. */
	started(containerId: string, name: string, timeMs: number): Inspection;
	/** Handles the answer to an inspection; undefined means that the container is not running (any more). */
	inspected(inspection: Inspection, response: InspectionResponse | undefined): void;
	/**
	 * Requests an inspection, because something about a container has changed; returns undefined if the container is not known to
	 * be running.
	 */
	changed(containerId: string): Inspection | undefined;
	/**
	 * Handles a signal that was sent to a container. If it is the container's stop signal, its services drain until the container
	 * ends.
	 */
	signalled(containerId: string, signal: number, timeMs: number): void;
	/**
	 * Reports that Compose is about to stop the container whose ID begins with `idStart`. A routed container drains now, because requests are lost
	 * if it closes its connections at the stop signal, before the balancer knows of it.
	 */
	replacing(idStart: string, timeMs: number): void;
	/**
	 * Ends the draining of containers that are still running `graceMs` after their draining time, because the signal did not stop
	 * them. Returns their names.
	 */
	endOverdueDrains(nowMs: number, graceMs: number): readonly string[];
	/** Lets all conditions be written again, so that their checks do not expire. */
	refreshConditions(): void;
	/**
	 * Handles a die event. `keep` means that the container failed and keeps its services. Events that are older than the
	 * container's last start are ignored.
	 */
	died(containerId: string, timeMs: number, keep: boolean): void;
	/** Handles the removal of a container from Docker. */
	destroyed(containerId: string): void;
	/** Call this before requesting a listing of Docker or the registry. Pass the returned number together with the answer. */
	listingBegins(): number;
	/**
	 * Handles a complete listing of Docker; `missedEvents` means that the event stream was interrupted before. Returns the
	 * necessary inspections.
	 */
	dockerListed(
		generation: number,
		containers: readonly ListedContainer[],
		options: { readonly missedEvents: boolean },
	): readonly Inspection[];
	/**
	 * Handles a complete listing of the registry, which replaces the known entries; those of earlier runs will be removed.
	 * `draining` contains the keys of entries that are draining in the registry. Returns entries that have come back after each
	 * removal, because another program registers services with our owner name. They are ignored from then on.
	 */
	registryListed(
		generation: number,
		entries: readonly RegistryEntry[],
		draining?: ReadonlySet<string>,
	): readonly RegistryEntry[];
	/**
	 * Implements the original registrator's `-cleanup`: removes our entries if no known container has their container name and a
	 * service with the same name.
	 */
	removeDangling(entries: readonly RegistryEntry[]): void;
	/** Lets all services be registered again, even if the registry seems to have them. */
	registerAgain(): void;
	/** Allows refused operations to be tried again. */
	forgetRefusals(): void;
	/** Returns up to `operationsMax` operations to carry out now. They count as in progress until they are passed to `finished`. */
	plan(operationsMax: number): readonly Operation[];
	finished(operation: Operation, outcome: Outcome): void;
	/** Returns the services that the containers claim, whatever the registry has. */
	wanted(): readonly WantedEntry[];
	/** Returns the current state, for people. */
	overview(): Overview;
}

export interface WantedEntry {
	readonly service: WantedService;
	/** Undefined unless the service drains. */
	readonly drainingUntilMs: number | undefined;
}

/** `inspecting`: the container is running, and keeps its previous services until the answer arrives. `kept`: see `ListedContainer`. */
export type ContainerPhase = "inspecting" | "up" | "kept";

/** The state of the reconciler, sorted by names and ids. */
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
		/** `refused`: the registry does not accept the service. */
		readonly state: "registered" | "pending" | "refused";
		/** When its container should have ended, in milliseconds since the epoch; absent if the service is not draining. */
		readonly drainingUntilMs?: number | undefined;
		/** State of the container's HEALTHCHECK. */
		readonly health?: ServiceHealth["status"] | undefined;
	}[];
}

/**
 * Counts all events, so that it is known whether an answer or a listing is older than other information.
 */
export interface Generations {
	current(): number;
	/** Begins a new generation and returns its number. */
	next(): number;
}
