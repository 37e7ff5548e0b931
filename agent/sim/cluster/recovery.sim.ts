import { expect, it } from "vitest";
import { withoutPause } from "../../../lib/async/steps.ts";
import { seedsTimeoutMs } from "../timeout.ts";
import { write } from "./clients.ts";
import { Cluster } from "./cluster.ts";
import { checkStoresEqual } from "./compare-stores.ts";
import type { SimulatedServer } from "./server.ts";

const firstSeed = Number(process.env["SIM_SEED"] ?? 1);
const seedCount = process.env["DISCO_EXPLORE"] === undefined ? 20 : 3_000;

/** A simulated cluster whose writes have unique keys. */
class RecoveredCluster extends Cluster {
	/** The keys of the writes that a leader has confirmed. */
	readonly confirmed = new Set<string>();
	#writeCount = 0;

	/** Sends a few writes to every server that considers itself the leader. */
	sendWrites(countMax = 4): void {
		for (const { endpoints } of this.servers.filter(({ isLeader }) => isLeader))
			for (let count = this.between(1, countMax); count > 0; count--) {
				const key = `k${this.#writeCount++}`;
				endpoints?.kv.write({ operation: "set", key, value: new Uint8Array(), flags: 0n }, write).then(
					() => this.confirmed.add(key),
					() => this.trace(`${key} is not confirmed`),
				);
			}
	}

	shuffled(servers: readonly SimulatedServer[]): SimulatedServer[] {
		const ranked = servers.map((server) => ({ server, rank: this.random.next() }));
		return ranked.sort((a, b) => a.rank - b.rank).map(({ server }) => server);
	}
}

function keysOf({ store }: SimulatedServer): string[] {
	return store === undefined ? [] : withoutPause(store.kvList("")).value.map(({ key }) => key);
}

/** Cuts off minorities during writes, so that the logs differ in term and length, and then stops every server. */
async function failWithDifferentLogs(world: RecoveredCluster): Promise<void> {
	for (const server of world.servers) server.boot(true);
	await world.run(3_000);

	for (let round = world.between(1, 3); round > 0; round--) {
		const { leader } = world;
		const minority = world.shuffled(world.servers).slice(0, world.between(0, 2));
		if (leader !== undefined && world.chance(0.6)) minority.push(leader);
		world.weather.cutOff(...minority.map(({ id }) => id));
		// A leader that is cut off then has a long log with an old term.
		world.sendWrites(50);

		for (let step = world.between(1, 8); step > 0; step--) {
			world.sendWrites();
			await world.run(world.between(1, 900));
		}
	}

	for (const server of world.servers) server.crash();
	world.weather.heal();
}

/** Lets each server read `peers.json` while the others are off. Returns the confirmed writes that any of them has. */
async function readPeersFiles(world: RecoveredCluster, survivors: readonly SimulatedServer[]): Promise<string[]> {
	const keys: string[] = [];
	for (const server of survivors)
		for (let count = world.between(1, 2); count > 0; count--) {
			void server.writePeers(survivors.map(({ peer }) => peer));
			await world.run(100);
			world.invariants.forgetLog();

			// The power fails in the middle of the first attempt.
			server.boot();
			await world.run(world.between(1, 80));
			server.crash();

			server.boot();
			await world.run(500);
			keys.push(...keysOf(server));
			server.crash();
		}

	world.invariants.forgetLog();
	return keys.filter((key) => world.confirmed.has(key));
}

/** Starts the servers in a random order, and restarts some of them, often just after an election. */
async function startWithFaults(world: RecoveredCluster, survivors: readonly SimulatedServer[]): Promise<void> {
	for (const server of world.shuffled(survivors)) {
		await world.run(world.between(0, 5_000));
		world.sendWrites();
		server.boot();
	}

	for (let round = world.between(0, 3); round > 0; round--) {
		for (let waitedMs = 0; waitedMs < 4_000 && world.leader === undefined; waitedMs += 5) await world.run(5);
		world.sendWrites();
		await world.run(world.between(0, 80));

		const victim = world.chance(0.5) ? (world.leader ?? world.pick(survivors)) : world.pick(survivors);
		victim.crash();
		await world.run(world.between(0, 4_000));
		world.sendWrites();
		victim.boot();
	}
}

it("after a recovery with peers.json, all servers have every confirmed write that one of them had", {
	timeout: seedsTimeoutMs,
}, async () => {
	let seedsWithDifferentLogs = 0;

	for (let seed = firstSeed; seed < firstSeed + seedCount; seed++) {
		// Yield, so that the worker can report its progress to the test runner.
		await new Promise((resolve) => setImmediate(resolve));
		const world = new RecoveredCluster({ seed, serverCount: 7 });
		await failWithDifferentLogs(world);

		const survivors = world.shuffled(world.servers).slice(0, world.between(2, 5));
		const surviving = await readPeersFiles(world, survivors);
		if (new Set(survivors.map((server) => keysOf(server).join())).size > 1) seedsWithDifferentLogs++;

		world.confirmed.clear();
		await startWithFaults(world, survivors);
		// Among two servers, one lost packet can cause an election just when the last writes are sent.
		world.weather.change({ delayMsMin: 1, delayMsMax: 10, lossRate: 0, duplicateRate: 0 });
		await world.run(15_000);
		const confirmedCount = world.confirmed.size;
		world.sendWrites();
		await world.run(3_000);

		checkStoresEqual(world, survivors);
		expect(world.invariants.violation, `SIM_SEED=${seed}`).toBeUndefined();
		expect(world.confirmed.size, `SIM_SEED=${seed}: no write succeeds`).toBeGreaterThan(confirmedCount);

		const keys = new Set(keysOf(world.pick(survivors)));
		const missing = [...surviving, ...world.confirmed].filter((key) => !keys.has(key));
		expect(missing, `SIM_SEED=${seed}`).toEqual([]);
	}

	expect(seedsWithDifferentLogs).toBeGreaterThan(seedCount / 3);
});
