import { hash } from "node:crypto";
import { once } from "node:events";
import { chmodSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer, request as httpRequest, type IncomingHttpHeaders, type Server } from "node:http";
import { request as httpsRequest } from "node:https";
import type { AddressInfo } from "node:net";
import { cpus, tmpdir } from "node:os";
import { join, resolve } from "node:path";
import type { Client } from "../../client/index.ts";
import type { ContainerFeed } from "../../edge/container-feed.ts";
import { createCa, createKeyPair, signCertificate } from "../../lib/x509/index.ts";
import type { RouteReport } from "../../protocol/api/index.ts";
import { edgeContainersVariable } from "../../protocol/edge-start.ts";
import type { Status } from "../../template/report/status.ts";
import { freePort } from "../agent/support.ts";
import { childrenOf, listeningAmong } from "../support/balancer.ts";
import type { Site } from "../support/crowd/index.ts";
import { type Background, background, whileRunning } from "../support/programs.ts";

export const templateProgram = resolve("dist/disco-template.js");

/** This exceeds the balancer's limit, so that only the balancer rejects large headers. */
export const maxHeaderSize = 128 * 1024;

/** Returns a new directory, and a function that removes it. */
export function newDir(): { readonly path: string; remove(): void } {
	const path = mkdtempSync(join(tmpdir(), "disco-routes-"));
	chmodSync(path, 0o755);
	return { path, remove: () => rmSync(path, { recursive: true, force: true }) };
}

/**
 * Writes a certificate for these names to a directory for `-certificates`. Returns the CA certificate and the key pair.
 */
export function writeCertificate(dir: string, dnsNames: readonly string[]) {
	const validity = { days: 30, nowMs: Date.now() };
	const ca = createCa({ commonName: "Test authority" }, validity);
	const { publicKey, privateKey: key } = createKeyPair();
	const cert = signCertificate(ca, { publicKey, subject: { commonName: "test", dnsNames }, ...validity });
	mkdirSync(dir, { recursive: true });
	writeFileSync(join(dir, "site.pem"), `${cert}${key}`);
	return { ca: ca.certificate, cert, key };
}

/** What an application has received. */
export interface Echo {
	readonly instance: string;
	readonly url: string;
	readonly headers: IncomingHttpHeaders;
}

export interface Application {
	readonly server: Server;
	readonly Address: string;
	readonly Port: number;
	/** The bodies of the POST requests that it has received. */
	readonly posts: readonly string[];
	close(): Promise<void>;
}

/** Starts a server that responds with an `Echo`, and echoes what it receives after an upgrade. */
export async function startApplication(host: string, instance: string): Promise<Application> {
	const posts: string[] = [];
	const server = createServer({ keepAliveTimeout: 120_000, maxHeaderSize }, (request, response) => {
		let body = "";
		request.setEncoding("utf8").on("data", (text: string) => {
			body += text;
		});
		request.on("end", () => {
			if (request.method === "POST") posts.push(body);
			response.writeHead(request.url === "/fail" ? 500 : 200, { "content-type": "application/json" });
			response.end(JSON.stringify({ instance, url: request.url, headers: request.headers }));
		});
	});

	server.on("upgrade", ({ headers }, socket) => {
		const accept = hash("sha1", `${headers["sec-websocket-key"]}258EAFA5-E914-47DA-95CA-C5AB0DC85B11`, "base64");
		socket.write(
			`HTTP/1.1 101 OK\r\nConnection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Accept: ${accept}\r\n\r\n`,
		);
		socket.on("error", () => socket.destroy()).pipe(socket);
	});

	await once(server.listen(0, host), "listening");
	return {
		server,
		Address: host,
		Port: (server.address() as AddressInfo).port,
		posts,
		async close() {
			server.close();
			server.closeAllConnections();
		},
	};
}

/** Registers an instance with an agent. Its ID is the service's name unless the name has the form `SERVICE/ID`. */
export function register(
	client: Client,
	name: string,
	{ Address, Port }: { readonly Address: string; readonly Port: number },
	Meta: Readonly<Record<string, string>>,
	Tags: readonly string[] = [],
): Promise<void> {
	const [Name = "", ID = Name] = name.split("/");
	return client.agent.registerService({ Name, ID, Address, Port, Meta, Tags });
}

export interface Reply {
	readonly status: number;
	readonly headers: IncomingHttpHeaders;
	readonly text: string;
	/** Undefined unless an application has responded. */
	readonly echo: Echo | undefined;
}

export interface Question {
	readonly method?: string;
	readonly headers?: Readonly<Record<string, string>>;
	readonly body?: string;
	/** The client's address. */
	readonly from?: string;
	/** The CA that must have signed the certificate. */
	readonly ca?: string;
}

export interface TestBalancer extends Background {
	readonly host: string;
	readonly httpPort: number;
	readonly httpsPort: number;
	/** Sends one request on a new connection. The path is sent as it is. */
	ask(url: string, question?: Question): Promise<Reply>;
	/** Returns the way to a URL for the crowd. */
	site(url: string): Site;
	/**
	 * Waits until a response comes from this application or has this status, and no worker from before a reload still
	 * accepts connections.
	 */
	until(url: string, wanted: string | number, question?: Question): Promise<Reply>;
	status(): Promise<Status>;
	/** Waits until the report for an address and a service passes the test. */
	report(address: string, service: string, test?: (report: RouteReport) => boolean): Promise<RouteReport>;
	reloads(): Promise<number>;
	/**
	 * Waits until HAProxy has only one worker. After a reload the old one accepts connections for a moment, with its old
	 * rules.
	 */
	oldWorkersEnded(): Promise<void>;
}

export interface BalancerOptions {
	readonly host: string;
	/** Address of the agent. */
	readonly agent: string;
	readonly dataDir: string;
	readonly args?: readonly string[];
	/** A command that runs the balancer in its own process, such as `setpriv`. */
	readonly launcher?: readonly string[];
	readonly env?: Readonly<Record<string, string>>;
	/** The containers on its machine, as disco-edge would send them. */
	readonly containers?: ContainerFeed;
	readonly httpPort?: number;
	readonly httpsPort?: number;
	/** The default for `Question.ca`. */
	readonly ca?: string;
	/**
	 * The status for an unknown host that shows that the balancer has started, or null if it is not expected to start.
	 */
	readonly startsWith?: number | null;
}

/** Starts `disco-template balancer`, and waits until it responds. */
export async function startBalancer(options: BalancerOptions): Promise<TestBalancer> {
	const { host, agent, dataDir, args = [], env = {}, startsWith = 404, containers } = options;
	const httpPort = options.httpPort ?? (await freePort(host));
	const httpsPort = options.httpsPort ?? (await freePort(host));
	const http = `${host}:${await freePort(host)}`;
	const words = [`-data-dir=${dataDir}`, `-bind=${host}`, `-http-port=${httpPort}`, `-https-port=${httpsPort}`];
	const [program = "", ...start] = [...(options.launcher ?? []), process.execPath, templateProgram];
	const running = background(
		program,
		[...start, "balancer", ...words, `-consul-addr=${agent}`, `-http=${http}`, ...args],
		containers === undefined ? { env } : { env: { ...env, [edgeContainersVariable]: "true" }, ipc: true },
	);
	containers?.connect(running.child, (message) => running.child.connected && running.child.send(message));
	const ask = (url: string, question: Question = {}) =>
		send({ host, httpPort, httpsPort }, url, { ca: options.ca ?? "", ...question });
	const status = async () => (await (await fetch(`http://${http}/v1/templates`)).json()) as Status;

	const workers = () => childrenOf(running.child.pid).flatMap(childrenOf);
	const isNginx = args.includes("-kind=nginx") || env["DISCO_BALANCER_KIND"] === "nginx";
	const workerCount = isNginx ? cpus().length : 1;
	const onlyNewWorkersListen = () =>
		workers().length <= workerCount || listeningAmong(workers(), httpsPort).length <= workerCount;

	const balancer: TestBalancer = {
		...running,
		host,
		httpPort,
		httpsPort,
		ask,
		site: (url) => ({
			url,
			address: `${host}:${url.startsWith("https:") ? httpsPort : httpPort}`,
			ca: options.ca ?? "",
		}),
		status,
		async until(url, wanted, question) {
			const found = await whileRunning([running], `${wanted} at ${url}`, async () => {
				const reply = await ask(url, question);
				if (reply.status === wanted || reply.echo?.instance === wanted) return reply;
				throw new Error(`${reply.status} ${reply.text}`);
			});
			await whileRunning([running], "the end of the reload", onlyNewWorkersListen);
			return found;
		},
		report: (address, service, test = () => true) =>
			whileRunning([running], `the report of ${address}`, async () => {
				const found = (await status()).Balancer?.Routes.find(
					(route) => route.Address === address && route.Service === service,
				);
				if (found === undefined || test(found)) return found;
				throw new Error(JSON.stringify(found));
			}),
		reloads: async () => (await status()).Balancer?.Reloads ?? Number.NaN,
		async oldWorkersEnded() {
			await whileRunning([running], "the end of the old workers", () => workers().length === 1);
		},
	};
	if (startsWith === null) return balancer;
	await balancer.until("http://unknown.invalid/", startsWith).catch(async (error: unknown) => {
		await running.stop();
		throw error;
	});
	return balancer;
}

export async function send(
	at: Pick<TestBalancer, "host" | "httpPort" | "httpsPort">,
	url: string,
	question: Question,
): Promise<Reply> {
	const [, scheme, name = "", path = "/"] = /^(https?):\/\/([^/]*)(\/.*)?$/s.exec(url) ?? [];
	const { method = "GET", headers, body, from, ca } = question;
	const common = {
		host: at.host,
		path,
		method,
		headers: { host: name, ...headers },
		agent: false,
		localAddress: from,
		maxHeaderSize,
	};
	const request =
		scheme === "http"
			? httpRequest({ ...common, port: at.httpPort })
			: httpsRequest({ ...common, port: at.httpsPort, servername: name, ca });
	const [response] = await once(request.end(body), "response");
	const text = Buffer.concat(await response.toArray()).toString();
	const isEcho =
		response.headers["content-type"] === "application/json" && response.headers["content-encoding"] === undefined;

	return { status: response.statusCode, headers: response.headers, text, echo: isEcho ? JSON.parse(text) : undefined };
}

/**
 * Repeats a request on several connections until `stop`, which returns the replies. A failed request counts as status
 * 0. It is for tests that examine the replies; those that count failed requests use test/support/crowd.
 */
export function repeat(ask: (count: number) => Promise<Reply>, connections = 3) {
	const replies: Reply[] = [];
	let count = 0;
	let isStopped = false;

	const loops = Array.from({ length: connections }, async () => {
		while (!isStopped) {
			replies.push(
				await ask(count++).catch((error: Error) => ({ status: 0, headers: {}, text: error.message, echo: undefined })),
			);
			await new Promise((resolve) => setTimeout(resolve, 5));
		}
	});

	return {
		replies,
		async stop() {
			isStopped = true;
			await Promise.all(loops);
			return replies;
		},
	};
}
