import { afterAll, beforeAll, expect, it } from "vitest";
import { startCluster, type TestCluster } from "../cluster/cluster.ts";
import { newNetwork } from "../support/addresses.ts";
import { eventually } from "../support/programs.ts";
import { testTools } from "./tools.ts";

// The four built programs work together with a cluster of three servers and a client agent.

let cluster: TestCluster;
beforeAll(async () => {
	cluster = await startCluster(newNetwork(), { multiplier: 2 });
});
afterAll(() => cluster?.close());

const disco = testTools(() => ({ host: cluster.clientAgent.host, port: 8500 }));

it("the cluster keeps its keys and accepts new ones after its leader is killed", async () => {
	await disco("kv", "put", "before", "kept");
	const leader = await cluster.leader();
	await eventually("three voters", async () => (await leader.client.status.peers()).length === 3);
	await leader.end("SIGKILL");
	await eventually("a write without the first leader", () => disco("kv", "put", "after", "new"));
	expect(await disco("kv", "get", "-recurse")).toMatch(/^after:new\nbefore:kept(\n|$)/);
});
