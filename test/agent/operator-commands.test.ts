import { readdirSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import packageJson from "../../package.json" with { type: "json" };
import { newHost } from "../support/addresses.ts";
import { launchAgent, wordsOf } from "../support/agent-process.ts";
import { eventually, outcome } from "../support/programs.ts";
import { program, startAgent, type TestAgent, temporaryDir } from "./support.ts";

const host = newHost();

describe("commands of newer versions of Consul", () => {
	let agent: TestAgent;
	const dir = temporaryDir();
	beforeAll(async () => {
		agent = await startAgent(host);
		await agent.client.kv.put("a/b", "läuft", { flags: 7 });
		await agent.client.agent.registerService({ Name: "web", Port: 80 });
	});
	afterAll(() => agent.kill("SIGKILL"));

	const run = (args: readonly string[], env: Record<string, string> = {}) =>
		outcome(process.execPath, [program, ...args], {
			cwd: dir,
			env: { CONSUL_HTTP_ADDR: agent.httpAddress, ...env },
		});

	it("snapshot save -append-filename and snapshot decode", async () => {
		expect(await run(["snapshot", "save", "-append-filename=node,version,dc,status", "backup.snap"])).toMatchObject({
			exitCode: 0,
		});

		const [file = ""] = readdirSync(dir).filter((name) => name.endsWith(".snap"));
		expect(file).toBe("backup-1.14.4-dc1-n1-leader.snap");
		const { stdout } = await run(["snapshot", "decode", file]);
		const lines = stdout
			.trim()
			.split("\n")
			.map((line) => JSON.parse(line) as { readonly Type: string; readonly Data: object });

		expect(lines[0]).toMatchObject({ Type: "SnapshotHeader", Data: { Version: 1 } });
		const value = Buffer.from("läuft").toString("base64");
		expect(lines).toContainEqual({ Type: "kv", Data: expect.objectContaining({ Key: "a/b", Flags: 7, Value: value }) });
		expect(lines).toContainEqual({ Type: "service", Data: expect.objectContaining({ service: "web" }) });
	});

	it("refuses an unknown part of a file name", async () => {
		const { exitCode, stderr } = await run(["snapshot", "save", "-append-filename=time", "x.snap"]);
		expect(exitCode).toBe(1);
		expect(stderr).toMatch(/invalid value "time"; expected version, dc, node or status/);
	});

	it("snapshot restore can be undone", async () => {
		expect(await run(["snapshot", "save", "old.snap"])).toMatchObject({ exitCode: 0 });
		await agent.client.kv.put("new", "x");
		const { exitCode, stderr } = await run(["snapshot", "restore", "old.snap"]);
		expect([exitCode, (await agent.client.kv.get("new")).value]).toEqual([0, undefined]);
		const [, before = ""] = /To undo the restore: disco snapshot restore (\S+)/.exec(stderr) ?? [];
		expect(await run(["snapshot", "restore", before])).toMatchObject({ exitCode: 0 });
		expect((await agent.client.kv.raw("new")).value?.toString()).toBe("x");
	});

	it("a restore does not bring back a service that the agent no longer has", async () => {
		await agent.client.agent.registerService({ Name: "removed" });
		expect(await run(["snapshot", "save", "services.snap"])).toMatchObject({ exitCode: 0 });
		await agent.client.agent.deregisterService("removed");
		expect(await run(["snapshot", "restore", "services.snap"])).toMatchObject({ exitCode: 0 });
		expect((await agent.client.catalog.service("removed")).value).toEqual([]);
	});

	it("snapshot decode of a file that Consul wrote", async () => {
		const port = 8500;
		const consulHost = newHost();
		const args = ["-dev", "-node=c1", "-grpc-port=-1", "-grpc-tls-port=-1"];
		const consul = launchAgent(args, { words: wordsOf("consul"), host: consulHost, until: "test" });

		const env = { CONSUL_HTTP_ADDR: `${consulHost}:${port}` };
		await consul.ready("consul", async () => (await run(["kv", "put", "c/d", "text"], env)).exitCode === 0);
		await outcome("consul", ["snapshot", "save", join(dir, "consul.snap")], { env });
		const { exitCode, stdout } = await run(["snapshot", "decode", "consul.snap"]);
		expect(exitCode).toBe(0);
		expect(stdout).toMatch(/^\{"Type":"KVS","Data":\{.*"Key":"c\/d".*"Value":"dGV4dA=="/m);
		expect((await run(["snapshot", "inspect", "-kvdetails", "consul.snap"])).stdout).toMatch(/KVS +1 .*c\/d +1 /s);
	});

	it("operator raft list-peers with the distance to the leader", async () => {
		const { stdout } = await run(["operator", "raft", "list-peers"]);
		expect(stdout).toMatch(/RaftProtocol +Commit Index +Trails Leader By\n/);
		expect((await run(["operator", "raft", "list-peers"], { DISCO_COMPAT: "1" })).stdout).not.toContain("Trails");
	});

	it("operator usage instances", async () => {
		const { exitCode, stdout } = await run(["operator", "usage", "instances"]);
		expect(exitCode).toBe(0);
		expect(stdout).toMatch(/dc1 Billable Service Instances: 1\n/);
		const json = await run(["operator", "usage", "instances", "-all-datacenters", "-format=json"]);
		expect(JSON.parse(json.stdout)).toMatchObject({ dc1: { Nodes: 1, BillableServiceInstances: 1 } });
	});

	it("members with a filter, and with disco's own version", async () => {
		const { stdout } = await run(["members"]);
		expect(stdout.split("\n")[1]).toMatch(new RegExp(` ${packageJson.version.replaceAll(".", "\\.")}$`));
		expect(await run(["members", "-filter", 'Name == "n1"'])).toMatchObject({ exitCode: 0 });
		expect(await run(["members", "-filter", 'Name == "other"'])).toMatchObject({ exitCode: 2, stdout: "" });
		expect((await run(["members"], { DISCO_COMPAT: "1" })).stdout).not.toContain("Disco");
	});

	it("troubleshoot ports", async () => {
		const open = createServer().listen(0, host);
		await eventually("a port", () => open.listening);
		const { port } = open.address() as { readonly port: number };
		const { stdout } = await run(["troubleshoot", "ports", `-host=${host}`, `-ports=${port},1`]);
		expect(stdout).toMatch(new RegExp(`^${port} +open$`, "m"));
		expect(stdout).toMatch(/^1 +closed$/m);
		open.close();
		const usual = await run(["troubleshoot", "ports", "-format=json"]);
		expect(JSON.parse(usual.stdout)).toContainEqual({
			Port: 8300,
			Use: "servers: RPC and Raft",
			State: expect.any(String),
		});
	});
});
