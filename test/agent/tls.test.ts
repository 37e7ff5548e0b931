import { mkdirSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { createClient } from "../../client/index.ts";
import { newNetwork } from "../support/addresses.ts";
import { launchAgent } from "../support/agent-process.ts";
import { eventually, outcome, succeed } from "../support/programs.ts";
import { freePort, program, startAgent, temporaryDir } from "./support.ts";

const network = newNetwork();

const disco = (dir: string, ...args: string[]) => succeed(process.execPath, [program, ...args], { cwd: dir });

/** Uses `disco tls` to create a CA, and certificates for the agent and the command line. */
async function certificates(dir: string): Promise<void> {
	await disco(dir, "tls", "ca", "create");
	await disco(dir, "tls", "cert", "create", "-server");
	await disco(dir, "tls", "cert", "create", "-cli");
}

it("serves HTTPS with the certificates of disco tls, verifies clients, and reads new files after SIGHUP", async () => {
	const host = `${network}.61`;
	const dir = temporaryDir();
	await certificates(dir);
	const file = (name: string) => join(dir, name);
	const port = await freePort(host);
	const files = file("config");
	mkdirSync(files);
	const configure = (number: number, verify: boolean) =>
		writeFileSync(
			join(files, "tls.hcl"),
			`ports { https = ${port} }
			tls {
				defaults { ca_file = "${file("consul-agent-ca.pem")}" }
				https {
					cert_file = "${file(`dc1-server-consul-${number}.pem`)}"
					key_file = "${file(`dc1-server-consul-${number}-key.pem`)}"
					verify_incoming = ${verify}
				}
			}`,
		);
	configure(0, true);
	const agent = await startAgent(host, { args: [`-config-dir=${files}`, "-log-level=info"] });
	try {
		const ask = (...args: string[]) =>
			outcome(process.execPath, [program, "kv", "get", `-http-addr=https://${host}:${port}`, ...args, "a"]);
		const named = [`-ca-file=${file("consul-agent-ca.pem")}`, "-tls-server-name=server.dc1.consul"];
		const own = [`-client-cert=${file("dc1-cli-consul-0.pem")}`, `-client-key=${file("dc1-cli-consul-0-key.pem")}`];
		await agent.client.kv.put("a", "b");
		expect(await ask(...named, ...own)).toMatchObject({ exitCode: 0, stdout: "b\n" });
		expect(await ask(...named)).toMatchObject({ exitCode: 1, stdout: "" });
		// This fails without the name, because the certificate is for 127.0.0.1 and not for this address.
		expect(await ask(named[0] ?? "", ...own)).toMatchObject({ exitCode: 1 });
		expect(
			await outcome(process.execPath, [program, "kv", "get", "a"], {
				env: {
					CONSUL_HTTP_ADDR: `${host}:${port}`,
					CONSUL_HTTP_SSL: "true",
					CONSUL_CACERT: file("consul-agent-ca.pem"),
					CONSUL_CLIENT_CERT: file("dc1-cli-consul-0.pem"),
					CONSUL_CLIENT_KEY: file("dc1-cli-consul-0-key.pem"),
					CONSUL_TLS_SERVER_NAME: "server.dc1.consul",
				},
			}),
		).toMatchObject({ exitCode: 0, stdout: "b\n" });

		// A blocking query over TLS continues when the certificate is replaced.
		const client = createClient({
			address: `https://${host}:${port}`,
			tls: {
				caFile: file("consul-agent-ca.pem"),
				certFile: file("dc1-cli-consul-0.pem"),
				keyFile: file("dc1-cli-consul-0-key.pem"),
				serverName: "localhost",
			},
		});
		const { index } = await client.kv.get("a");
		const waiting = client.kv.get("a", { index, waitMs: 60_000 });
		await disco(dir, "tls", "cert", "create", "-server");
		configure(1, false);
		agent.child.kill("SIGHUP");
		await eventually("the change", async () => (await ask(...named)).stdout === "b\n");
		await agent.client.kv.put("a", "c");
		expect((await waiting).index).toBeGreaterThan(index);
		client.close();

		// The agent logs that the key does not match, and continues to use the old one.
		writeFileSync(file("dc1-server-consul-1-key.pem"), "nothing");
		expect(await outcome(process.execPath, [program, "reload", `-http-addr=${agent.httpAddress}`])).toMatchObject({
			exitCode: 1,
			stderr: expect.stringMatching(/dc1-server-consul-1-key\.pem/),
		});
		expect((await ask(...named)).stdout).toBe("c\n");
	} finally {
		await agent.kill("SIGKILL");
	}
});

it("serves only HTTPS on port 8500, also to its own watches", async () => {
	const host = `${network}.62`;
	const dir = temporaryDir();
	await certificates(dir);

	const seen = join(dir, "seen");
	const args = [
		...["-dev", "-dns-port=-1", "-http-port=-1", "-https-port=8500"],
		...["-hcl", 'ca_file = "consul-agent-ca.pem" verify_incoming = true'],
		...["-hcl", 'cert_file = "dc1-server-consul-0.pem" key_file = "dc1-server-consul-0-key.pem"'],
		...["-hcl", `watches = [{ type = "nodes", args = ["sh", "-c", "cat > ${seen}.new; mv ${seen}.new ${seen}"] }]`],
	];
	const agent = launchAgent(args, { host, cwd: dir, dir, until: "test" });

	await agent.ready("the watch's handler", () => statSync(seen).size > 2);
});

it("listens on a Unix socket with the configured owner and mode", async () => {
	const host = `${network}.63`;
	const dir = temporaryDir();
	const socket = join(dir, "http.sock");
	const agent = await startAgent(host, {
		args: [
			"-hcl",
			`addresses { http = "unix://${socket} ${host}" } unix_sockets { mode = "0620" user = "${process.getuid?.()}" }`,
		],
	});

	try {
		expect(statSync(socket).mode & 0o7777).toBe(0o620);
		const ask = (...args: string[]) => outcome(process.execPath, [program, ...args]);
		expect(await ask("kv", "put", `-http-addr=unix://${socket}`, "a", "b")).toMatchObject({ exitCode: 0 });
		expect(await ask("kv", "get", `-http-addr=unix://${socket}`, "a")).toMatchObject({ exitCode: 0, stdout: "b\n" });
		const client = createClient({ address: `unix://${socket}` });
		expect((await client.agent.self()).Config).toMatchObject({ NodeName: "n1" });
		client.close();
	} finally {
		await agent.kill("SIGTERM");
	}

	expect(() => statSync(socket)).toThrow(/ENOENT/);
});
