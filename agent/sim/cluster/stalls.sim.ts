import { expect, it } from "vitest";
import { write } from "./clients.ts";
import { Cluster } from "./cluster.ts";
import type { SimulatedServer } from "./server.ts";

const read = { ...write, consistency: "default", minIndex: 0, maxWaitMs: 0 } as const;

async function started(): Promise<{ readonly world: Cluster; readonly leader: SimulatedServer }> {
	const world = new Cluster({ seed: 1, serverCount: 3 });
	for (const server of world.servers) server.boot(true);
	await world.run(10_000);
	return { world, leader: world.leader as SimulatedServer };
}

it("keeps the leader while the machine of all servers stalls again and again", async () => {
	const { world, leader } = await started();
	const term = leader.log?.state().term;
	for (let round = 0; round < 30; round++) {
		for (const server of world.servers) server.pause();
		await world.run(world.between(600, 2_500));
		for (const server of world.servers) server.resume();
		await world.run(300);
	}
	expect([world.leader?.id, leader.log?.state().term]).toEqual([leader.id, term]);
});

it("a stalled leader serves no reads until a quorum has confirmed its leadership", async () => {
	const { world, leader } = await started();
	leader.pause();
	for (const server of world.servers) if (server !== leader) server.crash();
	await world.run(2_000);
	leader.resume();
	await world.run(10);
	expect(leader.log?.state()).toMatchObject({ role: "leader", isLeaseOver: true });
	const response = leader.endpoints?.kv.get("key", read).catch((error: unknown) => error);
	await world.run(1_500);
	expect(await response).toMatchObject({ code: "NO_LEADER" });
});
