import { describe, it } from "vitest";
import { acknowledgedMin, expectRejection, rounds, useSeparatedCluster } from "./partition.ts";

describe("servers whose network falls apart", () => {
	const underLoad = useSeparatedCluster();

	describe.each(rounds)("round %i", () => {
		it("the leader loses both followers, but still reaches the client", async () => {
			await underLoad(async ({ networks, clientAgent, load, leader, followers, number }) => {
				await networks.split([number(leader)], followers.map(number));
				await load.acknowledgedBy(followers, acknowledgedMin);
				await expectRejection(leader);
				// This works regardless of which server the client agent was using.
				await load.acknowledgedBy([clientAgent]);
			});
		});

		it("the followers do not receive the leader's packets, but it receives theirs", async () => {
			await underLoad(async ({ networks, load, leader, followers, number }) => {
				for (const follower of followers) await networks.deafen(number(follower), [number(leader)]);
				await load.acknowledgedBy(followers, acknowledgedMin);
				await expectRejection(leader);
			});
		});

		it("every fifth packet is lost and all others are delayed", async () => {
			await underLoad(async ({ networks, agents, load }) => {
				const isLate = await networks.disturb({ lossPercent: 20, delayMs: 50 });
				if (!isLate) process.stdout.write("no delay: this kernel has no netem\n");
				await load.acknowledgedBy(agents, acknowledgedMin);
			});
		});
	});
});
