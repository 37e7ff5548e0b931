import type { EtcdWorld } from "./world.ts";

/**
 * No batches are lost after this time, so that the run can still recover. Recovery needs a new snapshot, and the leader
 * takes a while to collect enough entries for one.
 */
const untilMs = 40_000;

/**
 * Repeatedly makes etcd lose a batch of log entries, and restarts a follower that needs it. The follower must fail to
 * start rather than skip the batch. It can start again after the leader's next snapshot, which makes the batch
 * unnecessary.
 */
export async function injectLostBatches(world: EtcdWorld, shouldStop: () => boolean): Promise<void> {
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
