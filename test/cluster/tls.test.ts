import { copyFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, describe, expect, it } from "vitest";
import type { Client } from "../../client/index.ts";
import { program, temporaryDir } from "../agent/support.ts";
import { newNetwork } from "../support/addresses.ts";
import { wordsOf } from "../support/agent-process.ts";
import { eventually, succeed } from "../support/programs.ts";
import { ClusterAgent } from "./cluster.ts";

// Tests agents that verify each other's certificates, which were created with disco's own commands.

const prefix = newNetwork();
const dir = temporaryDir();

const joinFirst = `-retry-join=${prefix}.1`;
const disco = (...args: readonly string[]) => succeed(process.execPath, [program, ...args], { cwd: dir });
const verifyAll = "verify_incoming = true verify_outgoing = true";

/** Returns the TLS settings for a key pair from `tls cert create`, such as `dc1-server-consul-0`. */
function tlsSettings(pair: string, verify = verifyAll): string {
	const path = (name: string) => `"${join(dir, name)}"`;
	const files = `ca_file = ${path("consul-agent-ca.pem")} cert_file = ${path(`${pair}.pem`)} key_file = ${path(`${pair}-key.pem`)}`;
	return `tls { internal_rpc { ${files} ${verify} verify_server_hostname = ${verify !== ""} } }`;
}

/** The settings of a client that gets its certificate from the servers. */
const askingHcl = () => {
	const ca = `ca_file = "${join(dir, "consul-agent-ca.pem")}"`;
	const verify = "verify_outgoing = true verify_server_hostname = true";
	return `auto_encrypt { tls = true } tls { internal_rpc { ${ca} ${verify} } }`;
};

const common = (name: string, hcl: string) => [
	`-data-dir=${join(dir, name)}`,
	"-retry-interval=500ms",
	"-hcl",
	`${hcl} performance { raft_multiplier = 2 }`,
];

function ours(name: string, number: number, hcl: string, role: readonly string[] = []): ClusterAgent {
	const args = ["-log-level=info", ...common(name, hcl), ...role];
	const agent = new ClusterAgent(name, `${prefix}.${number}`, args, { dir });
	agent.start();
	return agent;
}

function startConsul(name: string, number: number, hcl: string, role: readonly string[] = []): Client {
	const args = [...common(name, hcl), ...role];
	const agent = new ClusterAgent(name, `${prefix}.${number}`, args, { words: wordsOf("consul"), dir });
	agent.start();
	return agent.client;
}

/**
 * Asserts that a key written through one agent can be read through the other, and that a blocking query sees a new
 * service.
 */
async function expectServing(one: Client, other: Client, name: string): Promise<void> {
	await eventually(`${name} has a server`, async () => (await one.status.leader()) !== "");
	await eventually(`${name} is written`, () => one.kv.put(`of/${name}`, name));
	await eventually("the other has a server", async () => (await other.status.leader()) !== "");
	expect((await other.kv.raw(`of/${name}`, { consistency: "consistent" })).value?.toString()).toBe(name);
	const seen = waitForService(one, name);
	await other.catalog.register({ Node: `node-${name}`, Address: "10.1.1.1", Service: { Service: name, Port: 1 } });
	expect(await seen).toEqual([name]);
	expect((await one.catalog.services()).value).toHaveProperty(name);
}

/**
 * Uses blocking queries to wait for the services with this name, and returns them. Other catalog changes can also end a
 * wait.
 */
async function waitForService(client: Client, name: string): Promise<string[]> {
	for (let index = 0; ; ) {
		const response = await client.health.service(name, index === 0 ? {} : { index, waitMs: 60_000 });
		if (response.value.length > 0) return response.value.map(({ Service }) => Service.Service);
		index = response.index;
	}
}

beforeAll(async () => {
	await disco("tls", "ca", "create");
	for (let count = 0; count < 3; count++) await disco("tls", "cert", "create", "-server");
	await disco("tls", "cert", "create", "-client");
	// Copy the files for the agent, because they are replaced later.
	for (const end of [".pem", "-key.pem"]) copyFileSync(join(dir, `dc1-server-consul-0${end}`), join(dir, `s3${end}`));
});

describe("agents that verify everything", () => {
	const role = ["-server", "-bootstrap-expect=3", joinFirst];
	let servers: readonly ClusterAgent[] = [];
	let client: ClusterAgent;

	beforeAll(async () => {
		const hclOf = (pair: string) => `${tlsSettings(pair)} auto_encrypt { allow_tls = true }`;
		servers = [1, 2].map((number) => ours(`s${number}`, number, hclOf(`dc1-server-consul-${number}`), role));
		servers = [...servers, ours("s3", 3, hclOf("s3"), role)];
		client = ours("c1", 4, tlsSettings("dc1-client-consul-0"), [joinFirst]);
		const all = () => [...servers, client].map((each) => each.output()).join("\n");
		await eventually("a leader", async () => (await client.client.status.leader()) !== "").catch((error: unknown) => {
			throw new Error(all(), { cause: error });
		});
	});

	it("serve requests, save and restore", async () => {
		for (const server of servers) await expectServing(client.client, server.client, server.name);
		const archive = join(dir, "saved.snap");
		await disco("snapshot", "save", `-http-addr=${prefix}.4:8500`, archive);
		await client.client.kv.put("of/s1", "changed");
		await disco("snapshot", "restore", `-http-addr=${prefix}.4:8500`, archive);
		const { value } = await client.client.kv.raw("of/s1", { consistency: "consistent" });
		expect(value?.toString()).toBe("s1");
	});

	it("refuse connections without TLS, and servers with a client's certificate", async () => {
		// Only this agent gives up early. The others must be able to wait for an election.
		const plain = ours("plain", 5, "", [joinFirst, "-hcl", 'performance { rpc_hold_timeout = "1s" }']);
		const rogue = ours("rogue", 6, tlsSettings("dc1-client-consul-0"), ["-server", joinFirst]);

		const said = (agents: readonly ClusterAgent[], pattern: RegExp) =>
			eventually(`${pattern} in a log`, () => agents.some((each) => pattern.test(each.output()))).catch(
				(error: unknown) => {
					throw new Error([...agents, rogue].map((each) => each.output()).join("\n"), { cause: error });
				},
			);

		await said(servers, /\[WARN\] +agent\.tls: refused a connection to the server port: .*does not use TLS/);
		await said(
			servers,
			new RegExp(
				String.raw`\[WARN\] +agent\.tls: failed to connect to a server over TLS: server=${prefix}.6:8300 .*(?:different name|wrong role)`,
			),
		);

		await expect(plain.client.kv.raw("of/s1")).rejects.toThrow();
		const peers = await client.client.operator.raftConfiguration();
		expect(
			peers.Servers.filter(({ Voter }) => Voter)
				.map(({ Node }) => Node)
				.sort(),
		).toEqual(["s1", "s2", "s3"]);

		await expectServing(client.client, (servers[0] as ClusterAgent).client, "still");
		await rogue.end("SIGKILL");
	});

	it("continue with new certificates after a reload", async () => {
		const third = servers[2] as ClusterAgent;
		await client.client.kv.put("held", "0");
		const { index } = await client.client.kv.raw("held");
		const held = client.client.kv.raw("held", { index, waitMs: 60_000 });
		for (const end of [".pem", "-key.pem"]) writeFileSync(join(dir, `s3${end}`), "");
		await expect(third.client.agent.reload()).rejects.toThrow(/s3\.pem has no certificate/);

		for (const end of [".pem", "-key.pem"]) copyFileSync(join(dir, `dc1-server-consul-2${end}`), join(dir, `s3${end}`));
		await third.client.agent.reload();
		await eventually("written", () => client.client.kv.put("held", "1"));
		expect((await held).value?.toString()).toBe("1");

		await third.end("SIGKILL");
		third.start();
		await eventually(
			"the third is back",
			async () => (await third.client.kv.raw("held", { consistency: "stale" })).value !== undefined,
		);
	});

	it("serve a client of the real Consul", async () => {
		const theirs = startConsul("k1", 7, tlsSettings("dc1-client-consul-0"), [joinFirst]);
		await expectServing(theirs, (servers[1] as ClusterAgent).client, "k1");
	});

	it("give a client its certificate, with which it also serves HTTPS", async () => {
		const client = ours("c2", 11, `${askingHcl()} ports { https = 8501 }`, [joinFirst]);
		await expectServing(client.client, (servers[1] as ClusterAgent).client, "c2");
		const roots = await fetch(`http://${prefix}.11:8500/v1/connect/ca/roots`);
		const caFile = join(dir, "roots.pem");
		writeFileSync(
			caFile,
			((await roots.json()) as { readonly Roots: { readonly RootCert: string }[] }).Roots.map(
				({ RootCert }) => RootCert,
			).join(""),
		);
		const options = [`-http-addr=https://${prefix}.11:8501`, `-ca-file=${caFile}`, "-tls-server-name=localhost"];
		expect(await disco("catalog", "datacenters", ...options)).toBe("dc1\n");
	});

	it("give a client of the real Consul its certificate", async () => {
		const theirs = startConsul("k2", 10, askingHcl(), [joinFirst]);
		await expectServing(theirs, (servers[1] as ClusterAgent).client, "k2");
	});
});

it("a client of ours in a datacenter of the real Consul that verifies everything", async () => {
	const joinTheirs = `-retry-join=${prefix}.8`;
	const server = startConsul("k8", 8, tlsSettings("dc1-server-consul-0"), ["-server", "-bootstrap-expect=1"]);
	const client = ours("c9", 9, tlsSettings("dc1-client-consul-0"), [joinTheirs]);
	await expectServing(client.client, server, "c9");
});
