import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { type Client, createClient } from "../../client/index.ts";
import { program } from "../agent/support.ts";
import { eventually, succeed } from "../support/programs.ts";
import { type SecureCluster, shrinkToOneServer, startSecureCluster } from "./secure-cluster.ts";

/** Continuously writes and reads through these agents. `stop` returns the errors. */
function startLoad(profile: { readonly token: string }, hosts: readonly string[]) {
	let isStopped = false;
	const clients = hosts.map((host) => createClient({ ...profile, address: `${host}:8500` }));
	const errors: string[] = [];

	const run = async (through: Client) => {
		for (let at = 0; !isStopped; at++) {
			try {
				await through.kv.put("load", String(at));
				await through.kv.get("load");
			} catch (error) {
				errors.push(String(error));
			}
			await new Promise((resolve) => setTimeout(resolve, 10));
		}
	};

	const ended = Promise.all(clients.map(run));
	return {
		async stop() {
			isStopped = true;
			await ended;
			for (const client of clients) client.close();
			return errors;
		},
	};
}

/** Starts a cluster, and waits until both servers vote and the client agent has reached them. */
async function startForTest(): Promise<SecureCluster> {
	const cluster = await startSecureCluster();
	onTestFinished(async () => {
		cluster.client.close();
		await cluster.stop("s1", "s2", "s3", "c1");
	});

	await eventually(
		"two voters and three nodes",
		async () => {
			const { Servers: servers } = await cluster.client.operator.raftConfiguration();
			const { value: nodes } = await cluster.client.catalog.nodes();
			return servers.filter(({ Voter }) => Voter).length === 2 && nodes.length === 3;
		},
		60_000,
	);
	return cluster;
}

describe("a cluster from disco cluster init and join", () => {
	it("replaces the gossip key and the authority without a failed request, and lets an agent return that was off meanwhile", async () => {
		const cluster = await startForTest();
		const { hosts, dir, profile, client, disco, start, stop, aliveNames } = cluster;

		await stop("c1");
		await eventually("c1 has failed", async () => !(await aliveNames()).includes("c1"));
		const load = startLoad(profile, [hosts.s1, hosts.s2]);
		await disco("cluster", "rotate", "gossip");

		const { ID: previous } = await client.membership.authority();
		expect(await disco("cluster", "rotate", "ca")).toMatch(/^c1 +20/m);
		start("c1", "join", "disco-join-1-used");
		await eventually("c1 in the pool again", async () => (await aliveNames()).includes("c1"));
		await eventually("the old authority is gone", async () => (await client.membership.authority()).Step === "none");
		expect(await load.stop()).toEqual([]);
		expect((await client.membership.authority()).ID).not.toBe(previous);

		for (const name of ["s1", "s2", "c1"]) {
			const path = join(dir, name, "cluster", "identity.json");
			await eventually(
				`${name} trusts only the new authority`,
				async () => JSON.parse(await readFile(path, "utf8")).authorities.length === 1,
			);
		}
	});

	it("shrinks to one server with one command each, for a failed server and for the leader", async () => {
		const cluster = await startForTest();
		const { hosts, dir, env, disco } = cluster;
		await cluster.add("s3", "server");
		await disco("cluster", "remove", "c1");
		await cluster.stop("c1");

		const onSecond = { ...env(), HOME: join(dir, "operator"), CONSUL_HTTP_ADDR: `${hosts.s2}:8500` };
		await succeed(process.execPath, [program, "login", "-server", `-data-dir=${join(dir, "s2")}`], { env: onSecond });

		// Without options, the removal of the failed server also replaces the gossip key.
		await shrinkToOneServer(cluster, []);
	});
});
