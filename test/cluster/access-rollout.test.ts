import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { createClient } from "../../client/index.ts";
import { temporaryDir } from "../agent/support.ts";
import { newNetwork } from "../support/addresses.ts";
import { eventually } from "../support/programs.ts";
import { startCluster, type TestCluster } from "./cluster.ts";
import { PatientWriters } from "./patient-writers.ts";

// Follows docs/reference/security.md while programs write through a client agent.

async function restartServers({ servers, isBack }: TestCluster, token?: string): Promise<void> {
	for (const server of servers) {
		await server.end("SIGTERM");
		server.start();
		await isBack(server, token);
	}
}

it("an open cluster gets access control that denies by default, without a failed write", async () => {
	const dir = temporaryDir();
	const file = join(dir, "access.hcl");
	const setDefault = (policy: string) =>
		writeFileSync(file, `acl { enabled = true default_policy = "${policy}" enable_token_persistence = true }`);
	writeFileSync(file, "");
	const cluster = await startCluster(newNetwork(), { dir, args: [`-config-file=${file}`] });
	const { servers, clientAgent } = cluster;
	const restartClientAgent = async () => {
		await clientAgent.end("SIGTERM");
		clientAgent.start();
		await eventually("the client agent answers", () => clientAgent.client.status.leader());
	};
	try {
		await clientAgent.client.agent.registerService({ Name: "web", Port: 80 });
		const anybody = new PatientWriters("app/", clientAgent.client, 2);
		setDefault("allow");
		await restartServers(cluster);
		await anybody.stop();
		await restartClientAgent();

		const { SecretID: token } = await clientAgent.client.acl.bootstrap();
		for (const { name, host } of [...servers, clientAgent]) {
			const manager = createClient({ address: `${host}:8500`, token });
			const own = await manager.acl.createToken({ NodeIdentities: [{ NodeName: name, Datacenter: "dc1" }] });
			await manager.agent.setToken("agent", own.SecretID);
			manager.close();
		}
		const manager = createClient({ address: `${clientAgent.host}:8500`, token });
		await manager.acl.createPolicy({
			Name: "app",
			Rules: 'key_prefix "app/" { policy = "write" } service "web" { policy = "write" }',
		});
		const { SecretID: appToken } = await manager.acl.createToken({ Policies: [{ Name: "app" }] });
		const program = createClient({ address: `${clientAgent.host}:8500`, token: appToken });

		// The agent keeps the token, and registers the service with it after a restart.
		await program.agent.registerService({ Name: "web", Port: 80 });
		const known = new PatientWriters("app/known/", program, 2);
		setDefault("deny");
		await restartServers(cluster, token);
		await known.stop();
		await restartClientAgent();

		await eventually("the service is back", async () => {
			const { value } = await manager.health.service("web", { passing: true });
			return value.length === 1;
		});
		const { value: nodes } = await manager.catalog.nodes();
		expect(nodes).toHaveLength(4);
		await expect(clientAgent.client.kv.put("app/a", "1")).rejects.toMatchObject({ status: 403 });
		await expect(program.kv.put("other/a", "1")).rejects.toMatchObject({ status: 403 });
		for (const each of [manager, program]) each.close();
	} finally {
		await cluster.close();
	}
}, 240_000);
