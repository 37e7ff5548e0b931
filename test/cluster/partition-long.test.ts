import { describe, expect, it } from "vitest";
import type { ClusterAgent } from "./cluster.ts";
import { acknowledgedMin, clientNumber, expectRejection, rounds, useSeparatedCluster } from "./partition.ts";

describe("servers whose network falls apart", () => {
	const underLoad = useSeparatedCluster();

	describe.each(rounds)("round %i", () => {
		it("a follower loses all others", async () => {
			await underLoad(async ({ networks, clientAgent, load, leader, followers: [cut, other], number }) => {
				const rest = [leader, other as ClusterAgent];
				await networks.split([number(cut as ClusterAgent)], [...rest.map(number), clientNumber]);
				await load.acknowledgedBy([...rest, clientAgent], acknowledgedMin);
				await expectRejection(cut as ClusterAgent);
				// It continues to serve stale reads.
				const { client } = cut as ClusterAgent;
				expect((await client.kv.keys("", { consistency: "stale" })).value).not.toEqual([]);
			});
		});

		it("the leader does not receive the followers' packets, but they receive its", async () => {
			await underLoad(async ({ networks, load, leader, followers, number }) => {
				await networks.deafen(number(leader), followers.map(number));
				await load.acknowledgedBy(followers, acknowledgedMin);
				await expectRejection(leader);
			});
		});

		it("no server reaches another one", async () => {
			await underLoad(async ({ networks, agents, load, leader, followers }) => {
				await networks.split([1], [2], [3]);
				let acknowledged = 0;
				load.acknowledgedBy(agents).then(
					() => acknowledged++,
					() => undefined,
				);
				await Promise.all([leader, ...followers].map(expectRejection));
				await Promise.all(agents.map(expectRejection));
				expect(acknowledged).toBe(0);
			});
		});
	});
});
