import { randomBytes } from "node:crypto";
import { readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { createClient } from "../../client/index.ts";
import { startAgent, temporaryDir } from "../agent/support.ts";
import { newNetwork } from "../support/addresses.ts";
import { launchAgent } from "../support/agent-process.ts";
import { eventually } from "../support/programs.ts";
import { startSerf } from "./pool.ts";

const network = newNetwork();

const key = () => randomBytes(32).toString("base64");
const status = { alive: 1, left: 3, failed: 4 } as const;

/** Starts a client agent. It has no server, but it is a member of the gossip pool. */
function startClient(host: string, dir: string, args: readonly string[]) {
	const client = createClient({ address: `${host}:8500` });
	const own = ["-dns-port=-1", `-data-dir=${dir}`, "-retry-interval=1s", "-log-level=debug"];
	return { ...launchAgent([...own, ...args], { host, dir, client }), client };
}

describe("a pool of disco agents", () => {
	it("forms with -retry-join and keys, receives events, changes keys, and reports failed and left members", async () => {
		const [first, second] = [key(), key()];
		const host = `${network}.1`;
		const server = await startAgent(host, {
			dir: temporaryDir(),
			args: [`-encrypt=${first}`, "-log-level=debug"],
		});
		const dir = temporaryDir();
		const args = ["-node=n2", `-retry-join=${host}`, `-encrypt=${first}`];
		let other = startClient(`${network}.2`, dir, args);
		try {
			const membersAt = async (client: typeof other.client) =>
				Object.fromEntries((await client.agent.members()).map(({ Name, Status }) => [Name, Status]));
			const both = { n1: status.alive, n2: status.alive };
			await eventually("both see both", async () => {
				for (const { client } of [server, other]) expect(await membersAt(client)).toEqual(both);
				return true;
			});
			const member = (await other.client.agent.members()).find(({ Name }) => Name === "n1");
			expect(member).toMatchObject({ Addr: host, Port: 8301, ProtocolCur: 2, DelegateCur: 4 });
			expect(member?.Tags).toMatchObject({ role: "consul", dc: "dc1", port: "8300", vsn: "2" });

			const request = (method: string, body?: string) =>
				fetch(`http://${server.httpAddress}/v1/operator/keyring`, { method, ...(body === undefined ? {} : { body }) });
			for (const [method, Key] of [
				["POST", second],
				["PUT", second],
				["DELETE", first],
			] as const)
				expect([method, (await request(method, JSON.stringify({ Key }))).status]).toEqual([method, 200]);
			expect(await (await request("GET")).json()).toMatchObject([
				// The other agent was started with -dev, so it is not in the WAN pool.
				{ WAN: true, Datacenter: "dc1", Keys: { [second]: 1 }, PrimaryKeys: { [second]: 1 }, NumNodes: 1 },
				{ WAN: false, Datacenter: "dc1", Keys: { [second]: 2 }, PrimaryKeys: { [second]: 2 }, NumNodes: 2 },
			]);
			const file = join(dir, "serf", "local.keyring");
			expect(JSON.parse(readFileSync(file, "utf8"))).toEqual([second]);
			expect(statSync(file).mode & 0o777).toBe(0o600);

			// The snapshot is written twice a second.
			await eventually("its snapshot has the server", () =>
				readFileSync(join(dir, "serf", "local.snapshot"), "utf8").includes("alive: n1 "),
			);
			other.client.close();
			other.child.kill("SIGKILL");
			await other.ended;
			await eventually(
				"it is seen as failed",
				async () => (await membersAt(server.client))["n2"] === status.failed,
				60_000,
			);
			// It uses the members in its snapshot and the stored key, because the command line contains neither.
			other = startClient(`${network}.2`, dir, ["-node=n2"]);
			await eventually(
				"it comes back by itself",
				async () => (await membersAt(server.client))["n2"] === status.alive,
				60_000,
			);
			await eventually("it is ready", () => other.output().includes("ready"));
			// The server sees the agent before the agent has the server's reply. Until then, the agent knows no member to
			// notify when it leaves.
			await eventually("its join is complete", () => other.output().includes("Re-joined"));
			other.child.kill("SIGINT");
			expect(await other.ended).toBe(0);
			await eventually("it is seen as left", async () => (await membersAt(server.client))["n2"] === status.left);
			for (const { output } of [server, other])
				for (const secret of [first, second]) expect(output()).not.toContain(secret);
		} finally {
			await server.kill("SIGKILL");
			other.child.kill("SIGKILL");
		}
	}, 180_000);

	it("refuses agents of another datacenter; with -compat, a failed -join ends the agent", async () => {
		const server = await startAgent(`${network}.11`);
		const foreign = startClient(`${network}.12`, temporaryDir(), [
			"-datacenter=dc2",
			"-node=far",
			`-retry-join=${network}.11`,
			"-retry-max=1",
		]);
		const alone = startClient(`${network}.13`, temporaryDir(), ["-compat", "-node=alone", `-join=${network}.99`]);

		try {
			expect(await foreign.ended).toBe(1);
			expect(foreign.output()).toContain("part of wrong datacenter 'dc1'");
			expect(await alone.ended).toBe(1);
			expect((await server.client.agent.members()).map(({ Name }) => Name)).toEqual(["n1"]);
		} finally {
			await server.kill("SIGKILL");
			for (const { child } of [foreign, alone]) child.kill("SIGKILL");
		}
	});
});

describe("a disco agent in a real serf pool", () => {
	it("joins it, and exchanges events with its members", async () => {
		const serf = await startSerf("s1", `${network}.21`);
		const agent = await startAgent(`${network}.29`, { dir: temporaryDir() });
		try {
			await agent.client.agent.join(`${network}.21:7946`);
			await eventually("serf sees it", async () => (await serf.statusOf("n1")) === "alive");
			expect((await agent.client.agent.members()).map(({ Name }) => Name)).toEqual(["n1", "s1"]);
			await agent.client.event.fire("deploy", { payload: "v1" });
			await eventually("serf hears the event", () => serf.monitor().includes('Name: "consul:event:deploy"'));
			await serf.command("event", "-coalesce=false", "foreign", "x");
			expect(await serf.command("reachability")).toContain("Successfully contacted all live nodes");
			expect((await agent.client.event.list()).value.map(({ Name }) => Name)).toEqual(["deploy"]);
		} finally {
			await agent.kill("SIGKILL");
			await serf.stop();
		}
	});
});
