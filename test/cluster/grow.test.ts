import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { temporaryDir } from "../agent/support.ts";
import { newNetwork } from "../support/addresses.ts";
import { wordsOf } from "../support/agent-process.ts";
import { eventually } from "../support/programs.ts";
import { ClusterAgent } from "./cluster.ts";
import { Load } from "./load.ts";

const network = newNetwork();

// Tests a single server that other servers join and then leave, until it is alone again.

const hcl =
	'performance { raft_multiplier = 1 leave_drain_time = "1s" } autopilot { server_stabilization_time = "1s" }';

/** Starts a server that knows the first server's address. All except the first one join it. */
function server(name: string, host: string, args: readonly string[]): ClusterAgent {
	const dir = temporaryDir();
	const common = ["-server", `-data-dir=${join(dir, "data")}`, "-retry-interval=500ms", "-log-level=info"];
	const agent = new ClusterAgent(name, host, [...common, "-hcl", hcl, ...args], { dir, until: "test" });
	agent.start();
	return agent;
}

/** Like `eventually`, but a failure shows the agent's output. */
async function soon(agent: ClusterAgent, what: string, check: () => Promise<boolean>): Promise<void> {
	await eventually(`${agent.name}: ${what}`, check).catch((error: unknown) => {
		throw new Error(agent.output(), { cause: error });
	});
}

async function waitUntilLeader(agent: ClusterAgent): Promise<void> {
	await soon(agent, "it leads", async () => {
		return (await agent.client.status.leader().catch(() => "")) === agent.serverAddress;
	});
}

/** Resolves when exactly these servers are voters according to `agent`. */
async function waitForVoters(agent: ClusterAgent, voters: readonly ClusterAgent[]): Promise<void> {
	const wanted = voters.map(({ name }) => name).sort();
	await soon(agent, `the voters are ${wanted.join(" ")}`, async () => {
		const { Servers } = await agent.client.operator.raftConfiguration();
		const found = Servers.map(({ Node, Voter }) => (Voter ? Node : `${Node} without a vote`)).sort();
		return found.join(" ") === wanted.join(" ");
	});
}

describe("one server", () => {
	it("grows to three under load, loses the first one and gets it back, and shrinks to one without losing a write", async () => {
		const first = server("s1", `${network}.1`, ["-bootstrap", `-retry-join=${network}.2`]);
		await waitUntilLeader(first);
		await waitForVoters(first, [first]);
		// A session of the first server's own node would end as soon as gossip notices that the server was killed.
		await first.client.catalog.register({ Node: "holder", Address: `${network}.9` });
		const session = await first.client.session.create({ Node: "holder", NodeChecks: [], TTL: "600s" });
		expect(await first.client.kv.put("lock", "held", { acquire: session })).toBe(true);
		const { index } = await first.client.kv.get("awaited");
		const woken = first.client.kv.raw("awaited", { index, waitMs: 120_000 });

		const load = new Load("written", [first], 2);
		await load.acknowledgedBy([first], 100);
		const join = [`-retry-join=${network}.1`];
		const second = server("s2", `${network}.2`, join);
		const third = server("s3", `${network}.3`, ["-bootstrap-expect=3", ...join]);
		const servers = [first, second, third];
		await waitForVoters(first, servers);
		await load.acknowledgedBy([first], 10);
		// A query that began before the other servers joined is still waiting.
		await second.client.kv.put("awaited", "here");
		expect((await woken).value?.toString()).toBe("here");
		await load.stop();

		const rest = new Load("rest", [second, third], 1);
		await rest.acknowledgedBy([second, third], 10);
		await first.end("SIGKILL");
		await rest.acknowledgedBy([second], 10);
		for (const each of [second, third]) expect(await load.missingAt(each, "consistent"), each.name).toEqual([]);
		expect((await second.client.kv.get("lock")).value?.Session).toBe(session);
		first.start();
		await waitForVoters(second, servers);
		await soon(first, "it is back", async () => (await rest.missingAt(first, "stale")).length === 0);
		await rest.stop();

		await third.client.agent.leave();
		await waitForVoters(first, [first, second]);
		await second.client.agent.leave();
		await waitForVoters(first, [first]);
		await waitUntilLeader(first);
		await first.client.kv.put("alone", "again");
		for (const each of [load, rest]) expect(await each.missingAt(first, "consistent")).toEqual([]);
	}, 120_000);

	it("refuses a server with its own state, and two such servers do not merge", async () => {
		const ours = server("s1", `${network}.11`, ["-bootstrap"]);
		await waitUntilLeader(ours);
		await ours.client.kv.put("whose", "ours");

		const other = server("s2", `${network}.12`, ["-bootstrap"]);
		await waitUntilLeader(other);
		await other.client.kv.put("whose", "theirs");
		await other.client.agent.join(ours.host);

		for (const each of [ours, other])
			await soon(each, "it says so", async () =>
				/refused to add a server to the cluster: server=s[12].*another cluster/.test(each.output()),
			);

		await waitForVoters(ours, [ours]);
		await waitForVoters(other, [other]);
		expect((await ours.client.kv.raw("whose")).value?.toString()).toBe("ours");
		expect((await other.client.kv.raw("whose")).value?.toString()).toBe("theirs");
	}, 60_000);
});

describe("servers of the real Consul", () => {
	function startConsul(name: string, host: string, args: readonly string[]): ClusterAgent {
		const dir = temporaryDir();
		const line = ["-server", `-data-dir=${dir}`, "-hcl", "performance { raft_multiplier = 1 }", ...args];
		const agent = new ClusterAgent(name, host, line, { words: wordsOf("consul"), dir, until: "test" });
		agent.start();
		return agent;
	}

	it("cannot join our servers, and do not affect their leader", async () => {
		const ours = server("s1", `${network}.21`, ["-bootstrap"]);
		await waitUntilLeader(ours);
		startConsul("c1", `${network}.22`, [`-retry-join=${network}.21`, "-retry-interval=500ms"]);
		const theirs = startConsul("c2", `${network}.23`, ["-bootstrap", "-node-meta=alone:yes"]);

		const joiner = server("s2", `${network}.24`, [`-retry-join=${network}.23`]);
		for (const each of [ours, joiner])
			await soon(each, "it says so", async () => /a Consul server is in the pool.*: server=c[12]/.test(each.output()));

		await eventually("Consul's leader takes ours for one of its servers", async () => {
			const { Servers } = await theirs.client.operator.raftConfiguration();
			return Servers.some(({ Node, Voter }) => Node === "s2" && !Voter);
		});

		await soon(joiner, "it refuses", async () =>
			/refusing Raft calls from another server: .*it is not a disco server/.test(joiner.output()),
		);
		expect((await joiner.client.agent.self()).Stats?.["raft"]?.["last_log_index"]).toBe("0");

		await waitForVoters(ours, [ours]);
		await ours.client.kv.put("still", "there");
	}, 60_000);
});
