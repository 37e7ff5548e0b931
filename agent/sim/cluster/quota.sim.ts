import { expect, it } from "vitest";
import { errorCode } from "../../../lib/errors.ts";
import { createStateMachine, encodeCommand, measureSnapshot, StateQuota } from "../../fsm/index.ts";
import { seedsTimeoutMs } from "../timeout.ts";
import { Client, write } from "./clients.ts";
import type { Cluster } from "./cluster.ts";
import { runCluster } from "./run.ts";
import type { Workload } from "./workloads.ts";

/** With seeds 8 and 243, writes reach a new leader before it has applied the entries of its predecessor. */
const seeds = process.env["DISCO_EXPLORE"] === undefined ? [8, 243] : Array.from({ length: 500 }, (_, at) => at + 1);
const quotaBytes = 100_000;
/**
 * The other clients' keys are small enough to fit next to the large ones, so that their histories contain no rejected
 * writes.
 */
const othersBytes = 30_000;

interface Counts {
	refused: number;
	acceptedAfterRefusal: number;
	forgotten: number;
}

/**
 * Creates a workload that writes large keys from several clients until they are rejected, deletes them, and starts
 * over.
 */
function quotaWorkload(world: Cluster, counts: Counts, leaderBytes: number): Workload {
	const refusedKeys = new Set<string>();
	const stores = () => world.servers.flatMap(({ store, isUp }) => (isUp && store !== undefined ? [store] : []));

	async function fill(client: Client, shouldStop: () => boolean): Promise<void> {
		for (let count = 0, wasRefused = false; !shouldStop(); count++) {
			await world.sleep(world.between(0, 400));
			const key = `${client.name}/${count}`;
			const value = new Uint8Array(othersBytes);
			try {
				await client.send(({ kv }) => kv.write({ operation: "set", key, value, flags: 0n }, write));
				if (wasRefused) counts.acceptedAfterRefusal++;
				wasRefused = false;
			} catch (error) {
				if (!String(error).includes("the state is full")) continue;
				counts.refused++;
				wasRefused = true;
				refusedKeys.add(key);
				// If there is no response, the next rejection triggers another attempt.
				await client
					.send(({ kv }) => kv.write({ operation: "delete-tree", prefix: "fill" }, write))
					.catch(() => undefined);
			}
			for (const { sizeBytes } of stores())
				if (sizeBytes > 1.1 * quotaBytes) world.invariants.reportViolation(`quota: a state has ${sizeBytes} bytes`);
		}
	}

	return {
		quota: ({ store, log }) =>
			new StateQuota({
				store,
				bytesMax: () => leaderBytes,
				propose: (command) => {
					counts.forgotten++;
					return log.propose(encodeCommand(command));
				},
				barrier: () => log.barrier(),
				onFailed: (error) => world.trace(`quota: ${errorCode(error)}`),
			}),
		async work(shouldStop) {
			const rules = [{ prefix: "fill", revisionsMax: 3 }];
			await new Client(world, "rules").send(async ({ kv }) => kv.keepHistory?.(rules, write)).catch(() => undefined);
			await Promise.all(["fill1", "fill2", "fill3"].map((name) => fill(new Client(world, name), shouldStop)));
		},
		async verify() {
			for (const store of stores()) {
				if ([...refusedKeys].some((key) => store.storedKey(key) !== undefined))
					world.invariants.reportViolation("quota: a refused key was written");
				const counted = await measureSnapshot(createStateMachine(store).snapshot());
				if (counted !== store.sizeBytes)
					world.invariants.reportViolation(`quota: ${store.sizeBytes} bytes instead of ${counted}`);
			}
		},
	};
}

const run = (seed: number, counts: Counts, leaderBytes: number) =>
	runCluster({
		seed,
		serverCount: 3,
		faultsMs: 25_000,
		workloads: [(world) => quotaWorkload(world, counts, leaderBytes)],
	});

it("no state exceeds the quota under faults, and deletes make room", { timeout: seedsTimeoutMs }, async () => {
	const counts = { refused: 0, acceptedAfterRefusal: 0, forgotten: 0 };
	for (const seed of seeds) {
		await new Promise((resolve) => setImmediate(resolve));
		expect((await run(seed, counts, quotaBytes)).violation, `seed ${seed}`).toBeUndefined();
	}
	for (const [name, count] of Object.entries(counts)) expect(count, name).toBeGreaterThan(seeds.length);
});

it("finds a leader that admits too much", async () => {
	const { violation } = await run(1, { refused: 0, acceptedAfterRefusal: 0, forgotten: 0 }, 2 * quotaBytes);
	expect(violation).toContain("quota: a state has");
});
