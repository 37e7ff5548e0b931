import { afterAll, expect, it } from "vitest";
import { program } from "../agent/support.ts";
import { newNetwork } from "../support/addresses.ts";
import { eventually, outcome, succeed } from "../support/programs.ts";
import { type ClusterAgent, startCluster, type TestCluster } from "./cluster.ts";

const settings = `
	gossip_lan { probe_interval = "500ms" probe_timeout = "400ms" }
	autopilot { server_stabilization_time = "0s" }
	acl {
		enabled = true
		default_policy = "deny"
		tokens { initial_management = "root" default = "root" }
	}`;

let cluster: TestCluster | undefined;
afterAll(() => cluster?.close());

const words = ({ host }: ClusterAgent, command: string, ...more: string[]) => [
	program,
	command,
	`-http-addr=${host}:8500`,
	...more,
];

async function lostFindings(agent: ClusterAgent, ...more: string[]): Promise<readonly string[]> {
	const { stdout } = await outcome(process.execPath, words(agent, "status", "-format=json", ...more));
	const { Findings: all } = JSON.parse(stdout) as { Findings: { Code: string; Text: string }[] };
	return all
		.filter(({ Code }) => ["SERVER_LOST", "SERVERS_UNKNOWN", "NO_LEADER"].includes(Code))
		.map(({ Text }) => Text);
}

it("reports a crashed server and its services after autopilot removed it, until an operator forgets it", async () => {
	cluster = await startCluster(newNetwork(), { args: ["-hcl", settings] });
	const { servers, clientAgent } = cluster;
	const { client } = clientAgent;
	const first = await cluster.leader();
	const [victim, other] = servers.filter((each) => each !== first) as [ClusterAgent, ClusterAgent];
	await victim.client.agent.registerService({ Name: "billing", Port: 80 });
	const instanceCount = async () => (await client.catalog.service("billing")).value.length;
	await eventually("the service", async () => (await instanceCount()) === 1);
	await cluster.isBack(victim);
	await victim.end("SIGKILL");
	// Consul clients see the same behaviour as with Consul.
	await eventually("the removal", async () => (await instanceCount()) === 0, 60_000);
	expect(await client.operator.autopilotState()).not.toHaveProperty("LostServers");

	await client.operator.transferLeadership();
	await cluster.leader([other]);
	const reported = await eventually("the finding", async () =>
		(await lostFindings(clientAgent)).find((text) => text.includes("was removed")),
	);
	expect(reported).toMatch(new RegExp(`^server ${victim.name} failed.* with 1 service instance \\(billing\\)$`));
	const { Gauges: gauges } = await first.client.agent.metrics();
	expect(gauges.find(({ Name }) => Name.endsWith("autopilot.lost_servers"))?.Value).toBe(1);

	const rules = 'operator = "read" agent_prefix "" { policy = "read" } node_prefix "" { policy = "read" }';
	const { ID: id } = await client.acl.createPolicy({ Name: "without-services", Rules: rules });
	const { SecretID: token } = await client.acl.createToken({ Policies: [{ ID: id }] });
	expect(await lostFindings(other, `-token=${token}`)).toEqual([expect.stringMatching(/with 1 service instance$/)]);

	// The gossip pool forgets a member after some time, but the cluster does not.
	await client.agent.forceLeave(victim.name, { prune: true });
	await succeed(process.execPath, words(clientAgent, "force-leave", victim.name));
	expect(await lostFindings(clientAgent)).toEqual([]);
});
