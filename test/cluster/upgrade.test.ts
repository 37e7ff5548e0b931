import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { program } from "../agent/support.ts";
import { newNetwork } from "../support/addresses.ts";
import { eventually } from "../support/programs.ts";
import { type ClusterAgent, startCluster, type TestCluster } from "./cluster.ts";
import { PatientWriters } from "./patient-writers.ts";
import { previousBuild } from "./previous-build.ts";

describe("a cluster of the last release", () => {
	let cluster: TestCluster | undefined;
	let build = "";
	beforeAll(async () => {
		build = await previousBuild();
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
