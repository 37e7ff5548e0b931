import { rmSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { program, startAgent, temporaryDir } from "../agent/support.ts";
import { newNetwork } from "../support/addresses.ts";
import { type EtcdCluster, startEtcd } from "../support/etcd.ts";
import { eventually, outcome } from "../support/programs.ts";
import { type ClusterAgent, startCluster, type TestCluster } from "./cluster.ts";
import { Load } from "./load.ts";

const prefix = newNetwork();

async function disco(...args: readonly string[]) {
	const { exitCode, stdout, stderr } = await outcome(process.execPath, [program, ...args]);
	return { exitCode, text: `${stdout}${stderr}` };
}

describe("three servers without disks whose log is in etcd", () => {
	let etcd: EtcdCluster;
	let cluster: TestCluster;
	beforeAll(async () => {
		etcd = await startEtcd({ host: `${prefix}.9` });
		cluster = await startCluster(prefix, { engine: etcd.url });
	});
	afterAll(async () => {
		await cluster?.close();
		await etcd?.stop();
	});

	it("lose no acknowledged write when the leader is killed", async () => {
		const agents = [...cluster.servers, cluster.clientAgent];
		const load = new Load("written", agents, 1);
		const leader = await cluster.leader();
		await load.acknowledgedBy(agents, 10);
		await leader.end("SIGKILL");
		await load.acknowledgedBy([cluster.clientAgent]);
		leader.start();
		await cluster.isBack(leader);
		await load.stop();
		for (const agent of agents) expect(await load.missingAt(agent, "consistent"), agent.name).toEqual([]);
	});

	it("hand over the leadership, and refuse changes of votes that do not exist", async () => {
		const leader = await cluster.leader();
		const http = `-http-addr=${cluster.clientAgent.host}:8500`;
		const follower = cluster.servers.find((server) => server !== leader) as ClusterAgent;
		const { Servers } = await leader.client.operator.raftConfiguration();
		const id = Servers.find(({ Node }) => Node === follower.name)?.ID ?? "";
		expect(await disco("operator", "raft", "transfer-leader", http, `-id=${id}`)).toMatchObject({ exitCode: 0 });

		// The third server may still report the previous leader.
		expect(await cluster.leader([follower])).toBe(follower);
		const removed = await disco("operator", "raft", "remove-peer", http, `-address=${leader.serverAddress}`);
		expect(removed).toMatchObject({ exitCode: 1, text: expect.stringContaining("servers do not vote") });

		await eventually("the new leader has heard from every server", async () => {
			const status = await disco("status", `-http-addr=${leader.host}:8500`);
			expect(status).toMatchObject({
				exitCode: 0,
				text: expect.stringMatching(/loss of 2 servers.*Engine: +etcd 3\./s),
			});
			return true;
		});
	});

	it("take over the state of a server with Raft, and give it back", async () => {
		const dir = temporaryDir();
		const raft = await startAgent(`${prefix}.5`, { dir: join(dir, "raft") });
		const { client, host } = cluster.clientAgent;

		const move = async (from: string, to: string) => {
			const file = join(dir, "state.snap");
			expect(await disco("snapshot", "save", `-http-addr=${from}`, file)).toMatchObject({ exitCode: 0 });
			expect(await disco("snapshot", "restore", `-http-addr=${to}`, file)).toMatchObject({ exitCode: 0 });
		};

		try {
			await raft.client.kv.put("moved", "to etcd");
			const { value: before } = await raft.client.kv.get("moved");
			await move(raft.httpAddress, `${host}:8500`);
			for (const agent of [...cluster.servers, cluster.clientAgent])
				expect((await agent.client.kv.get("moved", { consistency: "consistent" })).value).toEqual(before);
			await client.kv.put("moved", "back to Raft");
			const { value: after } = await client.kv.get("moved");
			await move(`${host}:8500`, raft.httpAddress);
			expect((await raft.client.kv.get("moved")).value).toEqual(after);
		} finally {
			await raft.kill("SIGKILL");
			rmSync(dir, { recursive: true });
		}
	});
});
