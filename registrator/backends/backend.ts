import type { WantedService } from "../mapping/registration.ts";
import type { ConditionChange, RegistryEntry } from "../reconcile/types.ts";

/** The part of a registry that stores whether clients should use a registered service. */
export interface ConditionBackend {
	/** Writes a condition. Also succeeds if the registry already has it. */
	write(entry: RegistryEntry, change: ConditionChange): Promise<void>;
	/**
	 * Returns the keys of entries that are in maintenance because they drain. Entries that are in maintenance for another reason
	 * are not changed by us.
	 */
	draining(): Promise<ReadonlySet<string>>;
}

/**
 * A registry to which services are written.
 *
 * Errors are `DiscoError`s. Errors that can pass by themselves (no connection, no leader) are `retryable`. All others mean that
 * the registry refuses the data.
 */
export interface Backend {
	/** Name in messages: `consul at http://127.0.0.1:8500`. It never contains a token. */
	readonly name: string;
	/** Succeeds if the registry accepts writes. */
	ping(): Promise<void>;
	register(service: WantedService): Promise<void>;
	/** Removes an entry. Also succeeds if it does not exist. */
	deregister(entry: RegistryEntry): Promise<void>;
	/** Returns all entries, including those of other programs. */
	list(): Promise<readonly RegistryEntry[]>;
	/**
	 * Waits until the entry with this ID has changed, or for some minutes. It fails as soon as the registry stops. Absent if the registry's
	 * entries need no confirmation after its restart.
	 */
	watch?(id: string, signal: AbortSignal): Promise<void>;
	/** Absent if the registry supports neither maintenance nor checks. */
	readonly conditions?: ConditionBackend;
	/** Returns the entry that `list` would return for the service. */
	entryOf(service: WantedService): RegistryEntry;
	/** Closes the connections. Can be called several times. */
	close(): void;
}
