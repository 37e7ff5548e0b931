import { write } from "./clients.ts";
import type { Cluster } from "./cluster.ts";
import { loseData } from "./disk-faults.ts";
import { clearFaults } from "./fault-injection.ts";
import type { SimulatedServer } from "./server.ts";

const value = new Uint8Array();
/** Number of entries that the first leader of a round replicates to only one other server. */
const oldEntryCount = 12;

/**
 * Repeatedly plays out figure 8 of the Raft paper. A leader stores entries on only a minority of the servers. A second
 * leader is elected and stores an entry only on itself. The first leader is then re-elected, replicates its old entries
 * to a quorum, and fails before they receive its new entry. The second leader may now overwrite the old entries, so
 * they must not count as committed.
 */
export async function figure8(world: Cluster, shouldStop: () => boolean): Promise<void> {
	while (!shouldStop()) {
		await world.sleep(world.between(500, 1_500));
		await runFigure8Round(world, shouldStop);
		clearFaults(world);
	}
}

async function runFigure8Round(world: Cluster, shouldStop: () => boolean): Promise<void> {
	const first = await waitForLeader(world, shouldStop);
	if (first === undefined) return;
	const [second, ...others] = world.servers.filter((each) => each !== first);
	if (second === undefined) return;

	// (a) The entries reach only one follower.
	world.weather.cutOff(first.id, second.id);
	for (let index = 0; index < oldEntryCount; index++)
		void first.endpoints?.kv
			.write({ operation: "set", key: `old${index}`, value, flags: 0n }, write)
			.catch(() => undefined);
	await world.sleep(world.between(100, 300));
	first.crash();
	second.crash();

	// (b) The other servers elect a second leader, whose first entry reaches no other server.
	const other = await waitForLeader(world, shouldStop, others, (leader) => {
		for (const each of others) if (each !== leader) world.weather.block(leader.id, each.id);
	});
	if (other === undefined) return;
	await world.sleep(world.between(10, 40));
	other.crash();

	// (c) The first server or its follower becomes the leader, and a quorum receives the old entries one by one.
	world.weather.heal();
	first.boot();
	second.boot();
	const nextLeader = await waitForLeader(world, shouldStop);
	if (nextLeader === undefined) return;
	await world.sleep(world.between(1, 150));

	// (d) Both of them fail, and the second leader may be elected again.
	first.crash();
	second.crash();
	other.boot();
	await waitForLeader(world, shouldStop);
	await world.sleep(world.between(100, 1_000));
}

/**
 * Waits until one of the `candidates` is the leader, and calls `onElected` at that moment. Returns undefined if none is
 * elected within 10 s.
 */
export async function waitForLeader(
	world: Cluster,
	shouldStop: () => boolean,
	candidates: readonly SimulatedServer[] = world.servers,
	onElected: (leader: SimulatedServer) => void = () => undefined,
): Promise<SimulatedServer | undefined> {
	for (let waitedMs = 0; waitedMs < 10_000 && !shouldStop(); waitedMs++) {
		const leader = candidates.find(({ isLeader }) => isLeader);
		if (leader !== undefined) {
			onElected(leader);
			return leader;
		}
		await world.sleep(1);
	}
	return undefined;
}

const slowWeather = { delayMsMin: 1, delayMsMax: 300, lossRate: 0, duplicateRate: 0 };
/** Delay between a server's vote and its restart. The minimum leaves time for the vote to be sent. */
const restartMs = { min: 5, max: 20 };
/** How long to watch for votes after the leader has crashed. */
const electionMs = 4_000;

/**
 * Restarts each server right after it has voted, on a slow network. The server may then receive a second candidate's
 * request in the same term, and must remember that it has already voted.
 */
export async function restartedVoters(world: Cluster, shouldStop: () => boolean): Promise<void> {
	while (!shouldStop()) {
		await waitForLeader(world, shouldStop);
		await world.sleep(world.between(100, 500));

		world.weather.change(slowWeather);
		world.leader?.crash();

		// A follower whose term has just increased has probably voted.
		const terms = new Map(world.servers.map((server) => [server, server.log?.state().term ?? 0]));
		for (let waitedMs = 0; waitedMs < electionMs && !shouldStop(); waitedMs++) {
			for (const server of world.servers) {
				const { term = 0, role } = server.log?.state() ?? {};
				if (term <= (terms.get(server) ?? 0)) continue;
				terms.set(server, term);
				if (role === "follower") void restart(world, server);
			}
			await world.sleep(1);
		}

		clearFaults(world);
	}
}

async function restart(world: Cluster, server: SimulatedServer): Promise<void> {
	await world.sleep(world.between(restartMs.min, restartMs.max));
	server.crash();
	server.boot();
}

/**
 * Commits writes on exactly three of five servers, crashes all three, and damages the last write on one of them. That
 * server then restarts together with the two that never received the writes. They must not elect a leader that lacks
 * the write, so the server has to notice that its disk is damaged.
 */
export async function damagedLastWrites(world: Cluster, shouldStop: () => boolean): Promise<void> {
	while (!shouldStop()) {
		await world.sleep(world.between(500, 1_500));
		const first = await waitForLeader(world, shouldStop);
		if (first === undefined) return;
		const [second, third, ...others] = world.servers.filter((each) => each !== first);
		if (second === undefined || third === undefined) return;

		world.weather.cutOff(...others.map(({ id }) => id));
		await world.sleep(world.between(300, 900));

		for (const server of [first, second, third]) server.crash();
		third.damageLastWrite();

		world.weather.heal();
		third.boot();
		await waitForLeader(world, shouldStop, [third, ...others]);

		clearFaults(world);
		await world.sleep(3_000);
	}
}

/**
 * Commits writes on exactly three of five servers, deletes the data of one of them, and crashes the other two. The
 * empty server restarts at the same address, together with the two that never received the writes. If its vote counted
 * as that of the server it replaces, they would elect a leader that lacks the writes.
 */
export async function injectDataLoss(world: Cluster, shouldStop: () => boolean): Promise<void> {
	while (!shouldStop()) {
		await world.sleep(world.between(500, 1_500));
		const first = await waitForLeader(world, shouldStop);
		if (first === undefined) return;
		const [second, third, ...others] = world.servers.filter((each) => each !== first);
		if (second === undefined || third === undefined) return;

		world.weather.cutOff(...others.map(({ id }) => id));
		await world.sleep(world.between(300, 900));

		const replaced = loseData(world, third);
		for (const server of [first, second]) server.crash();

		world.weather.heal();
		await waitForLeader(world, shouldStop, [third, ...others]);

		clearFaults(world);
		await replaced;
		await world.sleep(3_000);
	}
}

/** Sets the leader's wall clock forward or back every few seconds. */
export async function jumpingClocks(world: Cluster, shouldStop: () => boolean): Promise<void> {
	while (!shouldStop()) {
		await world.sleep(world.between(500, 4_000));
		world.leader?.jumpClock(world.pick([-3_600_000, 3_600_000]));
	}
}

const slowDiskMs = 300;

/**
 * Repeatedly cuts the leader's power while all disks are slow, so that servers stop in the middle of every kind of
 * write.
 */
export async function crashesOnSlowDisks(world: Cluster, shouldStop: () => boolean): Promise<void> {
	while (!shouldStop()) {
		for (const server of world.servers) server.diskDelayMsMax = slowDiskMs;
		await world.sleep(world.between(300, 1_500));
		world.leader?.crash();
		await world.sleep(500);
		clearFaults(world);
	}
}
