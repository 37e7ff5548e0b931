import type { Cluster } from "./cluster.ts";
import { damageFile, fillDisks, loseData, replaceDisk } from "./disk-faults.ts";
import { changeAtLeader } from "./raft-configuration.ts";
import type { SimulatedServer } from "./server.ts";

/** Network conditions while the network is degraded. */
const badWeather = { delayMsMin: 1, delayMsMax: 400, lossRate: 0.1, duplicateRate: 0 };

/** Wall clock jumps, as caused by an operator, a time server or a restored VM. */
const clockJumpsMs = [-86_400_000, -60_000, -1_000, 1_000, 60_000, 86_400_000] as const;

/** The faults to inject, with their relative weights. Each fault ends on its own or when `clearFaults` is called. */
const weightedFaults: readonly (readonly [weight: number, inject: (world: Cluster) => Promise<void> | void])[] = [
	[6, (world) => restart(world, [world.pick(world.servers)])],
	[4, (world) => (world.leader === undefined ? undefined : restart(world, [world.leader]))],
	// Restart a quorum, or all servers. Acknowledged writes must survive both.
	[1, (world) => restart(world, world.servers.slice(0, Math.ceil(world.servers.length / 2)))],
	[1, (world) => restart(world, world.servers)],
	[4, (world) => pause(world, world.pick(world.servers))],
	[3, (world) => (world.leader === undefined ? undefined : pause(world, world.leader))],
	[5, (world) => partition(world, pickSomeServers(world))],
	[4, (world) => (world.leader === undefined ? undefined : partition(world, [world.leader]))],
	[2, (world) => blockOneWay(world)],
	[2, (world) => degradeNetwork(world)],
	[2, (world) => slowDownDisk(world, world.pick(world.servers))],
	[2, (world) => world.pick(world.servers).breakDisk(world.pick(["append", "sync", "write"] as const))],
	[3, (world) => damageFile(world, world.pick(world.servers))],
	[1, (world) => loseData(world, world.pick(world.servers))],
	[2, (world) => fillDisks(world, pickSomeServers(world))],
	[1, (world) => fillDisks(world, world.servers)],
	[2, (world) => world.pick(world.servers).jumpClock(world.pick(clockJumpsMs))],
	[2, (world) => transferLeadership(world)],
	[2, (world) => demoteAndPromote(world)],
	[2, (world) => removeAndAdd(world)],
];

/** Injects a random fault every few seconds until `shouldStop` returns true. */
export async function injectFaults(world: Cluster, shouldStop: () => boolean): Promise<void> {
	const total = weightedFaults.reduce((sum, [weight]) => sum + weight, 0);
	while (!shouldStop()) {
		await world.sleep(world.between(300, 3_500));
		if (shouldStop()) return;

		let roll = world.random.next() * total;
		const chosen = weightedFaults.find(([weight]) => {
			roll -= weight;
			return roll < 0;
		});

		void chosen?.[1](world);
		repairSome(world);
	}
}

/**
 * Restarts some of the servers that a fault has stopped, and replaces the disks of some that cannot start because of
 * damaged files.
 */
function repairSome(world: Cluster): void {
	for (const server of world.servers) {
		if (server.refusesToStart && world.chance(0.5)) void replaceDisk(world, server);
		else if (server.failedWith !== undefined && world.chance(0.5)) server.crash();
		if (!server.isPoweredOn && world.chance(0.3)) server.boot();
	}
}

/** Ends all faults and starts all servers. */
export function clearFaults(world: Cluster): void {
	world.weather.heal();
	world.resetWeather();

	for (const server of world.servers) {
		server.clearDiskFaults();
		if (server.isPaused) server.resume();

		if (server.refusesToStart) {
			void replaceDisk(world, server);
			continue;
		}

		if (server.failedWith !== undefined) server.crash();
		if (!server.isPoweredOn) server.boot();
	}
}

function pickSomeServers(world: Cluster): SimulatedServer[] {
	const chosen = world.servers.filter(() => world.chance(0.5));
	return chosen.length === 0 ? [world.pick(world.servers)] : chosen;
}

async function restart(world: Cluster, servers: readonly SimulatedServer[]): Promise<void> {
	for (const server of servers) server.crash();
	for (const server of servers) {
		await world.sleep(world.between(50, 3_000));
		if (!server.isPoweredOn) server.boot();
	}
}

async function pause(world: Cluster, server: SimulatedServer): Promise<void> {
	if (!server.isUp || server.isPaused) return;
	server.pause();
	await world.sleep(world.between(200, 5_000));
	if (server.isPaused) server.resume();
}

async function partition(world: Cluster, servers: readonly SimulatedServer[]): Promise<void> {
	world.trace(`cut off: ${servers.map(({ id }) => id).join(" ")}`);
	world.weather.cutOff(...servers.map(({ id }) => id));
	await world.sleep(world.between(500, 7_000));
	world.weather.heal();
}

async function blockOneWay(world: Cluster): Promise<void> {
	const from = world.pick(world.servers);
	for (const to of pickSomeServers(world)) if (to !== from) world.weather.block(from.id, to.id);
	await world.sleep(world.between(500, 5_000));
	world.weather.heal();
}

async function degradeNetwork(world: Cluster): Promise<void> {
	world.weather.change(badWeather);
	await world.sleep(world.between(1_000, 6_000));
	world.resetWeather();
}

async function slowDownDisk(world: Cluster, server: SimulatedServer): Promise<void> {
	server.diskDelayMsMax = world.pick([50, 300, 1_500]);
	await world.sleep(world.between(1_000, 8_000));
	server.diskDelayMsMax = 4;
}

async function transferLeadership(world: Cluster): Promise<void> {
	await world.leader?.log?.transferLeadership().catch(() => undefined);
}

async function demoteAndPromote(world: Cluster): Promise<void> {
	const server = world.pick(world.servers);
	await changeAtLeader(world, { kind: "demote-voter", id: server.peer.id });
	await world.sleep(world.between(500, 3_000));
	await changeAtLeader(world, { kind: "add-voter", ...server.peer });
}

async function removeAndAdd(world: Cluster): Promise<void> {
	const server = world.pick(world.servers);
	await changeAtLeader(world, { kind: "remove", id: server.peer.id });
	await world.sleep(world.between(500, 3_000));
	await changeAtLeader(world, { kind: "add-voter", ...server.peer });
}
