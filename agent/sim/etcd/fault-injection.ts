import { type EtcdServer, leaseMs } from "./server.ts";
import type { EtcdWorld } from "./world.ts";

/** Network conditions while the network is degraded. */
const badWeather = { delayMsMin: 1, delayMsMax: 400, lossRate: 0.1, duplicateRate: 0 };

/** The faults to inject, with their relative weights. Each fault ends on its own or when `clearFaults` is called. */
const weightedFaults: readonly (readonly [weight: number, inject: (world: EtcdWorld) => Promise<void> | void])[] = [
	[5, (world) => restart(world, [world.pick(world.servers)])],
	[4, (world) => restart(world, leaderAsList(world))],
	[1, (world) => restart(world, world.servers)],
	[4, (world) => pause(world, world.pick(world.servers))],
	[3, (world) => Promise.all(leaderAsList(world).map((server) => pause(world, server))).then(() => undefined)],
	[4, (world) => partition(world, [world.pick(world.servers)])],
	[4, (world) => partition(world, leaderAsList(world))],
	[1, (world) => partition(world, world.servers)],
	[2, (world) => restartEtcd(world)],
	[3, (world) => dropResponses(world, leaderAsList(world))],
	[2, (world) => degradeNetwork(world)],
	[2, (world) => fillEtcd(world)],
	[2, (world) => world.etcd.compact()],
	[2, (world) => world.etcd.endWatches()],
	[2, (world) => revokeLeases(world)],
	[3, (world) => slowDownEtcd(world)],
	[2, (world) => loseEvents(world)],
	[3, (world) => transferLeadership(world)],
];

/** Injects a random fault every few seconds until `shouldStop` returns true. */
export async function injectFaults(world: EtcdWorld, shouldStop: () => boolean): Promise<void> {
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
	}
}

/** Ends all faults and starts all servers. */
export function clearFaults(world: EtcdWorld): void {
	world.weather.heal();
	world.resetWeather();

	world.lateRate = 0;
	world.etcdDelayMsMax = 0;
	startEtcd(world);
	world.etcd.hasNoSpace = false;
	world.etcd.losesEvents = false;

	for (const server of world.servers) {
		server.losesResponses = false;
		if (server.isPaused) server.resume();
		if (!server.isPoweredOn) server.boot();
	}
}

function leaderAsList({ leader }: EtcdWorld): EtcdServer[] {
	return leader === undefined ? [] : [leader];
}

async function restart(world: EtcdWorld, servers: readonly EtcdServer[]): Promise<void> {
	for (const server of servers) server.crash();
	for (const server of servers) {
		await world.sleep(world.between(50, 3_000));
		if (!server.isPoweredOn) server.boot();
	}
}

async function pause(world: EtcdWorld, server: EtcdServer): Promise<void> {
	if (!server.isUp || server.isPaused) return;
	server.pause();
	await world.sleep(world.between(200, 5_000));
	if (server.isPaused) server.resume();
}

async function partition(world: EtcdWorld, servers: readonly EtcdServer[]): Promise<void> {
	world.trace(`cut off from etcd: ${servers.map(({ id }) => id).join(" ")}`);
	world.weather.cutOff(...servers.map(({ id }) => id));
	await world.sleep(world.between(500, 7_000));
	world.weather.heal();
}

async function restartEtcd(world: EtcdWorld): Promise<void> {
	if (world.startEtcd !== undefined) return;
	world.trace("etcd stops");
	world.startEtcd = world.etcd.stop();
	await world.sleep(world.between(200, 6_000));
	startEtcd(world);
}

function startEtcd(world: EtcdWorld): void {
	world.startEtcd?.();
	world.startEtcd = undefined;
}

/**
 * Revokes all leases, including the leader's, as an operator might. A leader that does not notice keeps serving reads
 * until its lease would have expired, so stale reads are tolerated until then.
 */
function revokeLeases(world: EtcdWorld): void {
	world.trace("all leases are revoked");
	world.etcd.endLeases();
	world.revokedUntilMs = world.clock.monotonicMs() + leaseMs;
}

/** Drops etcd's responses to these servers for a while. Their requests still arrive. */
async function dropResponses(world: EtcdWorld, servers: readonly EtcdServer[]): Promise<void> {
	for (const server of servers) server.losesResponses = true;
	await world.sleep(world.between(200, 4_000));
	for (const server of servers) server.losesResponses = false;
}

async function degradeNetwork(world: EtcdWorld): Promise<void> {
	world.weather.change(badWeather);
	await world.sleep(world.between(1_000, 6_000));
	world.resetWeather();
}

/** Makes etcd run out of space for a while. */
async function fillEtcd(world: EtcdWorld): Promise<void> {
	world.trace("etcd is out of space");
	world.etcd.hasNoSpace = true;
	await world.sleep(world.between(200, 3_000));
	world.etcd.hasNoSpace = false;
}

/** Slows etcd down, often so much that calls miss their deadlines. */
async function slowDownEtcd(world: EtcdWorld): Promise<void> {
	world.etcdDelayMsMax = world.pick([300, 1_500, 5_000]);
	world.trace(`etcd takes up to ${world.etcdDelayMsMax} ms`);
	await world.sleep(world.between(1_000, 8_000));
	world.etcdDelayMsMax = 0;
}

/** Drops watch events, as some versions of etcd do. */
async function loseEvents(world: EtcdWorld): Promise<void> {
	world.etcd.losesEvents = true;
	await world.sleep(world.between(200, 3_000));
	world.etcd.losesEvents = false;
}

async function transferLeadership(world: EtcdWorld): Promise<void> {
	const target = world.chance(0.5) ? world.pick(world.servers).id : undefined;
	await world.leader?.log?.transferLeadership(target).catch(() => undefined);
}
