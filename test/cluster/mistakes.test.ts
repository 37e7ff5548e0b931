import { cpSync, rmSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, describe, expect, it } from "vitest";
import { temporaryDir } from "../agent/support.ts";
import { newNetwork } from "../support/addresses.ts";
import { eventually } from "../support/programs.ts";
import { ClusterAgent } from "./cluster.ts";

const network = newNetwork();

const dir = temporaryDir();
const dataOf = (name: string) => join(dir, name);
const addressOf = (number: number) => `${network}.${number}`;
const settings = 'performance { raft_multiplier = 2 } autopilot { server_stabilization_time = "0s" }';

/** Starts a server that joins the servers with these numbers. Its data directory is named after it. */
function start(name: string, number: number, others: readonly number[], args: readonly string[] = []): ClusterAgent {
	const joins = others.map((other) => `-retry-join=${addressOf(other)}`);
	const common = ["-server", `-data-dir=${dataOf(name)}`, "-retry-interval=500ms", "-hcl", settings];
	const agent = new ClusterAgent(name, addressOf(number), [...common, ...joins, ...args], { dir });
	agent.start();
	return agent;
}

async function stop(agent: ClusterAgent, signal: NodeJS.Signals): Promise<void> {
	agent.client.close();
	await agent.end(signal);
}

/** Resolves when `agent` has a leader and these voters, at the addresses with these numbers. */
async function waitForVoters(agent: ClusterAgent, wanted: Readonly<Record<string, number>>): Promise<void> {
	const expected = Object.entries(wanted).map(([name, number]) => `${name} ${addressOf(number)}:8300`);
	let last = "";

	const seen = eventually(
		"the voters",
		async () => {
			const { Servers } = await agent.client.operator.raftConfiguration();
			const found = Servers.filter(({ Voter }) => Voter).map(({ Node, Address }) => `${Node} ${Address}`);
			last = found.toSorted().join();
			return last === expected.join();
		},
		60_000,
	);

	await seen.catch((error: unknown) => {
		throw new Error(`${last}\n${agent.output()}`, { cause: error });
	});
}

const valueAt = async (agent: ClusterAgent) => (await agent.client.kv.raw("k")).value?.toString();

describe("a cluster whose operators make mistakes keeps its data", () => {
	let servers: readonly ClusterAgent[] = [];
	beforeAll(async () => {
		const first = start("s1", 1, [2, 3], ["-bootstrap"]);
		servers = [first, start("s2", 2, [1, 3]), start("s3", 3, [1, 2])];
		await waitForVoters(first, { s1: 1, s2: 2, s3: 3 });
		await first.client.kv.put("k", "v");
	}, 120_000);

	it("when its first server is started with -bootstrap and an empty data directory", async () => {
		const [first, ...others] = servers as readonly [ClusterAgent, ClusterAgent, ClusterAgent];
		await stop(first, "SIGKILL");
		rmSync(dataOf("s1"), { recursive: true });
		const rebuilt = start("s1", 1, [2, 3], ["-bootstrap"]);
		servers = [rebuilt, ...others];
		await eventually("it leaves the cluster alone", () => rebuilt.output().includes("-bootstrap has no effect"));
		await eventually("the data", async () => (await valueAt(rebuilt)) === "v");
		await waitForVoters(others[0], { s1: 1, s2: 2, s3: 3 });
	}, 120_000);

	it("when a copy of a server's data directory runs next to the original", async () => {
		const [first, second, third] = servers as readonly [ClusterAgent, ClusterAgent, ClusterAgent];
		cpSync(dataOf("s3"), dataOf("copy"), { recursive: true });
		rmSync(join(dataOf("copy"), "lock"), { force: true });
		const copy = start("copy", 4, [1, 2]);
		try {
			await eventually("the cluster refuses the copy", () =>
				[first, second, third].some((each) => each.output().includes("two servers have the same ID")),
			);
			await first.client.kv.put("k", "w");
			await waitForVoters(first, { s1: 1, s2: 2, s3: 3 });
		} finally {
			await stop(copy, "SIGKILL");
		}
	}, 120_000);

	it("when all servers start with other addresses", async () => {
		await Promise.all(servers.map((agent) => stop(agent, "SIGTERM")));
		servers = [1, 2, 3].map((number) => start(`s${number}`, number + 10, [11, 12, 13]));
		await waitForVoters(servers[0] as ClusterAgent, { s1: 11, s2: 12, s3: 13 });
		expect(await valueAt(servers[0] as ClusterAgent)).toBe("w");
	}, 120_000);
});
