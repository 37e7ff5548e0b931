import { randomUUID } from "node:crypto";
import { copyFile, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { createSigner } from "../../agent/enrollment/identity/index.ts";
import { program } from "../agent/support.ts";
import { eventually, outcome } from "../support/programs.ts";
import { readValue, useClusterToRecover } from "./recovery.ts";

describe("a cluster that has lost its servers", () => {
	const { hosts, dir, env, disco, line, start, stop, managementClient, recoverWithLastServer } = useClusterToRecover([
		"s2",
	]);

	it("continues with the last server", recoverWithLastServer, 240_000);

	it("begins again from a snapshot and an identity file, and its client returns by itself", async () => {
		await disco("snapshot", "save", join(dir, "backup.snap"));
		await copyFile(join(dir, "s1", "cluster", "identity.json"), join(dir, "identity.json"));
		const { gossipKey } = JSON.parse(await readFile(join(dir, "identity.json"), "utf8"));
		expect(JSON.parse(await readFile(join(dir, "c1", "serf", "local.keyring"), "utf8"))).toEqual([gossipKey]);

		// The identity file of another cluster has a node ID and CAs that the snapshot does not know.
		const identity = JSON.parse(await readFile(join(dir, "identity.json"), "utf8"));
		const { certificate } = createSigner("another cluster", { nowMs: Date.now(), servers: {} });
		const foreign = join(dir, "foreign.json");
		await writeFile(foreign, JSON.stringify({ ...identity, nodeId: randomUUID(), authorities: [certificate] }));
		const restore = ["init", `-restore=${join(dir, "backup.snap")}`, `-restore-identity=${foreign}`];
		const refused = await outcome(process.execPath, line("s5", ...restore), { env: env() });
		expect(refused.stderr).toContain("does not belong to the cluster of this snapshot");

		await stop("s1");
		await rm(join(dir, "s1"), { recursive: true });
		await rm(join(dir, ".config"), { recursive: true });
		start("s1", "init", `-restore=${join(dir, "backup.snap")}`, `-restore-identity=${join(dir, "identity.json")}`);

		const client = await eventually("the new management token", () => managementClient("c1"));
		await eventually("c1 has a server", async () => (await readValue(client, "b")) === "2");
		await eventually("c1 in the pool", async () =>
			(await client.agent.members()).some(({ Name: name, Status: status }) => name === "s1" && status === 1),
		);
		expect(await disco("cluster", "status")).toMatch(/^c1 +client +alive/m);
	}, 240_000);

	it("saves backups by itself, restores none next to the running cluster, and does not mix the two when the old server returns", async () => {
		const status = async (name: keyof typeof hosts) =>
			(await outcome(process.execPath, [program, "status"], { env: env(name) })).stdout;
		const backups = join(dir, "s1", "backups");
		const file = await eventually("a backup", async () =>
			(await readdir(backups)).find((name) => name.endsWith(".snap")),
		);
		const identity = join(dir, "s1", "cluster", "identity.json");
		expect(await disco("snapshot", "verify", `-identity=${identity}`, join(backups, file))).toMatch(/^Keys +2$/m);
		expect(await status("s1")).toMatch(
			/^Backup: +\d+ (seconds|minutes) old, on s1; disco does not copy backups off that machine$/m,
		);
		const restore = ["init", `-restore=${join(backups, file)}`, `-restore-identity=${identity}`];
		const early = await outcome(process.execPath, line("s5", ...restore), { env: env() });
		expect(early.stderr).toContain(`the server at ${hosts.s1}:8300 can be reached`);

		const original = await managementClient("s1");
		await stop("s1");
		await rm(join(dir, ".config"), { recursive: true });
		start("s5", ...restore);
		const client = await eventually("the new management token", () => managementClient("c1"));
		await eventually("c1 uses the restored server", () => client.kv.put("after", "1"));
		start("s1", "join", "disco-join-1-used");
		await eventually("the old server leads again", () => original.kv.put("old", "1"));
		await eventually("c1 sees both servers", async () => {
			const alive = (await client.agent.members()).filter(({ Status }) => Status === 1).map(({ Name }) => Name);
			return alive.includes("s1") && alive.includes("s5");
		});
		await eventually("s5 sees both, too", async () => (await status("s5")).includes("TWO_INCARNATIONS"));
		expect((await client.agent.self()).Stats?.["consul"]?.["known_servers"]).toBe("1");
		const restored = await managementClient("s5");
		expect([
			await readValue(restored, "after"),
			await readValue(original, "after"),
			await readValue(client, "old"),
		]).toEqual(["1", "", ""]);
	}, 240_000);
});
