import { describe, it, onTestFinished } from "vitest";
import { startAgent } from "../agent/support.ts";
import { newHost } from "../support/addresses.ts";
import { checksTimeoutMs, expectChecks } from "../support/checks.ts";
import { eventually } from "../support/programs.ts";
import { freshAgent, recordings, replayer, splitRoundRobin, testDir } from "./support.ts";

const scenarios = recordings("http/scenarios");
const token = "2b778dd9-f5f1-6f29-b4b4-9a5fa948757a";
const asRecorded = ["-compat", "-enable-script-checks"];

/**
 * Each replayer runs one scenario at a time, because `block-kv-missing` fails with concurrent writes, even with the
 * real Consul.
 */
const replay = (address: string, ...args: readonly string[]) => ({
	command: replayer("http/replay.mjs", "--base", `http://${address}`, ...args),
});

/** Starts a server with a data directory and access control that denies by default. */
async function startGuarded(tokens: string) {
	const agent = await startAgent(newHost(), {
		dir: testDir(),
		httpPort: 8500,
		args: [
			...[...asRecorded, "-datacenter=dc1", "-encrypt=pUqJrVyVRj5jsiYEkM/tFQYfWyJIv4s3XkvDwy7Cu5s="],
			`-hcl=acl { enabled = true, default_policy = "deny", enable_token_persistence = true, tokens { ${tokens} } }`,
			// This key has no effect, but must be accepted.
			"-hcl=performance { front_threads = 2 }",
		],
	});
	onTestFinished(() => agent.kill("SIGKILL"));
	return agent;
}

describe("the recorded HTTP API", { timeout: checksTimeoutMs }, () => {
	it("in dev mode", async () => {
		const settings = 'telemetry { prometheus_retention_time = "60s" }';
		const parts = [
			...splitRoundRobin(scenarios, 2).map((files) => ["--no-slow", ...files]),
			// The only slow scenario waits until a session expires.
			["--only", "session-ttl", ...scenarios],
		];
		const replays = parts.map(async (args) =>
			replay((await freshAgent([...asRecorded, "-hcl", settings])).address, ...args),
		);
		await expectChecks({ passed: 1047 }, ...(await Promise.all(replays)));
	});

	it("with access control", async () => {
		const { client, httpAddress } = await startGuarded(`initial_management = "${token}", agent = "${token}"`);
		await eventually(
			"the agent's node in the catalog",
			async () => (await client.health.service("consul", { passing: true, token })).value.length > 0,
		);
		await expectChecks({ passed: 285 }, replay(httpAddress, "--token", token, ...scenarios));
	});

	it("before the first token", async () => {
		const { httpAddress } = await startGuarded("");
		await expectChecks({ passed: 8 }, replay(httpAddress, "--profile", "bootstrap", ...scenarios));
	});
});
