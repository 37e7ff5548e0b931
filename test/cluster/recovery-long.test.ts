import { readdirSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { program } from "../agent/support.ts";
import { eventually, outcome } from "../support/programs.ts";
import { readValue, useClusterToRecover } from "./recovery.ts";

/** Two servers can elect a leader among themselves when they return. */
const others = ["s2", "s3"] as const;

describe("a cluster that has lost its servers", () => {
	const { dir, running, disco, env, start, stop, managementClient, add, recoverWithLastServer } =
		useClusterToRecover(others);

	it("continues with the last server", recoverWithLastServer, 240_000);

	it("stops the lost servers when they return, and continues with them after the recovery is undone", async () => {
		for (const name of others) start(name, "join", "disco-join-1-used");
		expect(await Promise.all(others.map(async (name) => running.get(name)?.ended))).toEqual([1, 1]);

		await stop("s1");
		const copy = readdirSync(join(dir, "s1")).find((name) => name.startsWith("raft-before-recovery-")) ?? "";
		renameSync(join(dir, "s1", "raft"), join(dir, "s1", "raft-mistaken"));
		renameSync(join(dir, "s1", copy), join(dir, "s1", "raft"));
		for (const name of others) rmSync(join(dir, name, "raft", "given-up"));

		start("s1", "init");
		for (const name of others) start(name, "join", "disco-join-1-used");
		const client = await managementClient("s1");
		await eventually(
			"three healthy servers",
			async () => {
				const { Healthy: isHealthy, Servers: servers } = await client.operator.autopilotHealth();
				return isHealthy && servers.length === 3;
			},
			60_000,
		);
		expect([await readValue(client, "a"), await readValue(client, "b")]).toEqual(["1", ""]);
	}, 240_000);

	it("can be recovered again", recoverWithLastServer, 240_000);

	it("is not changed by lost servers that return after their removal", async () => {
		const client = await managementClient("s1");
		for (const name of others) await disco("cluster", "remove", name);
		for (const name of others) start(name, "join", "disco-join-1-used");
		expect(await Promise.all(others.map(async (name) => running.get(name)?.ended))).toEqual([1, 1]);

		await add("s4", "server");
		await eventually("s4 has a copy", async () => {
			const { Servers: servers } = await client.operator.autopilotHealth();
			return servers.some(({ Name: name }) => name === "s4");
		});
		expect([await readValue(client, "a"), await readValue(client, "b")]).toEqual(["1", "2"]);

		const { Servers: servers } = await client.operator.autopilotHealth();
		expect(servers.map(({ Name: name }) => name).toSorted()).toEqual(["s1", "s4"]);

		// The server is still running when it is removed from the cluster.
		const removed = await outcome(process.execPath, [program, "cluster", "remove", "s4"], { env: env() });
		expect([removed.exitCode, removed.stderr]).toEqual([0, expect.not.stringContaining("gossip")]);
		expect((await client.operator.autopilotHealth()).Servers.map(({ Name: name }) => name)).toEqual(["s1"]);

		await stop("s4");
	}, 240_000);
});
