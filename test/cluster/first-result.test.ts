import { expect, it } from "vitest";
import { awaitsFirstResult } from "../../protocol/api/instance-state.ts";
import { program } from "../agent/support.ts";
import { newNetwork } from "../support/addresses.ts";
import { eventually } from "../support/programs.ts";
import { type ClusterAgent, startCluster } from "./cluster.ts";
import { previousBuild } from "./previous-build.ts";

async function restart(agent: ClusterAgent, build: string): Promise<void> {
	await agent.end("SIGTERM");
	agent.build = build;
	agent.start();
}

const register = ({ client }: ClusterAgent, Name: string) =>
	eventually(`${Name} is registered`, async () => {
		await client.agent.registerService({ Name, Check: { CheckID: Name, TTL: "1h" } });
		return true;
	});

/** Waits until an agent reads a service's check as starting, or as failed. */
const expectStarting = ({ client }: ClusterAgent, name: string, isStarting: boolean) =>
	eventually(`${name} is ${isStarting ? "starting" : "down"}`, async () => {
		const [entry] = (await client.health.service(name, { brief: true })).value;
		const check = entry?.Checks.find(({ CheckID }) => CheckID === name);
		return check?.Status === "critical" && awaitsFirstResult(check) === isStarting;
	});

it("the record of a first result works next to agents of the last release", async ({ onTestFinished }) => {
	const previous = await previousBuild();
	const cluster = await startCluster(newNetwork(), { build: previous });
	onTestFinished(() => cluster.close());
	const { servers, clientAgent } = cluster;
	const [server] = servers as [ClusterAgent];

	// Older servers store a newer client's record, and its end.
	await restart(clientAgent, program);
	await register(clientAgent, "new-client");
	await expectStarting(clientAgent, "new-client", true);
	await clientAgent.client.agent.updateCheck("new-client", { status: "critical", output: "" });
	await expectStarting(clientAgent, "new-client", false);
	expect((await server.client.health.checks("new-client")).value).toMatchObject([{ Output: "", Definition: {} }]);

	await restart(clientAgent, previous);
	for (const each of servers) {
		await restart(each, program);
		await cluster.isBack(each);
	}

	// A newer server does not mistake an older client's silent failure for a start.
	await register(clientAgent, "old-client");
	await clientAgent.client.agent.updateCheck("old-client", { status: "critical", output: "" });
	await expectStarting(server, "old-client", false);

	await register(server, "new-server");
	await expectStarting(server, "new-server", true);
	expect((await clientAgent.client.health.checks("new-server")).value).toMatchObject([
		{ Status: "critical", Output: "" },
	]);
}, 300_000);
