import { readdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { createClient } from "../../client/index.ts";
import { temporaryDir } from "../agent/support.ts";
import { newNetwork } from "../support/addresses.ts";
import { type AgentProcess, launchAgent } from "../support/agent-process.ts";
import { eventually, whileRunning } from "../support/programs.ts";

const settings = `performance { raft_multiplier = 2 leave_drain_time = "1s" }
	autopilot { server_stabilization_time = "0s" }`;

/** Starts an open cluster with the key `before`. Its servers keep their IDs when they lose their data directories. */
async function startServers(count: number) {
	const network = newNetwork();
	const dir = temporaryDir();
	const env = { HOME: dir, XDG_CONFIG_HOME: "", XDG_DATA_HOME: "" };

	const servers = Array.from({ length: count }, (_, index) => {
		const host = `${network}.${index + 1}`;
		const id = `b1a5c3d2-0000-0000-0000-00000000000${index}`;
		const dataDir = join(dir, `s${index}`);
		const client = createClient({ address: `${host}:8500` });
		const args = [
			...["-server", `-node=s${index}`, `-node-id=${id}`, `-data-dir=${dataDir}`, `-bootstrap-expect=${count}`],
			...[`-retry-join=${network}.1`, `-retry-join=${network}.2`, "-retry-interval=500ms", "-hcl", settings],
		];
		const launch = (command = ["agent"]) => launchAgent(args, { command, host, env, dir, client, until: "test" });

		return {
			peer: { id, address: `${host}:8300` },
			dataDir,
			client,
			agent: launch(),
			start(command?: string[]): AgentProcess {
				this.agent = launch(command);
				return this.agent;
			},
			keys: async () => (await client.kv.keys("", { consistency: "stale" })).value,
		};
	});

	await untilAllVote(servers);
	await servers[0]?.client.kv.put("before", "1");
	for (const { keys } of servers) await eventually("the key", async () => (await keys()).includes("before"));
	return servers;
}

type Server = Awaited<ReturnType<typeof startServers>>[number];

async function untilAllVote(
	servers: readonly { readonly agent: AgentProcess; readonly client: ReturnType<typeof createClient> }[],
): Promise<void> {
	const allVote = async () => {
		const health = await servers[0]?.client.operator.autopilotHealth();
		return health?.Healthy === true && health.Servers.filter(({ Voter }) => Voter).length === servers.length;
	};
	const agents = servers.map(({ agent }) => agent);
	await whileRunning(agents, "votes for all servers", allVote, 60_000);
}

async function expectKeys(servers: readonly Server[], expected: readonly string[]): Promise<void> {
	for (const { keys } of servers)
		await eventually(`the keys ${expected.join(", ")}`, async () => (await keys()).join() === expected.join());
}

const kill = (servers: readonly Server[]) => Promise.all(servers.map(({ agent }) => agent.stop("SIGKILL")));

it("lost servers stop when they return, stay off, and can be replaced under the same names, addresses and IDs", async () => {
	const servers = await startServers(5);
	const [kept, lost] = [servers.slice(0, 2), servers.slice(2)];
	await kill(servers);

	for (const server of kept) {
		writeFileSync(join(server.dataDir, "raft", "peers.json"), JSON.stringify(kept.map(({ peer }) => peer)));
		server.start();
	}
	await untilAllVote(kept);
	await kept[0]?.client.kv.put("later", "1");

	expect(await Promise.all(lost.map((server) => server.start().ended))).toEqual([1, 1, 1]);
	for (const { agent } of lost) expect(agent.output()).toContain("the cluster was recovered without this server");
	for (const { agent } of kept) expect(agent.output()).not.toContain("add-non-voter");

	// They remember it while no server can tell them, and open no port.
	await kill(kept);
	expect(await Promise.all(lost.map((server) => server.start().ended))).toEqual([1, 1, 1]);
	for (const { agent } of lost) expect(agent.output()).not.toContain("ready");

	for (const { dataDir } of lost) rmSync(dataDir, { recursive: true });
	for (const server of kept) server.start();
	await untilAllVote(kept);
	for (const server of lost) server.start();
	await untilAllVote(servers);
	await expectKeys(servers, ["before", "later"]);

	// A server that leaves the recovered cluster can return with its data.
	const leaver = servers[4] as Server;
	await leaver.client.agent.leave();
	await leaver.agent.ended;
	await untilAllVote(servers.slice(0, 4));
	leaver.start();
	await untilAllVote(servers);
}, 240_000);

it("a mistaken recovery stops the running majority, and can be undone", async () => {
	const servers = await startServers(3);
	const [mistaken, ...others] = servers as [Server, Server, Server];

	// The others keep the stopped server as a voter, as a secure cluster does.
	const { operator } = mistaken.client;
	await operator.setAutopilotConfiguration({ ...(await operator.autopilotConfiguration()), CleanupDeadServers: false });
	await mistaken.agent.stop("SIGTERM");
	await eventually("a write without that server", () => others[0].client.kv.put("majority", "1"));

	mistaken.start(["cluster", "recover", "-force"]);
	expect(await Promise.all(others.map(({ agent }) => agent.ended))).toEqual([1, 1]);
	await eventually("a write on the recovered server", () => mistaken.client.kv.put("mistaken", "1"));

	await mistaken.agent.stop("SIGTERM");
	const copy = readdirSync(mistaken.dataDir).find((name) => name.startsWith("raft-before-recovery-")) ?? "";
	renameSync(join(mistaken.dataDir, "raft"), join(mistaken.dataDir, "raft-mistaken"));
	renameSync(join(mistaken.dataDir, copy), join(mistaken.dataDir, "raft"));
	for (const { dataDir } of others) rmSync(join(dataDir, "raft", "given-up"));

	for (const server of servers) server.start();
	await untilAllVote(servers);
	await expectKeys(servers, ["before", "majority"]);
}, 240_000);
