import { once } from "node:events";
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createSecureServer, type ServerHttp2Session } from "node:http2";
import type { AddressInfo } from "node:net";
import { join, resolve } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { testCa } from "../../lib/x509/testing/test-ca.ts";
import { newHost } from "../support/addresses.ts";
import { launchAgent } from "../support/agent-process.ts";
import { consulProgram } from "../support/dev-agents.ts";
import { type Background, background, outcome, succeed, whileRunning } from "../support/programs.ts";
import { program, temporaryDir } from "./support.ts";

const dir = temporaryDir();
const running: Background[] = [];
afterAll(async () => {
	await Promise.all(running.map((each) => each.stop("SIGKILL")));
	rmSync(dir, { recursive: true });
});

function start(file: string, args: readonly string[], env: Readonly<Record<string, string>> = {}): Background {
	const started = background(process.execPath, [resolve(`dist/${file}.js`), ...args], { env, cwd: dir });
	running.push(started);
	return started;
}

describe("an intermediate CA in SSL_CERT_FILE", () => {
	const company = testCa("company", testCa("root"));
	const env = { SSL_CERT_FILE: join(dir, "company.pem"), NODE_EXTRA_CA_CERTS: "" };
	/** The requests received so far. Each one proves that its client accepted the certificate. */
	const seen: string[] = [];
	const server = createSecureServer({ ...company.issue(["localhost"]), allowHTTP1: true }, (request, response) => {
		seen.push(request.url);
		response.end(request.url === "/keys" ? '{"keys":[]}' : "[]");
	});
	server.on("session", (session: ServerHttp2Session) => session.on("error", () => {}).unref());
	let address = "";
	const asks = (client: Background, part: string) =>
		whileRunning([client], `a request for ${part}`, () => seen.some((url) => url.includes(part)));

	beforeAll(async () => {
		writeFileSync(env.SSL_CERT_FILE, company.cert);
		await once(server.listen(0, "127.0.0.1"), "listening");
		address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
	});
	afterAll(() => void server.close());

	it("is trusted by checks, watches, logins, telemetry and the UI's proxy", async () => {
		const host = newHost();
		const url = `https://${address}`;
		const config = {
			acl: { enabled: true, tokens: { initial_management: "root", default: "root" } },
			checks: [
				{ name: "http", http: `${url}/check`, interval: "1s" },
				{ name: "tcp", tcp: address, tcp_use_tls: true, interval: "1s" },
				{ name: "h2", h2ping: address, interval: "1s" },
				{ name: "grpc", grpc: address, grpc_use_tls: true, tls_server_name: "localhost", interval: "1s" },
			],
			watches: [{ type: "nodes", handler_type: "http", http_handler_config: { path: `${url}/watch` } }],
			ui_config: { enabled: true, metrics_provider: "prometheus", metrics_proxy: { base_url: url } },
		};

		writeFileSync(join(dir, "clients.json"), JSON.stringify(config));
		const options = { host, cwd: dir, env: { ...env, DISCO_TELEMETRY: url }, until: "test" } as const;
		const agent = launchAgent(["-dev", "-config-file=clients.json"], options);
		const api = (path: string, init?: RequestInit) => fetch(`http://${host}:8500/v1/${path}`, init);

		await whileRunning([agent], "three passing checks", async () => {
			const checks = (await (await api("agent/checks")).json()) as Record<string, { readonly Status: string }>;
			return ["http", "tcp", "h2"].every((name) => checks[name]?.Status === "passing");
		});

		const body = JSON.stringify({ Name: "ci", Type: "jwt", Config: { JWKSURL: `${url}/keys` } });
		expect((await api("acl/auth-method", { method: "PUT", body })).status).toBe(200);
		expect((await api("internal/ui/metrics-proxy/api/v1/query")).status).toBe(200);

		await asks(agent, "/grpc.health.v1.Health/Check");
		await asks(agent, "/watch");
		await agent.stop();
		expect(seen).toContain("/v1/metrics");
	});

	it("is trusted by the connection to etcd", async () => {
		const host = newHost();
		const engine = [`-engine=etcd://${address}`, "-hcl", `engine_tls { server_name = "localhost" }`];
		const agent = launchAgent(["-server", "-data-dir=etcd", ...engine], { host, cwd: dir, env, until: "test" });

		await asks(agent, "/etcdserverpb.");
		await agent.stop("SIGKILL");
	});

	it.each([
		["disco-template", ["-template=in.ctmpl:out"], "/v1/kv/template"],
		["disco-env", ["-prefix=env", "sleep", "600"], "/v1/kv/env"],
	])("is trusted by %s", async (file, args, part) => {
		writeFileSync(join(dir, "in.ctmpl"), '{{ key "template" }}');
		const client = start(file, args, { ...env, CONSUL_HTTP_ADDR: `https://${address}` });
		await asks(client, part);
		await client.stop();
	});

	it("is trusted by the command line, and only with the variable", async () => {
		const args = [program, "catalog", "datacenters", `-http-addr=https://${address}`];
		await succeed(process.execPath, args, { env });
		expect((await outcome(process.execPath, args)).stderr).toContain("certificate");
	});
});

describe("disco tls cert create", () => {
	const openssl =
		"req -x509 -newkey rsa:2048 -nodes -subj /CN=company -keyout consul-agent-ca-key.pem -out consul-agent-ca.pem";
	it.each([
		["Consul", consulProgram(), ["tls", "ca", "create"]],
		["OpenSSL", "openssl", [...openssl.split(" "), "-addext", "keyUsage=critical,keyCertSign"]],
	])("signs with an authority of %s, and two agents accept the result", async (name, creator, args) => {
		const cwd = join(dir, name);
		mkdirSync(cwd);
		await succeed(creator, args, { cwd });
		await succeed(process.execPath, [program, "tls", "cert", "create", "-server"], { cwd });
		const [ca, cert, key] = ["consul-agent-ca", "dc1-server-consul-0", "dc1-server-consul-0-key"].map((file) =>
			join(cwd, `${file}.pem`),
		);
		await succeed("openssl", ["verify", "-x509_strict", "-CAfile", `${ca}`, `${cert}`]);
		expect(readFileSync(`${cert}`, "utf8").match(/BEGIN/g)).toHaveLength(1);

		const files = `ca_file = "${ca}" cert_file = "${cert}" key_file = "${key}"`;
		const hcl = `tls { internal_rpc { ${files} verify_incoming = true verify_server_hostname = true } }`;
		const [serverHost, clientHost] = [newHost(), newHost()];
		const agent = (host: string, ...more: string[]) =>
			launchAgent([`-node=${host}`, "-hcl", hcl, ...more], { host, cwd: dir, until: "test" });
		// At startup, the client agent must not wait for the catalog after registering each service.
		const services = Array.from({ length: 100 }, (_, at) => ({ name: `app-${at}` }));
		writeFileSync(join(cwd, "services.json"), JSON.stringify({ services }));
		const agents = [
			agent(serverHost, "-dev"),
			agent(
				clientHost,
				`-data-dir=${cwd}/data`,
				`-config-file=${cwd}/services.json`,
				`-retry-join=${serverHost}`,
				"-retry-interval=200ms",
			),
		];
		await whileRunning(agents, "the client's services in the catalog", async () => {
			const names = Object.keys(
				(await (await fetch(`http://${clientHost}:8500/v1/catalog/services`)).json()) as object,
			);
			return names.length === services.length + 1;
		});
	});
});
