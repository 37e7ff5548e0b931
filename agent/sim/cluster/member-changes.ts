import type { Cluster } from "./cluster.ts";
import { clearFaults } from "./fault-injection.ts";
import { changeAtLeader, restoreConfiguration } from "./raft-configuration.ts";
import { waitForLeader } from "./schedules.ts";
import type { Workload } from "./workloads.ts";

/** With fewer voters than this, servers are only added, never removed. */
const votersMin = 4;

/**
 * Creates a workload that keeps changing the cluster's membership, sometimes through a deposed leader that does not yet
 * know about its successor.
 */
export function memberChangesWorkload(world: Cluster): Workload {
	return {
		async work(shouldStop) {
			while (!shouldStop()) {
				await world.sleep(world.between(100, 2_500));

				const { id, address } = world.pick(world.servers).peer;
				const configuration = world.leader?.log?.cluster().configuration.servers ?? [];
				const isShrinking = configuration.filter(({ voter }) => voter).length >= votersMin && world.chance(0.5);

				if (isShrinking) await changeAtLeader(world, { kind: world.pick(["remove", "demote-voter"]), id });
				else
					await changeAtLeader(world, { kind: world.pick(["add-voter", "add-voter", "add-non-voter"]), id, address });
			}
		},
	};
}

/**
 * Makes two leaders change the membership, starting from the same configuration. The first leader adds a server while
 * it can reach only that server. The others elect a new leader, which immediately removes the first one. The quorums of
 * the two resulting configurations do not overlap, so both changes could be committed. Raft prevents this by making a
 * new leader commit an entry in its own term before it changes the membership.
 */
export async function competingMemberChanges(world: Cluster, shouldStop: () => boolean): Promise<void> {
	while (!shouldStop()) {
		await world.sleep(world.between(300, 1_000));
		await runRound(world, shouldStop);
		clearFaults(world);
		await restoreConfiguration(world);
	}
}

async function runRound(world: Cluster, shouldStop: () => boolean): Promise<void> {
	const first = await waitForLeader(world, shouldStop);
	const [added, ...others] = world.servers.filter((each) => each !== first);
	if (first === undefined || added === undefined) return;

	await changeAtLeader(world, { kind: "remove", id: added.peer.id });
	await world.sleep(100);
	if (!first.isLeader) return;

	// The first leader adds the server back while the two are cut off from the others.
	world.weather.cutOff(first.id, added.id);
	first.log?.changeConfiguration({ kind: "add-voter", ...added.peer }).catch(() => undefined);

	// The others elect a second leader, which removes the first one while it cannot reach one of them.
	const second = await waitForLeader(world, shouldStop, others, (leader) => {
		const unreachable = others.find((each) => each !== leader);
		if (unreachable !== undefined) world.weather.block(leader.id, unreachable.id);
		leader.log?.changeConfiguration({ kind: "remove", id: first.peer.id }).catch(() => undefined);
	});
	if (second === undefined) return;
	await world.sleep(world.between(300, 800));

	// Partition the servers so that each of the two configurations can have a quorum of its own.
	const unreachable = others.find((each) => each !== second);
	world.weather.heal();
	world.weather.cutOff(...others.filter((each) => each !== unreachable).map((each) => each.id));
	await waitForLeader(world, shouldStop, [first, added, ...(unreachable === undefined ? [] : [unreachable])]);
	await world.sleep(world.between(300, 1_000));
}
