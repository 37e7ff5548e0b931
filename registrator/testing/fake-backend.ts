import { DiscoError } from "../../lib/errors.ts";
import type { Backend } from "../backends/backend.ts";
import { toRegistryEntry } from "../reconcile/testing/registrations.ts";
import type { RegistryEntry } from "../reconcile/types.ts";

/** An in-memory registry that can be unreachable, reject writes, or hang. */
interface FakeBackend extends Backend {
	readonly entries: Map<string, RegistryEntry>;
	/**
	 * How the registry behaves: `up` works normally, `away` is unreachable, `refusing` rejects all writes, and `hanging`
	 * never completes a write.
	 */
	mode: "up" | "away" | "refusing" | "hanging";
	/**
	 * A log of all attempted writes: `+ID@PORT` for a registration, `-ID` for a removal, `ID drains` and
	 * `ID drains no more` for the start and end of a drain, and `ID STATUS` for a health update.
	 */
	readonly writes: readonly string[];
	/** IDs of the services that are in maintenance because they are draining. */
	readonly drained: Set<string>;
}

export function fakeBackend(): FakeBackend {
	const entries = new Map<string, RegistryEntry>();
	const writes: string[] = [];
	const drained = new Set<string>();

	const assertReachable = () => {
		if (backend.mode === "away")
			throw new DiscoError("AGENT_UNREACHABLE", "cannot reach the agent", { retryable: true });
	};

	const write = async (text: string, change: () => void) => {
		writes.push(text);
		assertReachable();
		if (backend.mode === "hanging") await new Promise(() => {});
		if (backend.mode === "refusing") throw new DiscoError("HTTP_STATUS", "400");
		change();
	};

	const backend: FakeBackend = {
		name: "the fake registry",
		entries,
		mode: "up",
		writes,
		drained,
		ping: async () => assertReachable(),
		register: (service) =>
			write(`+${service.id}@${service.port}`, () => entries.set(service.id, toRegistryEntry(service))),
		deregister: (entry) =>
			write(`-${entry.id}`, () => {
				entries.delete(entry.key);
				drained.delete(entry.key);
			}),
		async list() {
			assertReachable();
			return [...entries.values()];
		},
		conditions: {
			async write({ id, key }, { drain, health }) {
				if (drain === "ended") await write(`${id} drains no more`, () => drained.delete(key));
				else if (drain !== undefined) await write(`${id} drains`, () => drained.add(key));
				if (health !== undefined) await write(`${id} ${health.status}`, () => {});
			},
			async draining() {
				assertReachable();
				return drained;
			},
		},
		toRegistryEntry,
		close() {},
	};
	return backend;
}
