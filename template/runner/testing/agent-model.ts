import type { Client } from "../../../client/index.ts";
import type { Clock } from "../../../lib/env/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import type { Dependency, FetchOptions } from "../../dependencies/index.ts";
import { createWaiters } from "../../haproxy/index.ts";

/** The ID of the data that lists the ports of the service `web`, separated by spaces. */
export const instancesId = "health.service(web|passing)";

/** Returns an agent whose values can be read with blocking queries. It can be down, and come back with other data. */
export function createAgentModel(clock: Clock, initial: Readonly<Record<string, string>>) {
	const values = new Map(Object.entries(initial).map(([id, value]) => [id, { value, index: 2 }]));
	const waiters = createWaiters(clock);
	let index = 2;
	let isUp = true;

	async function read(id: string, query: FetchOptions) {
		const current = () => values.get(id) ?? { value: "", index: 1 };
		if (query.index > 0) await waiters.until(() => !isUp || current().index > query.index, query.waitMs, query.signal);
		if (!isUp) throw new DiscoError("AGENT_UNREACHABLE", "the agent is down", { retryable: true });
		return { ...current(), lastContactMs: 0 };
	}

	const toEntry = (port: string) => ({
		Node: { Node: "m", Address: "10.0.0.1" },
		Service: { ID: `i${port}`, Service: "web", Address: "", Port: Number(port), Weights: { Passing: 1, Warning: 1 } },
		Checks: [],
	});
	const health = {
		async service(_name: string, query: FetchOptions) {
			const response = await read(instancesId, query);
			return { ...response, value: response.value.split(" ").map(toEntry) };
		},
	};

	return {
		client: { health } as unknown as Client,
		dependency: (id: string): Dependency => ({
			kind: id === instancesId ? "health.service" : "kv.block",
			id,
			use: undefined,
			fetch: (_context, query) => read(id, query),
		}),
		get: (id: string) => values.get(id)?.value ?? "",
		set(id: string, value: string) {
			values.set(id, { value, index: ++index });
			waiters.wake();
		},
		get isUp() {
			return isUp;
		},
		setUp(value: boolean) {
			isUp = value;
			waiters.wake();
		},
	};
}

export type AgentModel = ReturnType<typeof createAgentModel>;
