import { join } from "node:path";
import { expect } from "vitest";
import { createClient } from "../../client/index.ts";
import { program } from "../agent/support.ts";
import { newNetwork } from "../support/addresses.ts";
import { eventually, outcome, succeed } from "../support/programs.ts";
import { secureMachines } from "./secure-machines.ts";

export type Name = "s1" | "s2" | "s3" | "c1";
export type SecureCluster = Awaited<ReturnType<typeof startSecureCluster>>;

/** Starts the servers `s1` and `s2` and the client agent `c1`. They run until the end of the file. */
export async function startSecureCluster() {
	const network = newNetwork();
	const hosts = { s1: `${network}.1`, s2: `${network}.2`, s3: `${network}.3`, c1: `${network}.4` } as const;
	const machines = secureMachines<Name>(hosts, () => ({ CONSUL_HTTP_ADDR: `${hosts.s1}:8500` }));

	machines.start("s1", "init", "-balancers");
	const profile = await eventually("the profile", machines.readProfile);
	const client = createClient(profile);

	const aliveNames = async () =>
		(await client.agent.members()).filter(({ Status: status }) => status === 1).map(({ Name: name }) => name);

	/** Creates a join token and starts a machine with it. */
	async function add(name: Name, kind: "server" | "client") {
		machines.start(name, "join", await machines.joinToken("s1", kind));
		await eventually(`${name} in the pool`, async () => (await aliveNames()).includes(name));
	}

	await add("s2", "server");
	await add("c1", "client");
	return { ...machines, hosts, profile, client, aliveNames, add };
}

/**
 * Kills `s3`, removes it and `s1`, and asserts that `s2` continues alone. The cluster must consist of these three
 * servers, and an operator must have logged in on `s2`.
 */
export async function shrinkToOneServer(cluster: SecureCluster, failedServerOptions: readonly string[]): Promise<void> {
	const { hosts, dir, profile, env, stop } = cluster;
	const survivor = createClient({ ...profile, address: `${hosts.s2}:8500` });
	const voters = async () =>
		(await survivor.operator.raftConfiguration()).Servers.filter(({ Voter }) => Voter).map(({ Node }) => Node);
	await eventually("three voters", async () => (await voters()).length === 3);
	const onThird = { ...env(), HOME: join(dir, "third"), CONSUL_HTTP_ADDR: `${hosts.s3}:8500` };
	await succeed(process.execPath, [program, "login", "-server", `-data-dir=${join(dir, "s3")}`], { env: onThird });
	await stop("s3");

	for (const name of ["s3", "s1"]) {
		const options = name === "s3" ? failedServerOptions : [];
		const words = ["cluster", "remove", ...options, `-http-addr=${hosts.s2}:8500`, `-token=${profile.token}`, name];
		const { exitCode, stderr } = await outcome(process.execPath, [program, ...words], { env: env() });
		expect([exitCode, stderr]).toEqual([0, expect.not.stringContaining("gossip key")]);
	}

	expect(await voters()).toEqual(["s2"]);
	await eventually("one node", async () => (await survivor.catalog.nodes()).value.length === 1);
	await survivor.kv.put("alone", "1");
	const tokens = (await survivor.acl.tokens()).value.map(({ Description }) => Description);
	expect(tokens).toContain("Management token of server s2");
	expect(tokens).not.toContain("Management token of server s3");
	survivor.close();
}
