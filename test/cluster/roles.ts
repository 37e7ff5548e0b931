import { expect, it, onTestFinished } from "vitest";
import { recordings } from "../replays/support.ts";
import { newHost, newNetwork } from "../support/addresses.ts";
import { outcome } from "../support/programs.ts";
import { type ClusterAgent, startCluster, type TestCluster } from "./cluster.ts";

type Role = "client" | "follower" | "leader";

/** Recorded scenarios, and the number of their cases. */
interface Selection {
	readonly files: readonly string[];
	readonly caseCount: number;
}

export const allScenarios: Selection = { files: recordings("http/scenarios"), caseCount: 1038 };
export const everyThirdGroup: Selection = { files: allScenarios.files.filter((_, at) => at % 3 === 0), caseCount: 361 };
export const otherGroups: Selection = {
	files: allScenarios.files.filter((file) => !everyThirdGroup.files.includes(file)),
	caseCount: allScenarios.caseCount - everyThirdGroup.caseCount,
};

async function agentOf(cluster: TestCluster, role: Role): Promise<ClusterAgent> {
	if (role === "client") return cluster.clientAgent;
	const leader = await cluster.leader();
	await cluster.isBack(leader);

	const follower = cluster.servers.find((server) => server !== leader) ?? leader;
	return role === "leader" ? leader : follower;
}

/** Declares a test that replays the scenarios against the agent with this role in a new cluster. */
export function testRole(role: Role, { files, caseCount }: Selection): void {
	it(`a ${role} of three servers answers as recorded`, async () => {
		const telemetry = 'telemetry { prometheus_retention_time = "60s" }';
		const cluster = await startCluster(newNetwork(), { args: ["-compat", "-enable-script-checks", "-hcl", telemetry] });
		onTestFinished(() => cluster.close());

		const { host } = await agentOf(cluster, role);
		const args = ["test/conformance/http/replay.mjs", "--base", `http://${host}:8500`, "--role", role];
		// Run one scenario at a time, because `block-kv-missing` fails with concurrent writes, even with the real Consul.
		const options = ["--no-slow", "--target-host", newHost()];
		const { stdout, stderr } = await outcome(process.execPath, [...args, ...options, ...files], { timeoutMs: 300_000 });

		const [, passed, failed] = /(\d+) passed, (\d+) failed\s*$/.exec(stdout) ?? [];
		expect(failed, stdout + stderr).toBe("0");
		expect(Number(passed)).toBe(caseCount);
	}, 420_000);
}
