import type { RegistryEntry } from "../reconcile/types.ts";
import type { Backend } from "./backend.ts";

/**
 * Returns a backend that reads from `backend` but never writes. It remembers what it would have written and includes
 * that in its listings, so that the same change is not logged over and over.
 */
export function createDryRunBackend(backend: Backend): Backend {
	// The simulated changes by key. An undefined value stands for a removed entry.
	const written = new Map<string, RegistryEntry | undefined>();

	return {
		name: backend.name,
		ping: () => backend.ping(),
		async register(service) {
			const entry = backend.toRegistryEntry(service);
			written.set(entry.key, entry);
		},
		async deregister({ key }) {
			written.set(key, undefined);
		},
		async list() {
			const entries = (await backend.list()).filter(({ key }) => !written.has(key));
			return [...entries, ...[...written.values()].filter((entry) => entry !== undefined)];
		},
		toRegistryEntry: (service) => backend.toRegistryEntry(service),
		close: () => backend.close(),
	};
}
