import { FakeClock, fakeRandom } from "../../../lib/env/testing/index.ts";
import type { Endpoints, ReadOptions } from "../../endpoints/endpoints.ts";
import { openToAll } from "../../endpoints/guarded-endpoints.ts";
import { createSingleServerPool } from "../../endpoints/server-pool.ts";
import { type CommandResult, createStateMachine } from "../../fsm/index.ts";
import { MemoryLog } from "../../raft/index.ts";
import { createServerEndpoints } from "../../runtime/server-endpoints.ts";
import { StateStore } from "../../state/index.ts";

export { checkContent, queryService, registration, serviceContent } from "../../state/testing/records.ts";

export const read: ReadOptions = { datacenter: "", token: "", consistency: "default", minIndex: 0, maxWaitMs: 10_000 };
export const write = { datacenter: "", token: "" };
export const bytes = (text: string) => new TextEncoder().encode(text);

/**
 * Starts an in-memory server with every family of endpoints and a fake clock. With `start: false`, it has no leader
 * yet.
 */
export async function startServer({
	start = true,
	fakeClock: clock = new FakeClock(),
	...options
}: { readonly start?: boolean; readonly fakeClock?: FakeClock } & Partial<
	Parameters<typeof createServerEndpoints>[0]
> = {}) {
	const store = new StateStore({ wakeSlices: (slice) => void clock.after(0, slice), hashSecret: String });
	const log = new MemoryLog<CommandResult>({ machine: createStateMachine(store) });
	if (start) await log.start();

	const address = "10.0.0.1:8300";
	const endpoints = createServerEndpoints({
		store,
		log,
		clock,
		random: fakeRandom(1),
		datacenter: "dc1",
		leaderAddress: () => address,
		peerAddresses: () => [address],
		serverPool: createSingleServerPool({ id: "id-1", node: "server-1", address, version: "1", log, clock }),
		...options,
	}) as Required<Endpoints> & { readonly kv: Required<Endpoints["kv"]> };
	return { endpoints: openToAll(endpoints), clock, store, log };
}
