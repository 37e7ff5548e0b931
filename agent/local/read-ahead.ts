import type { LocalStore } from "./local-store.ts";
import { type ContainerRule, needsConfirmation } from "./unconfirmed.ts";

/**
 * Loads the registrations before the agent joins its pool, because the pool must know from the start whether they
 * include containers. The returned store does not read them again. Fails with the errors of `LocalStore.load`.
 */
export async function readAhead(store: LocalStore, rule: ContainerRule) {
	const loaded = [await store.load()];
	return {
		hasContainers: loaded.some(({ services }) => services.some(({ content }) => needsConfirmation(content, rule))),
		store: { ...store, load: async () => loaded.pop() ?? store.load() },
	};
}
