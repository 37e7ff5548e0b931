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

it("a server that skips a release stops with the reason, and can go back", async () => {
	const build = await previousBuild(releases["0.9.0"]);
	const cluster = await startCluster(newNetwork(), { build });

	try {
		const [server] = cluster.servers as [ClusterAgent];
		await server.end("SIGTERM");
		server.build = program;
		server.start();
		await eventually("the refusal", () => server.output().includes("Upgrade every machine to 0.10.0 first"));
		await eventually("its end", () =>
			server.client.status.leader().then(
				() => false,
				() => true,
			),
		);

		server.build = build;
		server.start();
		await cluster.isBack(server);
		expect(await server.client.kv.put("back", "yes")).toBe(true);
	} finally {
		await cluster.close();
	}
});
