import { beforeAll } from "vitest";
import { createClient } from "../../client/index.ts";
import { freePort } from "../agent/support.ts";
import { launchAgent } from "../support/agent-process.ts";
import { testTools } from "./tools.ts";

// Tests that the four built programs work together. The agent uses free ports on 127.0.0.1, which exists on every
// system.

const host = "127.0.0.1";
let port: number;

beforeAll(async () => {
	port = await freePort(host);
	const ports = [
		`-http-port=${port}`,
		`-server-port=${await freePort(host)}`,
		`-serf-lan-port=${await freePort(host)}`,
	];
	const unused = ["-dns-port=-1", "-serf-wan-port=-1", "-grpc-port=-1"];
	const client = createClient({ address: `${host}:${port}` });

	const agent = launchAgent(["-dev", ...ports, ...unused], { client });
	await agent.ready("a leader", async () => (await client.status.leader()) !== "");
});

testTools(() => ({ host, port }));
