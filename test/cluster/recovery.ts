import { readdir } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, expect } from "vitest";
import { type Client, createClient } from "../../client/index.ts";
import { newNetwork } from "../support/addresses.ts";
import { eventually, outcome } from "../support/programs.ts";
import { secureMachines } from "./secure-machines.ts";

type Name = "s1" | "s2" | "s3" | "c1" | "s4" | "s5";

export const readValue = async (client: Client, key: string) =>
	Buffer.from((await client.kv.get(key)).value?.Value ?? "", "base64").toString();

/** Starts `s1`, the other servers and the client agent `c1` for the current `describe` block. */
export function useClusterToRecover(others: readonly Name[]) {
	const network = newNetwork();
	const hosts = {
		s1: `${network}.1`,
		s2: `${network}.2`,
		s3: `${network}.3`,
		c1: `${network}.4`,
		s4: `${network}.5`,
		s5: `${network}.6`,
	} as const;
	const machines = secureMachines<Name>(hosts);
	const { dir, env, line, start, stop } = machines;
	const clients: Client[] = [];

	/** Returns a client for an agent, with the management token. */
	async function managementClient(name: Name): Promise<Client> {
		const { token } = await machines.readProfile();
		const client = createClient({ address: `${hosts[name]}:8500`, token });
		clients.push(client);
		return client;
	}

	async function add(name: Name, kind: "server" | "client") {
		start(name, "join", await machines.joinToken("s1", kind));
		const client = await managementClient("s1");
		await eventually(`${name} in the pool`, async () =>
			(await client.agent.members()).some(({ Name: member, Status: status }) => member === name && status === 1),
		);
	}

	beforeAll(async () => {
		start("s1", "init");
		const client = await eventually("the management token", () => managementClient("s1"));
		await eventually("the cluster", async () => client.kv.put("a", "1"));
		for (const name of others) await add(name, "server");
		await add("c1", "client");
		await eventually("votes for all servers", async () => {
			const { Servers: servers } = await client.operator.autopilotHealth();
			return servers.filter(({ Voter }) => Voter).length === 1 + others.length;
		});
	}, 240_000);
	afterAll(() => {
		for (const client of clients) client.close();
	});

	/** Kills all servers, and recovers the cluster with `s1` alone. The cluster then has the keys `a` and `b`. */
	async function recoverWithLastServer(): Promise<void> {
		const refused = await outcome(process.execPath, line("s1", "recover"), { env: env() });
		expect(refused.stderr).toContain("is in use by the agent");
		await stop("s1");
		const early = await outcome(process.execPath, line("s1", "recover"), { env: env() });
		expect(early.stderr).toMatch(
			new RegExp(`the server at ${network}.[23]:8300 can be reached, and may have newer data`),
		);
		await stop(...others);
		start("s1", "recover");
		const client = await managementClient("s1");
		await eventually("s1 alone", async () => client.kv.put("b", "2"));
		expect((await readdir(join(dir, "s1"))).filter((name) => name.startsWith("raft-before-recovery"))).toHaveLength(1);
		expect([await readValue(client, "a"), await readValue(client, "b")]).toEqual(["1", "2"]);
	}

	return { ...machines, hosts, managementClient, add, recoverWithLastServer };
}
