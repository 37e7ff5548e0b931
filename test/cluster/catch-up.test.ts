import { readdirSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { temporaryDir } from "../agent/support.ts";
import { newNetwork } from "../support/addresses.ts";
import { eventually } from "../support/programs.ts";
import { type ClusterAgent, startCluster, type TestCluster } from "./cluster.ts";
import { Load } from "./load.ts";

// Tests a follower that was down for so long that the leader no longer has the entries it missed. The leader must send
// it the whole state while clients continue to write.

const threshold = 16_384;
const writersPerAgent = 8;

const dir = temporaryDir();
let cluster: TestCluster;
beforeAll(async () => {
	const keeping = `raft_snapshot_threshold = ${threshold} raft_trailing_logs = ${Math.floor(threshold / 10)}`;
	cluster = await startCluster(newNetwork(), { dir, args: ["-hcl", keeping] });
});
afterAll(async () => {
	await cluster.close();
});

async function lastIndex({ client }: ClusterAgent): Promise<number> {
	return Number((await client.agent.self()).Stats?.["raft"]?.["last_log_index"]);
}

/** Returns the index of the first log entry that the server still has. */
function firstKept({ name }: ClusterAgent): number {
	const segments = readdirSync(join(dir, name, "raft")).filter((file) => file.startsWith("log-"));
	return Math.min(...segments.map((file) => Number(file.slice("log-".length))));
}

it("a follower that missed many entries gets the whole state, and all writes from before and after", async () => {
	const leader = await cluster.leader();
	const [away, other] = cluster.servers.filter((server) => server !== leader) as [ClusterAgent, ClusterAgent];
	const load = new Load("written", [leader, other, cluster.clientAgent], writersPerAgent);

	try {
		await load.acknowledgedBy([leader, other], 10);
		const knownIndex = await lastIndex(away);
		await away.end("SIGKILL");
		const present = [leader, other];
		await eventually(
			"nobody has the entries that it misses",
			() => present.every((server) => firstKept(server) > knownIndex + 1),
			600_000,
		);
		away.start();
		await cluster.isBack(away);
		await load.acknowledgedBy([leader, other], 10);
	} finally {
		await load.stop();
	}

	await eventually("it has everything", async () => (await load.missingAt(away, "stale")).length === 0);
	const states = await eventually("the servers hold the same", async () => {
		const all = await Promise.all(
			cluster.servers.map(async ({ client }) =>
				JSON.stringify((await client.kv.list("", { consistency: "stale" })).value),
			),
		);
		return new Set(all).size === 1 && all;
	});

	expect(states).toHaveLength(3);
	process.stdout.write(
		`${load.acknowledged.size} writes beside a follower far behind, ${load.failedCount} failed, none lost\n`,
	);
}, 900_000);
