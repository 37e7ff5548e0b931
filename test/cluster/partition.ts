import { afterAll, beforeAll, expect } from "vitest";
import { isExploring } from "../support/long.ts";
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
export const rounds = isExploring ? [1, 2, 3, 4, 5] : [1];
export const acknowledgedMin = isExploring ? 100 : 20;
export const clientNumber = 4;
/** The agent returned an error. A client-side timeout would have a different code. */
const refusal = { code: "HTTP_STATUS", status: 500 };

interface Under {
	readonly networks: SeparateNetworks;
	readonly load: Load;
	readonly agents: readonly ClusterAgent[];
	readonly clientAgent: ClusterAgent;
	readonly leader: ClusterAgent;
	readonly followers: readonly ClusterAgent[];
	/** Returns the number of the server's machine. */
	readonly number: (server: ClusterAgent) => number;
}

/** Starts the cluster for the current `describe` block, and returns the function that runs a scenario in it. */
export function useSeparatedCluster() {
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
		const { servers, clientAgent, leader } = cluster as TestCluster;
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
			const number = (server: ClusterAgent) => servers.indexOf(server) + 1;
			await scenario({ networks, load, agents, clientAgent, leader: leading, followers, number });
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

	return underLoad;
}

/** Asserts that a server without a quorum rejects consistent requests, because its data can be stale. */
export async function expectRejection({ client }: ClusterAgent): Promise<void> {
	const read = client.kv.get("written", { consistency: "consistent" });
	const written = client.kv.put("refused", "");
	await Promise.all([expect(read).rejects.toMatchObject(refusal), expect(written).rejects.toMatchObject(refusal)]);
}
