/**
 * Records the data directories of a cluster that runs the first release, and its servers' responses:
 *
 *   node --import tsx test/cluster/record-former-data.ts
 */
import { cpSync, mkdirSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { temporaryDir } from "../agent/support.ts";
import { succeed } from "../support/programs.ts";
import { startCluster } from "./cluster.ts";
import { fillCluster, previousAnswers, previousArchive, previousPrefix, readStoredState } from "./former-data.ts";
import { previousBuild, releases } from "./previous-build.ts";

const dir = temporaryDir();
const [data, kept] = [join(dir, "data"), join(dir, "kept")];
mkdirSync(data);
const cluster = await startCluster(previousPrefix, {
	build: await previousBuild(releases["0.1.0"]),
	dir: data,
	args: ["-hcl", "raft_snapshot_threshold = 40 raft_trailing_logs = 10"],
});
const leader = await cluster.leader();
await fillCluster(cluster.clientAgent.client);
await leader.client.operator.transferLeadership();
await cluster.isBack(leader);
await cluster.clientAgent.client.kv.put("after", "a change of leaders", { flags: 1 });
const responses = await readStoredState((await cluster.leader()).client);
for (const agent of [cluster.clientAgent, ...cluster.servers]) await agent.end("SIGTERM");
cpSync(data, kept, { recursive: true });
await cluster.close();
writeFileSync(previousAnswers, `${JSON.stringify(responses, undefined, "\t")}\n`);
await succeed("tar", ["-czf", previousArchive, "--owner=0", "--group=0", "-C", kept, ...readdirSync(kept)]);
rmSync(dir, { recursive: true, force: true });
