import { describe, expect, it } from "vitest";
import { program } from "../agent/support.ts";
import { eventually, outcome } from "../support/programs.ts";
import { readValue, useClusterToRecover } from "./recovery.ts";

/** Two servers can elect a leader among themselves when they return. */
const others = ["s2", "s3"] as const;

describe("a cluster that has lost its servers", () => {
	const { hosts, env, start, stop, managementClient, add, recoverWithLastServer } = useClusterToRecover(others);

	it("continues with the last server", recoverWithLastServer, 240_000);

	it("is not changed by the lost servers when they return", async () => {
		const client = await managementClient("s1");
		for (const name of others) start(name, "join", "disco-join-1-used");
		const other = await managementClient("s2");

		await eventually("the former cluster has a leader", async () => {
			const leader = await other.status.leader();
			return leader !== "" && !leader.startsWith(hosts.s1);
		});

		await add("s4", "server");
		await eventually("s4 has a copy", async () => {
			const { Servers: servers } = await client.operator.autopilotHealth();
			return servers.some(({ Name: name }) => name === "s4");
		});
		expect([await readValue(client, "a"), await readValue(client, "b")]).toEqual(["1", "2"]);

		const { Servers: servers } = await client.operator.autopilotHealth();
		expect(servers.map(({ Name: name }) => name).toSorted()).toEqual(["s1", "s4"]);
		await stop(...others);

		// The server is still running when it is removed from the cluster.
		const removed = await outcome(process.execPath, [program, "cluster", "remove", "s4"], { env: env() });
		expect([removed.exitCode, removed.stderr]).toEqual([0, expect.not.stringContaining("gossip")]);
		expect((await client.operator.autopilotHealth()).Servers.map(({ Name: name }) => name)).toEqual(["s1"]);

		await stop("s4");
	}, 240_000);
});
