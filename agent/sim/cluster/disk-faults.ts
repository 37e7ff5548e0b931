import type { Cluster } from "./cluster.ts";
import { changeAtLeader, isCatchingUp } from "./raft-configuration.ts";
import type { SimulatedServer } from "./server.ts";

/** Maximum free space on a nearly full disk. It is too little for more than a few writes. */
const freeBytesMax = 600;

/** Damages a file on a server's disk, and often restarts the server afterwards, so that it has to read the file. */
export async function damageFile(world: Cluster, server: SimulatedServer): Promise<void> {
	if (!mayDamage(world)) return;
	const crashes = world.chance(0.7);
	if (crashes) server.crash();
	server.damageDisk();

	await world.sleep(world.between(50, 3_000));
	if (!server.isPoweredOn) server.boot();
}

/** Fills the disks of some servers for a while. */
export async function fillDisks(world: Cluster, servers: readonly SimulatedServer[]): Promise<void> {
	for (const server of servers) server.fillDisk(world.between(0, freeBytesMax));
	await world.sleep(world.between(500, 8_000));
	for (const server of servers) server.removeDiskLimit();
}

/**
 * Returns whether another disk may be damaged. Acknowledged writes are guaranteed to survive only if a quorum of disks
 * stays intact, so at most one is damaged at a time. At least four voters are required, which leaves a margin for a
 * membership change that is in progress.
 */
function mayDamage(world: Cluster): boolean {
	if (world.servers.some(({ hasDamage, isInRepair }) => hasDamage || isInRepair)) return false;
	const voters = world.leader?.log?.cluster().configuration.servers.filter(({ voter }) => voter) ?? [];
	// A voter that is still catching up does not have the complete log, so its disk does not count as intact either.
	return voters.length >= 4 && !voters.some(({ id }) => isCatchingUp(world, id));
}

/**
 * Does what an operator should do when a server refuses to start because of its disk: removes it from the cluster,
 * starts it with an empty data directory, and adds it back.
 */
export async function replaceDisk(world: Cluster, server: SimulatedServer): Promise<void> {
	if (server.isInRepair) return;

	server.isInRepair = true;
	await removeUntilCommitted(world, server.peer.id);
	server.replaceDisk({ keepsId: true });
	server.boot();
	server.isInRepair = false;

	await changeAtLeader(world, { kind: "add-voter", ...server.peer });
}

/**
 * Deletes a server's data and restarts it immediately. With odd seeds, it comes back with a new ID, and the leader
 * replaces the old server at that address with it, as in a real cluster. With even seeds, it keeps its ID and therefore
 * stays a voter.
 */
export async function loseData(world: Cluster, server: SimulatedServer): Promise<void> {
	if (!mayDamage(world)) return;

	const keepsId = world.options.seed % 2 === 0;
	server.isInRepair = true;
	const previousId = server.peer.id;
	server.replaceDisk({ keepsId });
	server.boot();

	if (keepsId) while (server.isCatchingUp && !isRemoved(world, previousId)) await world.sleep(100);
	else await removeUntilCommitted(world, previousId);

	server.isInRepair = false;
	await changeAtLeader(world, { kind: "add-voter", ...server.peer });
}

async function removeUntilCommitted(world: Cluster, id: string): Promise<void> {
	while (!isRemoved(world, id)) {
		await changeAtLeader(world, { kind: "remove", id });
		await world.sleep(world.between(50, 300));
	}
}

/** Returns whether the leader has committed a configuration without the server. */
function isRemoved(world: Cluster, id: string): boolean {
	const view = world.leader?.log?.cluster();
	if (view === undefined || view.configurationIndex > view.commitIndex) return false;
	return !view.configuration.servers.some((server) => server.id === id);
}
