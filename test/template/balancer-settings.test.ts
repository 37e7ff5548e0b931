import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer, type IncomingHttpHeaders, type IncomingMessage, request, type Server } from "node:http";
import type { Socket } from "node:net";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { newHost, newNetwork } from "../support/addresses.ts";
import { type DevAgent, discoWords, startDevAgent } from "../support/dev-agents.ts";
import { type Background, background, eventually, succeed } from "../support/programs.ts";
import { useDir } from "./directory.ts";

// Tests the names, retries and timeouts of the examples. test/proxies/shipped.test.ts covers writes and headers.

const { path, file, content } = useDir();
const network = newNetwork();
const agentHost = `${network}.1`;
const upstreams = [`${network}.2`, `${network}.3`];

/** The example from RFC 6455. HAProxy checks both values. */
const handshake = { key: "dGhlIHNhbXBsZSBub25jZQ==", accept: "s3pPLMBiTxaQ9kYGzzhZRbK+xOo=" };
/** The requests that the servers have received, as `METHOD PATH BODY`. */
const received: string[] = [];
let agent: DevAgent;
let servers: Server[];

/** Starts a server that closes the connection at /abort, never responds at /hang, and echoes on WebSockets. */
async function startUpstream(host: string): Promise<Server> {
	const server = createServer((incoming, response) => {
		const chunks: Buffer[] = [];
		incoming.on("data", (chunk: Buffer) => chunks.push(chunk));
		incoming.on("end", () => {
			received.push(`${incoming.method} ${incoming.url} ${chunks.join("")}`);
			if (incoming.url === "/abort") incoming.socket.destroy();
			else if (incoming.url !== "/hang")
				response.setHeader("connection", "close").end(JSON.stringify(incoming.headers));
		});
	});

	server.on("upgrade", (_, socket) => {
		socket.write(
			`HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Accept: ${handshake.accept}\r\n\r\n`,
		);
		socket.on("error", () => socket.destroy()).pipe(socket);
	});

	await once(server.listen(9001, host), "listening");
	return server;
}

beforeAll(async () => {
	agent = await startDevAgent(discoWords, agentHost);
	servers = await Promise.all(upstreams.map(startUpstream));
	for (const Address of upstreams) {
		for (const Name of ["web", "shop"]) {
			await agent.client.agent.registerService({ ID: `${Name}-${Address}`, Name, Address, Port: 9001, Tags: ["blue"] });
		}
		await agent.client.kv.put(`services/web/${Address}`, `${Address}:9001`);
	}
	await eventually("the catalog", async () => (await agent.client.health.service("shop")).value.length === 2);
});
afterAll(async () => {
	for (const server of servers) server.close().closeAllConnections();
	await agent.stop();
});

/** Returns the text of an example as it would run on `host`. */
async function renderExample(example: string, host: string): Promise<string> {
	const source = `examples/${example}`;
	if (example.endsWith(".conf")) {
		const text = readFileSync(source, "utf8")
			.replace("127.0.0.1:8600", `${agentHost}:8600`)
			.replace("127.0.0.1:8080", `${host}:8080`);
		return `pid ${path("pid")}; error_log stderr; events { }\nhttp {\naccess_log off;\n${text}}`;
	}

	const places = [`-data-dir=${path("data")}`, `-destination=${path("out")}`, `-bind=${host}`, "-http-port=8080"];
	const words = [
		...(example === "-names-only" ? ["balancer", example, ...places] : ["-template", `${source}:${path("out")}`]),
		...["-once", "-no-commands", "-consul-addr", agent.address],
	];
	const env = { HOST: host, HAPROXY_BIND: `${host}:8080`, NGINX_LISTEN: `${host}:8080`, NGINX_PID: path("pid") };

	await succeed(process.execPath, ["dist/disco-template.js", ...words], {
		env: { ...env, HAPROXY_SOCKET_DIR: path("") },
	});
	return content("out") ?? "";
}

/**
 * Starts the load balancer of an example. nginx keeps using servers that have failed, so that it always has a second
 * one to retry on.
 */
async function startBalancer(example: string, text: string, host: string): Promise<Background> {
	const isNginx = example.startsWith("nginx");
	const dirs = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map((name) => `${name}_temp_path ${path(name)};`);
	file(
		"running",
		isNginx
			? text.replace("\nhttp {", `\nhttp { ${dirs.join(" ")}`).replace(/(server [\d.:]+);/g, "$1 max_fails=0;")
			: text,
	);

	const balancer = isNginx
		? background("nginx", ["-g", "daemon off;", "-c", path("running")])
		: background("haproxy", ["-db", "-f", path("running")]);
	onTestFinished(() => balancer.stop());

	await eventually("the load balancer", async () => {
		if (balancer.child.exitCode !== null) throw new Error(balancer.output());
		return (await ask(host, "GET", "/")).status === 200;
	});

	return balancer;
}

/** Shortens the response timeouts, so that the test can outlast them. */
function withShortTimeouts(text: string): string {
	return text
		.replace("\nhttp {", "\nhttp { proxy_read_timeout 1s;")
		.replace(/timeout (client|server) \d+[smh]/g, "timeout $1 1s");
}

async function ask(host: string, method: string, target: string, headers: IncomingHttpHeaders = {}) {
	const body = method === "GET" ? "" : "amount=5";
	const all = { host: "web.localhost", "content-length": String(body.length), ...headers };
	const outgoing = request({ host, port: 8080, method, path: target, headers: all, agent: false }).end(body);
	const [response] = (await once(outgoing, "response")) as [IncomingMessage];
	return { status: response.statusCode, text: (await response.toArray()).join("") };
}

async function openWebSocket(host: string): Promise<Socket> {
	const headers = {
		host: "web.localhost",
		connection: "Upgrade",
		upgrade: "websocket",
		"sec-websocket-version": "13",
		"sec-websocket-key": handshake.key,
	};
	const outgoing = request({ host, port: 8080, headers, agent: false }).end();
	outgoing.on("response", ({ statusCode }) => outgoing.emit("error", new Error(`status ${statusCode} instead of 101`)));
	const [, socket] = (await once(outgoing, "upgrade")) as [IncomingMessage, Socket];
	onTestFinished(() => void socket.destroy());
	return socket;
}

const haproxyNames = ["web.localhost", "WEB.localhost:8080", "web.localhost.", "web.haproxy.service.consul"];

test.each([
	{ example: "haproxy/haproxy.ctmpl", names: haproxyNames },
	{ example: "haproxy/plain.ctmpl", names: haproxyNames },
	{ example: "-names-only", names: haproxyNames },
	{ example: "blue-green/haproxy.ctmpl" },
	{ example: "etcd/haproxy.ctmpl" },
	{ example: "nginx/nginx.ctmpl", names: ["web.localhost", "WEB.localhost:8080", "web.service.consul"] },
	{ example: "nginx-zone/variable.conf" },
])("$example", async ({ example, names }) => {
	const host = newHost();
	const text = await renderExample(example, host);
	const balancer = await startBalancer(example, text, host);

	for (const name of names ?? []) expect((await ask(host, "GET", "/", { host: name })).status, name).toBe(200);
	for (const name of names === undefined ? [] : ["web.example.com", "web.localhost.example.com", "consul.localhost"]) {
		expect((await ask(host, "GET", "/", { host: name })).status, name).toBe(404);
	}

	received.length = 0;
	expect((await ask(host, "GET", "/abort")).status).toBe(502);
	expect(received.length).toBeGreaterThan(1);

	// Only this part uses short timeouts, because ordinary requests can hit them on a busy machine.
	await balancer.stop();
	await startBalancer(example, withShortTimeouts(text), host);
	const socket = await openWebSocket(host);
	received.length = 0;
	// This request runs into the timeout, which the idle WebSocket must survive.
	expect((await ask(host, "POST", "/hang")).status).toBe(504);
	await eventually("the request at a server", () => received.length > 0);
	expect(received).toEqual(["POST /hang amount=5"]);
	socket.write("still here");
	const [echo] = await Promise.race([once(socket, "data"), once(socket, "end")]);
	expect(String(echo)).toBe("still here");
});

test.each([
	{ rule: "deny all;", status: 403 },
	{ rule: 'auth_basic "Login"; auth_basic_user_file /dev/null;', status: 401 },
])("in nginx-zone, $rule covers every method and WebSockets", async ({ rule, status }) => {
	const host = newHost();
	const example = "nginx-zone/variable.conf";
	const text = (await renderExample(example, host)).replace(
		"\tlocation / {",
		`\tlocation = / { return 200; }\n\tlocation / { ${rule}`,
	);
	await startBalancer(example, text, host);

	received.length = 0;
	for (const method of ["GET", "POST", "PUT", "DELETE", "PROPFIND"])
		expect((await ask(host, method, "/private")).status, method).toBe(status);
	expect((await ask(host, "GET", "/private", { connection: "Upgrade", upgrade: "websocket" })).status).toBe(status);
	expect(received).toEqual([]);
});

test("both files of nginx-zone have the same locations", () => {
	const locations = (name: string) =>
		readFileSync(`examples/nginx-zone/${name}`, "utf8")
			.replace(/^.*?(?=\tlocation \/ )/s, "")
			.replaceAll("$shop:9001", "shop");

	expect(locations("zone.conf")).toBe(locations("variable.conf"));
});
