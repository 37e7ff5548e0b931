import { expect, it } from "vitest";
import { program, temporaryDir } from "../agent/support.ts";
import { newHost, newNetwork } from "../support/addresses.ts";
import { eventually } from "../support/programs.ts";
import { ClusterAgent, startCluster } from "./cluster.ts";
import { fillCluster, readStoredState } from "./former-data.ts";
import { previousBuild, releases } from "./previous-build.ts";

// A single server has no peer that could replace the data that it fails to read.
for (const [version, commit] of Object.entries(releases))
	it(`a single server opens the whole data directory of ${version} after a crash`, async () => {
		const dir = temporaryDir();
		const earlySnapshot = ["-hcl", "raft_snapshot_threshold = 40 raft_trailing_logs = 10"];
		const args = ["-server", "-bootstrap", `-data-dir=${dir}`, ...earlySnapshot];
		const server = new ClusterAgent("s1", newHost(), args, { dir, until: "test" });

		server.build = await previousBuild(commit);
		server.start();
		await eventually("the server accepts writes", () => server.client.kv.put("before", version));
		await fillCluster(server.client);
		const stored = await readStoredState(server.client);
		await server.end("SIGKILL");

		server.build = program;
		server.start();
		await expect.poll(() => readStoredState(server.client)).toEqual(stored);
		expect(await server.client.kv.put("after", "the upgrade")).toBe(true);
	});

it("a cluster of 0.1.0 gets its first tokens only when every server can store them", async () => {
	const build = await previousBuild();
	const secret = "6e0f2c1a-2f35-4b43-9d3c-6a1f0d1c9b7e";
	const tokens = `tokens { initial_management = "${secret}" agent = "${secret}" }`;

	// The previous build accepts this configuration but ignores it.
	const args = ["-hcl", `acl { enabled = true default_policy = "allow" ${tokens} }`];
	const other = await startCluster(newNetwork(), { build, args });

	const statusAt = async ({ host }: ClusterAgent) => {
		const headers = { "X-Consul-Token": secret };
		return (await fetch(`http://${host}:8500/v1/acl/token/self`, { headers })).status;
	};

	try {
		const [last, ...others] = other.servers as [ClusterAgent, ...ClusterAgent[]];
		for (const server of others) {
			await server.end("SIGTERM");
			server.build = program;
			server.start();
			await eventually(`${server.name} is back`, () => server.client.kv.put(`by/${server.name}`, "1"));
		}
		// The previous build would have stopped at a command that it does not recognize.
		await eventually("the former build still follows", async () => {
			return (await last.client.kv.keys("by/", { consistency: "stale" })).value.length === others.length;
		});
		for (const server of others) expect(await statusAt(server)).not.toBe(200);
		await last.end("SIGTERM");
		last.build = program;
		last.start();
		for (const server of other.servers) {
			await eventually(`${server.name} knows the token`, async () => (await statusAt(server)) === 200);
		}
	} finally {
		await other.close();
	}
});
