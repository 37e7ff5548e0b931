import type { LocalService } from "./local-agent.ts";
import type { LocalStore } from "./local-store.ts";
import type { Override } from "./stored-records.ts";

/** Nobody reports a container's removal to the agent, so the oldest records make room for new ones. */
const overridesMax = 10_000;

/**
 * Remembers what operators have set for the instances of containers, because a container is deregistered whenever it
 * stops. A record names the container's ID, so it has no effect once that container is removed.
 */
export class Overrides {
	readonly #store: LocalStore;
	/** Oldest first. */
	readonly #byKey = new Map<string, Override>();

	constructor(store: LocalStore) {
		this.#store = store;
	}

	restore(stored: readonly Override[]): void {
		for (const override of stored.toSorted((a, b) => a.number - b.number)) this.#byKey.set(override.key, override);
	}

	find(service: LocalService): Override | undefined {
		return service.container === undefined ? undefined : this.#byKey.get(keyOf(service));
	}

	/** Changes the record of a container's instance. It does nothing for any other instance. */
	async change(service: LocalService, change: Pick<Override, "weight" | "maintenance">): Promise<void> {
		if (service.container === undefined) return;

		const key = keyOf(service);
		const number = ([...this.#byKey.values()].at(-1)?.number ?? 0) + 1;
		const override = { ...this.#byKey.get(key), ...change, key, number };
		if (override.weight === undefined && override.maintenance === undefined) return this.#remove(key);

		this.#byKey.delete(key);
		this.#byKey.set(key, override);
		const [oldest = key] = this.#byKey.keys();
		await Promise.all([this.#store.saveOverride(override), this.#byKey.size > overridesMax && this.#remove(oldest)]);
	}

	async saveAgain(): Promise<void> {
		for (const override of this.#byKey.values()) await this.#store.saveOverride(override);
	}

	async #remove(key: string): Promise<void> {
		if (this.#byKey.delete(key)) await this.#store.removeOverride(key);
	}
}

/** The key includes the service's name, because a token's permission is for a name. */
function keyOf({ container, content }: LocalService): string {
	return JSON.stringify([container, content.service]);
}
