import { expect, it } from "vitest";
import type { ClusterAuthority } from "../../../client/index.ts";
import { program } from "../../agent/support.ts";
import { eventually } from "../../support/programs.ts";
import { previousBuild } from "../previous-build.ts";
import type { Machine } from "./machine.ts";
import { MachineCluster } from "./machine-cluster.ts";
import { Programs } from "./programs.ts";
import { replayOpenWithToken, replayWithToken } from "./recorded-suite.ts";

// Tests the life cycle of a secure cluster, from two commands on fresh machines to the replacement of every part.
// Meanwhile, each machine runs a program that uses the cluster. None of their requests may fail, even though they retry
// only as the documentation recommends.
//
// This file runs in the release suite. ../secure-cluster.test.ts and ../upgrade.test.ts are its short versions.

/** The recorded agent ran with these options. */
const asRecorded = [...["-compat", "-enable-script-checks", "-hcl", 'telemetry { prometheus_retention_time = "60s" }']];

type Machines = readonly [Machine, Machine, Machine, Machine, Machine, Machine];

/**
 * Starts the cluster with `disco cluster init` on the first machine, and with the command that it prints on the other
 * four.
 */
async function begin(cluster: MachineCluster, build: string): Promise<void> {
	const [m1, m2, m3, m4, m5] = cluster.machines as Machines;
	await cluster.found(m1, build);
	const forServers = await cluster.joinLine(m1, build, "-uses=2", "server");
	const forClients = await cluster.joinLine(m1, build, "-uses=2", "client");
	for (const machine of [m2, m3]) cluster.start(machine, build, forServers);
	for (const machine of [m4, m5]) cluster.start(machine, build, forClients);
	await cluster.isWhole(m1);
}

async function live(cluster: MachineCluster, programs: Programs): Promise<void> {
	const [m1, m2, m3, m4, m5, m6] = cluster.machines as Machines;
	const disco = (...words: readonly string[]) => m2.run([process.execPath, program, ...words]);
	await programs.start(m1, m2, m3, m4, m5);
	for (const machine of [m2, m3]) {
		await cluster.stop(machine);
		cluster.start(machine, program);
		await cluster.isWhole(machine);
		await programs.progress();
	}

	// The first machine is lost, and another server takes its place.
	await cluster.copyProfile(m1, m2);
	await cluster.lose(m1);
	programs.forget([m1]);
	// The command fails while there is no leader.
	const line = await eventually("a join token", () => cluster.joinLine(m2, program, "server"));
	cluster.start(m6, program, line);
	await disco("cluster", "remove", "m1");

	await cluster.stop(m4);
	cluster.start(m4, program, [...cluster.lineOf(m4), ...asRecorded]);
	await programs.progress();
	// The recorded responses assume that the cluster's membership does not change.
	await cluster.isWhole(m4);
	expect(await replayWithToken(cluster, m4)).toEqual([]);
	await programs.start(m6);

	// Commands work on every machine.
	expect(await m4.run([process.execPath, program, "members"])).toMatch(/^m6 .* alive /m);

	// Replacing the keys disturbs no program, and an agent that was down at the time gets them when it returns.
	await programs.finish([m5]);
	await cluster.stop(m5);
	const repeated = programs.repeated().length;
	await disco("cluster", "rotate", "gossip");
	expect(await disco("cluster", "rotate", "ca")).toMatch(/not connected[\s\S]*^m5 /m);
	cluster.start(m5, program);
	await cluster.isWhole(m5);
	await programs.start(m5);
	await eventually("the old authority is removed", async () => {
		const { Step: step } = await m2.get<ClusterAuthority>("disco/cluster/authority", cluster.token);
		return step === "none";
	});
	await programs.progress();
	expect(programs.repeated().slice(repeated)).toEqual([]);
	await programs.finish();
	expect(await disco("cluster", "status")).toMatch(/^m5 +client +alive/m);
}

it("five machines become a secure cluster with two commands, and no request fails from then on", {
	timeout: 480_000,
}, async () => {
	const cluster = await MachineCluster.create(6);
	try {
		await begin(cluster, await previousBuild());
		const programs = await Programs.create(cluster.dir, cluster.token);
		await live(cluster, programs);
		expect(programs.failed()).toEqual([]);
		const [, , , m4] = cluster.machines as Machines;
		expect(await replayOpenWithToken(cluster, m4)).toEqual([]);
		process.stdout.write(`${programs.succeeded()} requests, none failed, ${programs.repeated().length} made again\n`);
	} catch (error) {
		process.stdout.write(cluster.output());
		throw error;
	} finally {
		await cluster.close();
	}
});
