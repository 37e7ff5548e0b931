import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { createClient } from "../../client/index.ts";
import { program, temporaryDir } from "../agent/support.ts";
import { newNetwork } from "../support/addresses.ts";
import { eventually, outcome, succeed } from "../support/programs.ts";
import { startCluster, type TestCluster } from "./cluster.ts";
import { PatientWriters } from "./patient-writers.ts";

// Follows docs/reference/security.md while programs write through a client agent. No agent restarts.

const home = temporaryDir();
let cluster: TestCluster;

const env = (host: string) => ({ HOME: home, XDG_CONFIG_HOME: "", CONSUL_HTTP_ADDR: `${host}:8500` });
const disco = (host: string, ...words: readonly string[]) =>
	succeed(process.execPath, [program, ...words], { env: env(host) });

describe("disco cluster secure", () => {
	beforeAll(async () => {
		// A server's identity is stored in its data directory.
		cluster = await startCluster(newNetwork(), { hasDisks: true });
	});
	afterAll(async () => {
		await cluster?.close();
		rmSync(home, { recursive: true, force: true });
	});

	it("makes an open cluster secure without a restart and without a failed write", async () => {
		const { servers, clientAgent } = cluster;
		const leader = await cluster.leader();
		const writers = new PatientWriters("app/", clientAgent.client, 2, 20);
		const secure = (...words: readonly string[]) => disco(leader.host, "cluster", "secure", ...words);
		const stranger = servers.find((each) => each !== leader) ?? leader;
		const refused = await outcome(process.execPath, [program, "cluster", "secure"], { env: env(stranger.host) });
		expect(refused.stderr).toContain(`run the command on ${leader.name}`);
		expect(await secure()).toContain("Stage 1 of 6, offered");
		const early = await outcome(process.execPath, [program, "cluster", "secure", "-next"], { env: env(leader.host) });
		expect(early.stderr).toContain(`${stranger.name}: it has not joined`);

		const profile = JSON.parse(readFileSync(join(home, ".config", "disco", "profile.json"), "utf8"));
		const manager = createClient(profile);
		const tokenOf = async (kind: "server" | "client", count: number) =>
			(await manager.membership.createJoinToken({ Kind: kind, Uses: count })).Token;
		const serverToken = await tokenOf("server", 2);
		for (const each of servers) if (each !== leader) await each.client.membership.join(serverToken);
		expect(await secure("-next")).toContain("Stage 2 of 6, joined");
		const { host } = clientAgent;
		const own = [`-client=${host}`, `-bind=${host}`, `-data-dir=${join(home, "none")}`];
		expect(await disco(host, "cluster", "join", await tokenOf("client", 1), ...own)).toContain("without a restart");
		expect(await secure("-next")).toContain("Stage 3 of 6, used");
		expect(await secure("-next")).toContain("Stage 4 of 6, required");
		expect(await secure("-next")).toContain("Stage 5 of 6, counted");
		await eventually("a counted write", async () => (await manager.acl.uses()).length > 0);
		await writers.stop();
		const [anonymous] = await manager.acl.uses();
		expect(anonymous?.Uses.find(({ Permission: name }) => name === "key:write")?.Names[0]).toMatch(/^app\//);
		expect(anonymous?.Address).toBeDefined();
		const counted = await outcome(process.execPath, [program, "cluster", "secure", "-next"], { env: env(leader.host) });
		expect(counted.stderr).toMatch(/^ {2}Anonymous Token from [\d.]+: key:write on "app\//m);
		// A denial no longer counts once the policies allow the request.
		const Rules = await disco(leader.host, "acl", "suggest", "-accessor-id=anonymous");
		await manager.acl.createPolicy({ Name: "suggested", Rules });
		await manager.acl.updateToken(anonymous?.AccessorID ?? "", { Policies: [{ Name: "suggested" }] });
		const soon = await outcome(process.execPath, [program, "cluster", "secure", "-next"], { env: env(leader.host) });
		expect(soon.stderr).toContain("access control has counted requests for only");
		expect(await secure("-next", "-force")).toContain("Stage 6 of 6, enforced");
		manager.close();
		await expect(clientAgent.client.kv.put("other", "1")).rejects.toMatchObject({ status: 403 });
	});
});
