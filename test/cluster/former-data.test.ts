import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, expect, it } from "vitest";
import { temporaryDir } from "../agent/support.ts";
import { launchAgent } from "../support/agent-process.ts";
import { eventually, succeed } from "../support/programs.ts";
import { startCluster, type TestCluster } from "./cluster.ts";
import { previousAnswers, previousArchive, previousPrefix, readStoredState } from "./former-data.ts";

// Uses this build to open data directories that servers of the previous build wrote (record-former-data.ts).

const recorded = JSON.parse(readFileSync(previousAnswers, "utf8")) as unknown;

let dir = "";
let cluster: TestCluster | undefined;
afterEach(async () => {
	await cluster?.close();
	cluster = undefined;
	await rm(dir, { recursive: true, force: true });
});

async function unpack(): Promise<void> {
	dir = temporaryDir();
	mkdirSync(dir, { recursive: true });
	await succeed("tar", ["-xzf", previousArchive, "-C", dir]);
}

it("servers load all data written by the previous build, and continue to use it", async () => {
	await unpack();
	cluster = await startCluster(previousPrefix, { dir });
	for (const { client, name } of cluster.servers)
		await eventually(`${name} has applied it all`, async () => {
			const responses = await readStoredState(client);
			expect(responses).toEqual(recorded);
			return true;
		});
	const { client } = cluster.clientAgent;
	expect(await client.kv.put("new", "of this build")).toBe(true);
	for (const server of cluster.servers) await cluster.isBack(server);
});

it.each([
	["a layout of tomorrow", "raft/raft.db", "disco-raft 2\n", /raft\.db.*disco-raft 2/],
	["Consul's database", "raft/raft.db", "\u0000\u0000\u0000\u0000\u0000\u0000\u0000\u0000", /raft\.db/],
])("%s is refused and stays unchanged", async (_, name, content, text) => {
	await unpack();
	const file = join(dir, "s1", name);
	writeFileSync(file, content);
	const host = `${previousPrefix}.1`;
	const args = ["-server", "-bootstrap-expect=3", "-node=s1", `-data-dir=${join(dir, "s1")}`];
	const program = launchAgent(args, { host, until: "test" });
	expect(await program.ended).toBe(1);
	expect(program.output()).toMatch(text);
	expect(readFileSync(file, "utf8")).toBe(content);
});
