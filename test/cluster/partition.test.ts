import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { isExploring, longIt } from "../support/long.ts";
import { eventually } from "../support/programs.ts";
import { type ClusterAgent, startCluster, type TestCluster } from "./cluster.ts";
import { Contenders } from "./contenders.ts";
import { Histories } from "./histories.ts";
import { Load } from "./load.ts";
import { Register } from "./register.ts";
import { SeparateNetworks } from "./separate-networks.ts";

// Runs three servers and a client agent on separate machines (network namespaces), and drops packets between them. This
// process can always reach all four, so that isolated agents are tested too.

/** `npm run explore` repeats everything several times and makes each step longer. */
const [rounds, acknowledgedMin] = isExploring ? [5, 100] : [1, 20];
const clientNumber = 4;
/** The agent returned an error. A client-side timeout would have a different code. */
const refusal = { code: "HTTP_STATUS", status: 500 };

interface Under {
	readonly load: Load;
	readonly leader: ClusterAgent;
	readonly followers: readonly ClusterAgent[];
	/** Returns the number of the server's machine. */
	readonly number: (server: ClusterAgent) => number;
}

describe("servers whose network falls apart", () => {
	let networks: SeparateNetworks;
	let cluster: TestCluster | undefined;
	let agents: readonly ClusterAgent[] = [];
	let scenarios = 0;

	beforeAll(async () => {
		networks = await SeparateNetworks.create(clientNumber);
		cluster = await startCluster(networks.prefix, {
			multiplier: 1,
			// If gossip loses a server for a few seconds, the others would remove it, and it would return as a non-voter. The
			// next scenario needs all three voters.
			args: ["-hcl", 'performance { rpc_hold_timeout = "1s" } autopilot { cleanup_dead_servers = false }'],
			inside: (number) => networks.inside(number),
		});
		agents = [...cluster.servers, cluster.clientAgent];
	});
	afterAll(async () => {
		await cluster?.close();
		await networks.close();
	});

	/**
	 * Runs `scenario` while all agents are written to and read from. Then restores the network and checks that all data
	 * is correct.
	 */
	async function underLoad(scenario: (under: Under) => Promise<void>): Promise<void> {
		const { servers, leader } = cluster as TestCluster;
		const prefix = `scenario-${++scenarios}`;
		const load = new Load(`${prefix}/written`, agents, 1);
		const register = new Register(`${prefix}/register`, agents);
		const histories = new Histories(`${prefix}/history`, agents);
		const contenders = new Contenders(`${prefix}/lock`, agents);
		const begunMs = performance.now();

		try {
			await load.acknowledgedBy(agents, 10);
			const leading = await leader();
			const followers = servers.filter((server) => server !== leading);
			await scenario({ load, leader: leading, followers, number: (server) => servers.indexOf(server) + 1 });
			await networks.heal();
			await Promise.all(servers.map((server) => (cluster as TestCluster).isBack(server)));
			// All agents accept writes again, and a program gets the lock.
			await Promise.all(agents.map((agent) => load.acknowledgedBy([agent])));
			await eventually("somebody holds the lock", () => contenders.holds.length > 0);
		} catch (error) {
			throw new Error(agents.map((agent) => agent.output()).join("\n"), { cause: error });
		} finally {
			await networks.heal();
			await Promise.all([load.stop(), register.stop(), histories.stop(), contenders.stop()]);
		}

		await eventually("one leader that all agree on", async () => {
			const selves = await Promise.all(servers.map(({ client }) => client.agent.self()));
			const seen = await Promise.all(servers.map(({ client }) => client.status.leader()));
			return (
				selves.filter(({ Stats }) => Stats?.["consul"]?.["leader"] === "true").length === 1 && new Set(seen).size === 1
			);
		});

		await eventually("the servers hold the same", async () => {
			const states = await Promise.all(
				servers.map(async ({ client }) => {
					const { value, index } = await client.kv.list(`${prefix}/`, { consistency: "stale" });
					return JSON.stringify({ value, index });
				}),
			);
			return new Set(states).size === 1;
		});

		for (const server of servers)
			expect(await load.missingAt(server, "stale"), `lost, as ${server.name} sees it`).toEqual([]);
		expect(register.stale).toEqual([]);
		expect(register.readsCount).toBeGreaterThan(0);
		expect(histories.impossible()).toEqual([]);
		expect(histories.readCount).toBeGreaterThan(0);
		expect(contenders.overlaps()).toEqual([]);

		process.stdout.write(
			`${expect.getState().currentTestName}: ${load.acknowledged.size} acknowledged writes, ${load.failedCount} failed, none lost; ${register.readsCount} consistent reads, ${histories.readCount} others, ${contenders.holds.length} holds of the lock; ${Math.round(performance.now() - begunMs)} ms\n`,
		);
	}

	/** Asserts that a server without a quorum rejects consistent requests, because its data can be stale. */
	async function expectRejection({ client }: ClusterAgent): Promise<void> {
		const read = client.kv.get("written", { consistency: "consistent" });
		const written = client.kv.put("refused", "");
		await Promise.all([expect(read).rejects.toMatchObject(refusal), expect(written).rejects.toMatchObject(refusal)]);
	}

	describe.each(Array.from({ length: rounds }, (_, at) => at + 1))("round %i", () => {
		it("the leader loses both followers, but still reaches the client", async () => {
			await underLoad(async ({ load, leader, followers, number }) => {
				await networks.split([number(leader)], followers.map(number));
				await load.acknowledgedBy(followers, acknowledgedMin);
				await expectRejection(leader);
				// This works regardless of which server the client agent was using.
				await load.acknowledgedBy([(cluster as TestCluster).clientAgent]);
			});
		});

		longIt("a follower loses all others", async () => {
			await underLoad(async ({ load, leader, followers: [cut, other], number }) => {
				const rest = [leader, other as ClusterAgent];
				await networks.split([number(cut as ClusterAgent)], [...rest.map(number), clientNumber]);
				await load.acknowledgedBy([...rest, (cluster as TestCluster).clientAgent], acknowledgedMin);
				await expectRejection(cut as ClusterAgent);
				// It continues to serve stale reads.
				const { client } = cut as ClusterAgent;
				expect((await client.kv.keys("", { consistency: "stale" })).value).not.toEqual([]);
			});
		});

		it("the followers do not receive the leader's packets, but it receives theirs", async () => {
			await underLoad(async ({ load, leader, followers, number }) => {
				for (const follower of followers) await networks.deafen(number(follower), [number(leader)]);
				await load.acknowledgedBy(followers, acknowledgedMin);
				await expectRejection(leader);
			});
		});

		longIt("the leader does not receive the followers' packets, but they receive its", async () => {
			await underLoad(async ({ load, leader, followers, number }) => {
				await networks.deafen(number(leader), followers.map(number));
				await load.acknowledgedBy(followers, acknowledgedMin);
				await expectRejection(leader);
			});
		});

		longIt("no server reaches another one", async () => {
			await underLoad(async ({ load, leader, followers }) => {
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

		it("every fifth packet is lost and all others are delayed", async () => {
			await underLoad(async ({ load }) => {
				const isLate = await networks.disturb({ lossPercent: 20, delayMs: 50 });
				if (!isLate) process.stdout.write("no delay: this kernel has no netem\n");
				await load.acknowledgedBy(agents, acknowledgedMin);
			});
		});
	});
});
