import { readdirSync } from "node:fs";
import { expect } from "vitest";
import { createClient } from "../../client/index.ts";
import { temporaryDir } from "../agent/support.ts";
import { newNetwork } from "../support/addresses.ts";
import { launchAgent, type Maker, wordsOf } from "../support/agent-process.ts";
import { eventually, outcome } from "../support/programs.ts";

// Tests a disco agent in a real Consul datacenter, and a Consul agent in a disco datacenter. They use Consul's own RPC,
// and the responses must match those recorded between Consul agents.

const recorded = "test/conformance/http";
const telemetry = 'telemetry { prometheus_retention_time = "60s" }';

/** The recorded domains without blocking queries, because those were recorded without concurrent writes. */
const domains = readdirSync(`${recorded}/scenarios`).filter((file) => file !== "blocking.json");
export const slowDomains = domains.filter((file) => /^(?:acl|agent|agent-health|errors|session)\.json$/.test(file));
export const quickDomains = domains.filter((file) => !slowDomains.includes(file));

function start(maker: Maker, host: string, args: readonly string[]): void {
	const dir = temporaryDir();
	const own =
		maker === "consul" ? [`-node=n${host.replaceAll(".", "-")}`, "-log-level=warn"] : ["-node=ours", "-compat"];
	const line = [...own, `-data-dir=${dir}`, "-enable-script-checks", "-hcl", telemetry, ...args];
	launchAgent(line, { words: wordsOf(maker), host, dir, until: "test" });
}

/** Starts a server and a client agent for this test, and returns the address of the client agent. */
export async function startMixedPair(server: Maker, client: Maker): Promise<string> {
	const network = newNetwork();
	const [serverHost, clientHost] = [`${network}.1`, `${network}.2`];
	const quickElection = server === "consul" ? ["-hcl", "performance { raft_multiplier = 1 }"] : [];

	start(server, serverHost, ["-server", "-bootstrap-expect=1", ...quickElection]);
	// A client agent of Consul keeps its defaults, so that it uses gRPC to watch service health.
	start(client, clientHost, [`-retry-join=${serverHost}`, "-retry-interval=500ms"]);
	await waitUntilReady(clientHost, 2);
	return clientHost;
}

/** Resolves when the agent knows a server and its node is in the catalog. */
async function waitUntilReady(host: string, nodes: number): Promise<void> {
	const client = createClient({ address: `${host}:8500` });
	await eventually(
		`${nodes} nodes in the catalog at ${host}`,
		async () => (await client.catalog.nodes()).value.length === nodes,
	);
	client.close();
}

/** Replays recorded domains, and returns the number of cases. Fails if one of them fails. */
export async function replay(
	host: string,
	files: readonly string[],
	more: readonly string[] = ["--jobs", "3"],
): Promise<number> {
	const args = [`${recorded}/replay.mjs`, "--base", `http://${host}:8500`, "--role", "client", "--no-slow", ...more];
	const scenarios = files.map((file) => `${recorded}/scenarios/${file}`);
	const { stdout, stderr } = await outcome(process.execPath, [...args, "--target-host", host, ...scenarios], {
		timeoutMs: 300_000,
	});
	const [, passed = "0", failed = ""] = /(\d+) passed, (\d+) failed\s*$/.exec(stdout) ?? [];
	expect(failed, stdout + stderr).toBe("0");
	return Number(passed);
}
