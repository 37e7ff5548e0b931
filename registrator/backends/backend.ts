import type { WantedService } from "../mapping/registration.ts";
import type { ConditionChange, RegistryEntry } from "../reconcile/types.ts";

/**
 * The part of a registry that stores a service's condition, which says whether clients should use it: its health
 * status, and whether it is draining.
 */
export interface ConditionBackend {
	/** Writes a condition. Also succeeds if the registry already has it. */
	write(entry: RegistryEntry, change: ConditionChange): Promise<void>;
	/**
	 * Returns the keys of the entries that the registrator put into maintenance because they are draining. Entries that
	 * are in maintenance for another reason are not included, so that the registrator never ends their maintenance.
	 */
	draining(): Promise<ReadonlySet<string>>;
}

/**
 * A registry to which services are written.
 *
 * All errors are `DiscoError`s. Transient ones (no connection, no leader) are `retryable`. Any other error means that
 * the registry rejected the data.
 */
export interface Backend {
	/** The name used in messages, such as `consul at http://127.0.0.1:8500`. It never contains a token. */
	readonly name: string;
	/** Succeeds if the registry accepts writes. */
	ping(): Promise<void>;
	/**
	 * `predecessor` is the same instance under its previous ID, whose check status the service starts with. With
	 * `containerId`, the registry can recognize the instance after a restart of its container.
	 */
	register(service: WantedService, predecessor?: RegistryEntry, containerId?: string): Promise<void>;
	/** Removes an entry. Also succeeds if it does not exist. */
	deregister(entry: RegistryEntry): Promise<void>;
	/** Returns all entries, including those of other programs. */
	list(): Promise<readonly RegistryEntry[]>;
	/**
	 * Blocks until the entry with this ID changes, or for a few minutes at most. It fails as soon as the registry stops,
	 * which is how the registrator notices a restart. Absent for registries whose entries need not be registered again
	 * after a restart.
	 */
	watch?(id: string, signal: AbortSignal): Promise<void>;
	/** Absent if the registry supports neither maintenance nor checks. */
	readonly conditions?: ConditionBackend;
	/** Returns the entry that `list` would return for the service. */
	toRegistryEntry(service: WantedService): RegistryEntry;
	/** Closes the connections. It is safe to call more than once. */
	close(): void;
}
