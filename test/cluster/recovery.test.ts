import { randomUUID } from "node:crypto";
import { copyFile, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { createSigner } from "../../agent/security/identity/index.ts";
import { type Client, createClient } from "../../client/index.ts";
import { program, temporaryDir } from "../agent/support.ts";
import { newNetwork } from "../support/addresses.ts";
import { isLong, longIt } from "../support/long.ts";
import { type Background, background, eventually, outcome, succeed } from "../support/programs.ts";

const network = newNetwork();

const hosts = {
	s1: `${network}.1`,
	s2: `${network}.2`,
	s3: `${network}.3`,
	c1: `${network}.4`,
	s4: `${network}.5`,
	s5: `${network}.6`,
} as const;
type Name = keyof typeof hosts;

/** Two servers can elect a leader among themselves when they return. */
const others = isLong ? (["s2", "s3"] as const) : (["s2"] as const);
let dir: string;
const running = new Map<Name, Background>();
const clients: Client[] = [];

const env = (server: Name = "s1") => ({
	HOME: dir,
	CONSUL_HTTP_ADDR: `${hosts[server]}:8500`,
	XDG_CONFIG_HOME: "",
	XDG_DATA_HOME: "",
});
const disco = (...words: readonly string[]) => succeed(process.execPath, [program, ...words], { env: env() });
const line = (name: Name, ...words: readonly string[]) => [
	...[program, "cluster", ...words, `-node=${name}`, `-bind=${hosts[name]}`, `-client=${hosts[name]}`],
	...[`-data-dir=${join(dir, name)}`, "-log-level=warn"],
];
function start(name: Name, ...words: readonly string[]) {
	running.set(name, background(process.execPath, line(name, ...words), { env: env(name) }));
}
const stop = (...names: readonly Name[]) => Promise.all(names.map((name) => running.get(name)?.stop("SIGKILL")));

/** Returns a client for an agent, with the management token. */
async function managementClient(name: Name): Promise<Client> {
	const { token } = JSON.parse(await readFile(join(dir, ".config", "disco", "profile.json"), "utf8"));
	const client = createClient({ address: `${hosts[name]}:8500`, token });
	clients.push(client);
	return client;
}

const readValue = async (client: Client, key: string) =>
	Buffer.from((await client.kv.get(key)).value?.Value ?? "", "base64").toString();

async function add(name: Name, kind: "server" | "client") {
	const [, , , token = ""] = (await disco("cluster", "token", "create", kind)).trim().split(" ");
	start(name, "join", token);
	const client = await managementClient("s1");
	await eventually(`${name} in the pool`, async () =>
		(await client.agent.members()).some(({ Name: member, Status: status }) => member === name && status === 1),
	);
}

describe("a cluster that has lost its servers", () => {
	beforeAll(async () => {
		dir = await temporaryDir();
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
	afterAll(async () => {
		for (const client of clients) client.close();
		await Promise.all([...running.values()].map((each) => each.stop("SIGKILL")));
		if (dir !== undefined) await rm(dir, { recursive: true, force: true });
	});

	it("continues with the last server", async () => {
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
	}, 240_000);

	longIt(
		"is not changed by the lost servers when they return",
		async () => {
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
		},
		240_000,
	);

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
		const status = async (name: Name) =>
			(await outcome(process.execPath, [program, "status"], { env: env(name) })).stdout;
		const backups = join(dir, "s1", "backups");
		const file = await eventually("a backup", async () =>
			(await readdir(backups)).find((name) => name.endsWith(".snap")),
		);
		const identity = join(dir, "s1", "cluster", "identity.json");
		expect(await disco("snapshot", "verify", `-identity=${identity}`, join(backups, file))).toMatch(/^Keys +2$/m);
		expect(await status("s1")).toMatch(/^Backup: +\d+ (seconds|minutes) old, on s1$/m);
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
