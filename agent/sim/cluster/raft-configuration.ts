import { DiscoError } from "../../../lib/errors.ts";
import type { Cluster } from "./cluster.ts";
import type { SimulatedServer } from "./server.ts";

/**
 * Returns whether the server must not be removed now, which is true for the leader of a growing cluster. If one of two
 * servers removed itself and lost its disk before the other learned of the removal, neither could become the leader
 * again (the known issue "leader of two"). Such a leader must first transfer its leadership, as a leaving server does.
 */
export function mustNotBeRemoved(world: Cluster, id: string): boolean {
	const { initialServerCount, serverCount } = world.options;
	const isGrowing = (initialServerCount ?? serverCount) !== serverCount;
	return isGrowing && world.leader?.peer.id === id;
}

export function isCatchingUp(world: Cluster, id: string): boolean {
	return world.servers.some((server) => server.peer.id === id && server.isCatchingUp);
}

/** Minimum number of voters while a disk is damaged, so that a quorum of disks stays intact. */
const votersMinWithDamage = 3;

/** Returns whether the change would leave the data on too few intact disks. */
function isTooRisky(world: Cluster, { kind, id }: Change): boolean {
	const damaged = world.servers.find(({ hasDamage, isInRepair }) => hasDamage || isInRepair);
	if (damaged === undefined || damaged.peer.id === id) return false;

	// Autopilot never promotes a server that is still catching up. The simulation does, but not while another disk is
	// damaged.
	if (kind === "add-voter") return isCatchingUp(world, id);
	if (kind === "add-non-voter") return false;
	// Removing the previous ID of a server that lost its data is harmless, because that server no longer exists.
	if (!world.servers.some(({ peer }) => peer.id === id)) return false;

	const voters = world.leader?.log?.cluster().configuration.servers.filter(({ voter }) => voter) ?? [];
	return voters.length <= votersMinWithDamage;
}

type Change = Parameters<NonNullable<SimulatedServer["log"]>["changeConfiguration"]>[0];

/**
 * Changes the Raft configuration through the current leader. Retries several times, then gives up. Changes that could
 * lose data or leave the cluster without a leader are skipped.
 */
export async function changeAtLeader(world: Cluster, change: Change): Promise<void> {
	for (let tries = 0; tries < 10; tries++) {
		try {
			const { leader } = world;
			if ((change.kind === "remove" && mustNotBeRemoved(world, change.id)) || isTooRisky(world, change)) return;

			// Do not wait forever: a leader that crashes in the meantime never settles the promise.
			if (leader?.log !== undefined) {
				await Promise.race([leader.log.changeConfiguration(change), world.sleep(2_000)]);
				world.trace(`${change.kind} ${change.id}`);
				return;
			}
		} catch (error) {
			// Retry if the leader was just elected, has lost its leadership, or is still busy with another change.
			if (!(error instanceof DiscoError)) throw error;
		}

		await world.sleep(500);
	}
}

/** Makes every server a voter again. */
export async function restoreConfiguration(world: Cluster): Promise<void> {
	const configured = () => world.leader?.log?.cluster().configuration.servers ?? [];
	for (const { peer } of world.servers) {
		const isVoter = () => configured().some(({ id, voter }) => id === peer.id && voter);
		for (let tries = 0; tries < 40 && !isVoter(); tries++) {
			// A server that lost its data has a new ID, so first remove the old entry for its address.
			const previous = configured().find(({ id, address }) => address === peer.address && id !== peer.id);
			if (previous !== undefined) await changeAtLeader(world, { kind: "remove", id: previous.id });

			await changeAtLeader(world, { kind: "add-voter", ...peer });
			await world.sleep(100);
		}
	}
}
