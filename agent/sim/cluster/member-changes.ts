import { changeAtLeader, restoreConfiguration } from "./change-members.ts";
import type { Cluster } from "./cluster.ts";
import { calm } from "./fault-injection.ts";
import type { Guest } from "./guests.ts";
import { leaderOf } from "./schedules.ts";

/** With fewer voters than this, servers are only added, never removed. */
const votersMin = 4;

/**
 * Creates a workload that keeps changing the cluster's membership, sometimes through a deposed leader that does not yet
 * know about its successor.
 */
export function memberChangesGuest(world: Cluster): Guest {
	return {
		async work(ends) {
			while (!ends()) {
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
 * the two changes do not overlap, so the second change must wait until the new leader has committed an entry in its own
 * term.
 */
export async function rivalChanges(world: Cluster, ends: () => boolean): Promise<void> {
	while (!ends()) {
		await world.sleep(world.between(300, 1_000));
		await round(world, ends);
		calm(world);
		await restoreConfiguration(world);
	}
}

async function round(world: Cluster, ends: () => boolean): Promise<void> {
	const first = await leaderOf(world, ends);
	const [added, ...others] = world.servers.filter((each) => each !== first);
	if (first === undefined || added === undefined) return;

	await changeAtLeader(world, { kind: "remove", id: added.peer.id });
	await world.sleep(100);
	if (!first.leads) return;

	world.weather.cutOff(first.id, added.id);
	first.log?.changeConfiguration({ kind: "add-voter", ...added.peer }).catch(() => undefined);

	const second = await leaderOf(world, ends, others, (leader) => {
		const lonely = others.find((each) => each !== leader);
		if (lonely !== undefined) world.weather.block(leader.id, lonely.id);
		leader.log?.changeConfiguration({ kind: "remove", id: first.peer.id }).catch(() => undefined);
	});
	if (second === undefined) return;
	await world.sleep(world.between(300, 800));

	const lonely = others.find((each) => each !== second);
	world.weather.heal();
	world.weather.cutOff(...others.filter((each) => each !== lonely).map((each) => each.id));
	await leaderOf(world, ends, [first, added, ...(lonely === undefined ? [] : [lonely])]);
	await world.sleep(world.between(300, 1_000));
}
