import { rm } from "node:fs/promises";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { program, temporaryDir } from "../agent/support.ts";
import { newHost, newNetwork } from "../support/addresses.ts";
import { isLong, longIt } from "../support/long.ts";
import { eventually } from "../support/programs.ts";
import { ClusterAgent, startCluster, type TestCluster } from "./cluster.ts";
import { fillCluster, readStoredState } from "./former-data.ts";
import { PatientWriters } from "./patient-writers.ts";
import { previousBuild, releases } from "./previous-build.ts";

// The previous build is created from the git history. former-data.test.ts tests its data directories without building
// it.

describe.each(Object.entries(releases).slice(0, isLong ? undefined : 1))("a cluster of %s", (_version, commit) => {
	let cluster: TestCluster | undefined;
	let build = "";
	beforeAll(async () => {
		build = await previousBuild(commit);
		cluster = await startCluster(newNetwork(), { build });
	});
	afterAll(async () => {
		await cluster?.close();
	});

	it("is upgraded one agent after the other, and no write fails", async () => {
		const { servers, clientAgent, isBack } = cluster as TestCluster;
		const [first] = servers as [ClusterAgent];
		const session = await eventually("the leader knows the client's node", () =>
			clientAgent.client.session.create({ Name: "kept" }),
		);
		expect(await clientAgent.client.kv.put("lock", "kept", { acquire: session })).toBe(true);
		await clientAgent.client.agent.registerService({ Name: "web", Port: 80, Check: { TTL: "1h", Status: "passing" } });

		async function upgrade(agent: ClusterAgent): Promise<void> {
			await agent.end("SIGTERM");
			agent.build = program;
			agent.start();
		}

		const throughPrevious = new PatientWriters("servers/", clientAgent.client, 4);
		for (const server of servers) {
			await upgrade(server);
			await isBack(server);
		}
		await throughPrevious.stop();
		const lock = await clientAgent.client.kv.get("lock", { consistency: "consistent" });
		expect(lock.value?.Session).toBe(session);

		const throughServer = new PatientWriters("client/", first.client, 4);
		await upgrade(clientAgent);
		await eventually("the client answers", () => clientAgent.client.kv.get("lock"));
		await throughServer.stop();

		for (const { client, name } of [...servers, clientAgent])
			await eventually(`${name} has it all`, async () => {
				const keys = (await client.kv.keys("", { consistency: "stale" })).value;
				return keys.length === throughPrevious.count + throughServer.count + 1;
			});
		// An agent that is stopped leaves the cluster, and its services are removed until it returns.
		await eventually("the client's service is back", async () => {
			const { value } = await clientAgent.client.health.service("web", { passing: true });
			return value.length === 1;
		});
		process.stdout.write(`servers upgraded: ${throughPrevious}\nclient upgraded: ${throughServer}\n`);
	});

	it("lets a server go back to the previous build, with its data directory", async () => {
		const { servers, clientAgent, isBack } = cluster as TestCluster;
		const [server] = servers as [ClusterAgent];
		for (const next of [build, program]) {
			await server.end("SIGTERM");
			server.build = next;
			server.start();
			await isBack(server);
			expect(await clientAgent.client.kv.put("back", next)).toBe(true);
			await eventually("it follows", async () => {
				const found = await server.client.kv.raw("back", { consistency: "stale" });
				return found.value?.toString() === next;
			});
		}
	});
});

// A single server has no peer that could replace the data that it fails to read.
for (const [version, commit] of Object.entries(releases))
	longIt(`a single server opens the whole data directory of ${version} after a crash`, async () => {
		const dir = temporaryDir();
		const earlySnapshot = ["-hcl", "raft_snapshot_threshold = 40 raft_trailing_logs = 10"];
		const server = new ClusterAgent("s1", newHost(), ["-server", "-bootstrap", `-data-dir=${dir}`, ...earlySnapshot]);
		onTestFinished(async () => {
			server.client.close();
			await server.end("SIGKILL");
			await rm(dir, { recursive: true, force: true });
		});

		server.build = await previousBuild(commit);
		server.start();
		await eventually("the server accepts writes", () => server.client.kv.put("before", version));
		await fillCluster(server.client);
		const stored = await readStoredState(server.client);
		await server.end("SIGKILL");

		server.build = program;
		server.start();
		await expect.poll(() => readStoredState(server.client)).toEqual(stored);
		expect(await server.client.kv.put("after", "the upgrade")).toBe(true);
	});

longIt("a cluster of 0.1.0 gets its first tokens only when every server can store them", async () => {
	const build = await previousBuild();
	const secret = "6e0f2c1a-2f35-4b43-9d3c-6a1f0d1c9b7e";
	const tokens = `tokens { initial_management = "${secret}" agent = "${secret}" }`;

	// The previous build accepts this configuration but ignores it.
	const args = ["-hcl", `acl { enabled = true default_policy = "allow" ${tokens} }`];
	const other = await startCluster(newNetwork(), { build, args });

	const statusAt = async ({ host }: ClusterAgent) => {
		const headers = { "X-Consul-Token": secret };
		return (await fetch(`http://${host}:8500/v1/acl/token/self`, { headers })).status;
	};

	try {
		const [last, ...others] = other.servers as [ClusterAgent, ...ClusterAgent[]];
		for (const server of others) {
			await server.end("SIGTERM");
			server.build = program;
			server.start();
			await eventually(`${server.name} is back`, () => server.client.kv.put(`by/${server.name}`, "1"));
		}
		// The previous build would have stopped at a command that it does not recognize.
		await eventually("the former build still follows", async () => {
			return (await last.client.kv.keys("by/", { consistency: "stale" })).value.length === others.length;
		});
		for (const server of others) expect(await statusAt(server)).not.toBe(200);
		await last.end("SIGTERM");
		last.build = program;
		last.start();
		for (const server of other.servers) {
			await eventually(`${server.name} knows the token`, async () => (await statusAt(server)) === 200);
		}
	} finally {
		await other.close();
	}
});
