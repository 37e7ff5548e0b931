import { nodeMaintenanceId } from "../../protocol/api/index.ts";
import type { LocalStore } from "./local-store.ts";
import { type ContainerRule, needsConfirmation } from "./unconfirmed.ts";

/**
 * Loads the stored registrations early, because the agent must know whether they include containers or the node's
 * maintenance before it joins the gossip pool. The first `load` of the returned store returns the same result without
 * reading the disk again. Fails with the errors of `LocalStore.load`.
 */
export async function preloadRegistrations(store: LocalStore, rule: ContainerRule) {
	// An array, so that the first `load` can pop the result and release its memory.
	const loaded = [await store.load()];
	return {
		hasContainers: loaded.some(({ services }) => services.some(({ content }) => needsConfirmation(content, rule))),
		hasNodeMaintenance: loaded.some(({ checks }) =>
			checks.some(({ current }) => current.checkId === nodeMaintenanceId),
		),
		store: { ...store, load: async () => loaded.pop() ?? store.load() },
	};
}
