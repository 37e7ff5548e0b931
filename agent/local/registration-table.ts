import type { LocalCheck, LocalService } from "./local-agent.ts";

/**
 * The services and checks that are registered with this agent. This is their only copy in memory: `registrations.ts`
 * and `check-health.ts` change it, and `catalog-sync.ts` makes the catalog match it.
 */
export interface RegistrationTable {
	/** All services by ID, in the order of registration. */
	readonly services: ReadonlyMap<string, LocalService>;
	/** All checks by ID, in the order of registration. */
	readonly checks: ReadonlyMap<string, LocalCheck>;
	/** Adds a service, or replaces the one with the same ID. */
	setService(service: LocalService): void;
	/** Removes a service, but not its checks. Returns false if the service does not exist. */
	removeService(id: string): boolean;
	/** Adds a check, or replaces the one with the same ID. */
	setCheck(check: LocalCheck): void;
	removeCheck(id: string): void;
	/**
	 * Returns the checks of a service, or the node's checks for an empty ID. Uses an index instead of a scan, because an
	 * agent may have ten thousand checks.
	 */
	checksOf(serviceId: string): Iterable<LocalCheck>;
	/** Returns the alias checks. */
	aliases(): Iterable<LocalCheck>;
	/** Calls `listener` on each call to `notify`, until the returned function is called. */
	onChange(listener: () => void): () => void;
	/**
	 * Notifies the listeners. Call it once a change is complete; a change may consist of several calls to the methods
	 * above.
	 */
	notify(): void;
}

export function createRegistrationTable(): RegistrationTable {
	const services = new Map<string, LocalService>();
	const checks = new Map<string, LocalCheck>();
	const checksByService = new Map<string, Map<string, LocalCheck>>();
	const aliases = new Map<string, LocalCheck>();
	const listeners = new Set<() => void>();

	function removeFromIndexes(checkId: string): void {
		const existing = checks.get(checkId);
		if (existing === undefined) return;

		const siblings = checksByService.get(existing.current.serviceId);
		siblings?.delete(checkId);
		if (siblings?.size === 0) checksByService.delete(existing.current.serviceId);
		aliases.delete(checkId);
	}

	return {
		services,
		checks,
		setService: (service) => void services.set(service.content.id, service),
		removeService: (id) => services.delete(id),

		setCheck(check) {
			const { checkId, serviceId } = check.current;
			if (checks.get(checkId)?.current.serviceId !== serviceId) removeFromIndexes(checkId);
			checks.set(checkId, check);

			const siblings = checksByService.get(serviceId) ?? new Map<string, LocalCheck>();
			checksByService.set(serviceId, siblings.set(checkId, check));
			if (check.registered.kind === "alias") aliases.set(checkId, check);
			else aliases.delete(checkId);
		},

		removeCheck(checkId) {
			removeFromIndexes(checkId);
			checks.delete(checkId);
		},

		checksOf: (serviceId) => checksByService.get(serviceId)?.values() ?? [],
		aliases: () => aliases.values(),

		onChange(listener) {
			listeners.add(listener);
			return () => listeners.delete(listener);
		},

		notify() {
			for (const listener of listeners) listener();
		},
	};
}
