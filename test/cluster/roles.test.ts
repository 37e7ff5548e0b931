import { afterAll, beforeAll, expect, it } from "vitest";
import { recordings } from "../replays/support.ts";
import { newHost, newNetwork } from "../support/addresses.ts";
import { isLong } from "../support/long.ts";
import { outcome } from "../support/programs.ts";
import { type ClusterAgent, startCluster, type TestCluster } from "./cluster.ts";

/**
 * The short version runs every third group, and only against the client agent, whose requests go through a server to
 * the leader.
 */
const scenarios = recordings("http/scenarios").filter((_, at) => isLong || at % 3 === 0);
const roles = isLong ? ["client", "follower", "leader"] : ["client"];
const caseCount = isLong ? 1038 : 361;

let cluster: TestCluster;
beforeAll(async () => {
	const telemetry = 'telemetry { prometheus_retention_time = "60s" }';
	cluster = await startCluster(newNetwork(), {
		args: ["-compat", "-enable-script-checks", "-hcl", telemetry],
	});
});
afterAll(async () => {
	await cluster.close();
});

async function agentOf(role: string): Promise<ClusterAgent> {
	if (role === "client") return cluster.clientAgent;
	const leader = await cluster.leader();
	const follower = cluster.servers.find((server) => server !== leader) ?? leader;
	return role === "leader" ? leader : follower;
}

it.each(roles)(
	"a %s of three servers answers as recorded",
	async (role) => {
		const { host } = await agentOf(role);
		const args = ["test/conformance/http/replay.mjs", "--base", `http://${host}:8500`, "--role", role];
		// Run one scenario at a time, because `block-kv-missing` fails with concurrent writes, even with the real Consul.
		const options = ["--no-slow", "--target-host", newHost()];
		const { stdout, stderr } = await outcome(process.execPath, [...args, ...options, ...scenarios], {
			timeoutMs: 300_000,
		});
		const [, passed, failed] = /(\d+) passed, (\d+) failed\s*$/.exec(stdout) ?? [];
		expect(failed, stdout + stderr).toBe("0");
		expect(Number(passed)).toBe(caseCount);
	},
	320_000,
);
