import type { EtcdWorld } from "./world.ts";

/**
 * Stop losing batches after this time, because the leader then needs a while to collect enough entries for a snapshot.
 */
const untilMs = 40_000;

/**
 * Makes etcd lose a batch of the log, and restarts a follower that needs it. The follower must refuse to start rather
 * than skip the batch. After the leader's next snapshot, the batch is no longer needed.
 */
export async function lostBatches(world: EtcdWorld, shouldStop: () => boolean): Promise<void> {
	while (!shouldStop() && world.clock.monotonicMs() < untilMs) {
		await world.sleep(world.between(1_000, 5_000));

		const followers = world.servers.filter((server) => server.isUp && server !== world.leader);
		// Continue only if all servers are up, so that one of them keeps the complete state even if the leader changes.
		if (world.leader === undefined || followers.length < world.servers.length - 1) continue;
		const batches = world.etcd.keys().filter((key) => key.includes("/log/"));
		if (batches.length === 0) continue;

		world.hasLostBatches = true;
		const lost = world.pick(batches);
		world.trace(`etcd loses ${lost}`);
		world.etcd.damage(lost);

		const follower = world.pick(followers);
		follower.crash();
		await world.sleep(world.between(0, 2_000));
		follower.boot();
	}
}
