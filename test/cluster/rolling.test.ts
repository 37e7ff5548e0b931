import { afterAll, beforeAll, expect, it } from "vitest";
import { newNetwork } from "../support/addresses.ts";
import { startCluster, type TestCluster } from "./cluster.ts";
import { PatientWriters } from "./patient-writers.ts";

// This file runs in the release suite. access-rollout.test.ts and upgrade.test.ts also restart all servers while
// programs write.

let cluster: TestCluster;
beforeAll(async () => {
	cluster = await startCluster(newNetwork());
});
afterAll(async () => {
	await cluster.close();
});

it("no write through a client agent fails while the servers are restarted one after the other", async () => {
	const { client } = cluster.clientAgent;
	const writers = new PatientWriters("rolling/", client, 4);
	for (const server of cluster.servers) {
		await server.end("SIGTERM");
		server.start();
		await cluster.isBack(server);
	}
	await writers.stop();
	const { value } = await client.kv.keys("rolling/", { consistency: "consistent" });
	expect(value).toHaveLength(writers.count);
	process.stdout.write(`during a rolling restart ${writers}\n`);
});
