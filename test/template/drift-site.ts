import { once } from "node:events";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { Agent, createServer, get, type IncomingMessage, type RequestListener } from "node:http";
import { createServer as createTlsServer } from "node:https";
import { type AddressInfo, createServer as createTcpServer } from "node:net";
import { onTestFinished } from "vitest";
import { background, succeed, whileRunning } from "../support/programs.ts";

/** Options of a backend as public templates have them, and the part of the balancing that is predictable. */
export const variants = [
	{ lines: ["balance roundrobin"], compares: "shares" },
	{ lines: ["balance uri", "hash-type consistent"], compares: "keys" },
	{ lines: ["balance roundrobin", "default-server check ssl verify none"], compares: "shares" },
	{ lines: ["balance random(2)"], compares: "instances" },
	{ lines: ["balance uri"], compares: "keys" },
	{ lines: ["balance leastconn", "cookie ID insert dynamic", "dynamic-cookie-key secret"], compares: "instances" },
	{ lines: ["balance hdr(x-key)", "hash-type consistent", "default-server maxconn 20"], compares: "keys" },
	{ lines: ["balance static-rr", "http-reuse always"], compares: "shares" },
	{ lines: ["balance first"], compares: "keys" },
] as const;

export interface Edition {
	readonly number: number;
	readonly service: string;
	readonly variant: (typeof variants)[number];
	readonly usesDefaults: boolean;
	readonly lastLine?: string;
}

export function templateText({ number, service, variant, usesDefaults, lastLine = "" }: Edition): string {
	return [
		...["global", "nbthread 1", "stats socket unix@haproxy.sock mode 600 level admin expose-fd listeners"],
		...["maxconn 200", "httpclient.ssl.verify none"],
		...["defaults", "mode http", "timeout connect 2s", "timeout client 30s", "timeout server 30s"],
		...(usesDefaults ? variant.lines : []),
		...["frontend http", 'bind "$HAPROXY_BIND"', `http-after-response set-header x-edition ${number}`],
		...["default_backend api", "backend api", ...(usesDefaults ? [] : variant.lines)],
		...[`{{ haproxyServers "api=${service}" }}`, lastLine, ""],
	].join("\n");
}

/** Starts instances that accept HTTP and HTTPS on one port each, until the end of the test. Returns the ports. */
export async function startInstances(host: string, count: number, pem: string): Promise<number[]> {
	const key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", pem];
	await succeed("openssl", ["req", "-x509", ...key, "-subj", "/CN=app", "-out", pem]);

	const respond: RequestListener = ({ socket }, response) => {
		const { localPort, remotePort } = socket;
		response.writeHead(200, { "x-port": localPort, "x-peer": remotePort, "x-tls": `${"encrypted" in socket}` }).end();
	};
	const plain = createServer(respond);
	const secure = createTlsServer({ key: readFileSync(pem), cert: readFileSync(pem) }, respond);

	const listen = async () => {
		const server = createTcpServer((socket) => {
			// HAProxy resets the connections of its checks.
			socket.on("error", () => socket.destroy());
			socket.once("data", (first) => {
				socket.pause().unshift(first);
				(first[0] === 0x16 ? secure : plain).emit("connection", socket);
				process.nextTick(() => socket.resume());
			});
		}).listen(0, host);
		onTestFinished(() => void server.close());
		await once(server, "listening");
		return (server.address() as AddressInfo).port;
	};
	return Promise.all(Array.from({ length: count }, listen));
}

/** Sends requests with different keys over one connection, and describes what they get. */
export async function observe(host: string, port: number, count = 90) {
	const agent = new Agent({ keepAlive: true, maxSockets: 1 });
	const responses: IncomingMessage["headers"][] = [];
	try {
		for (let key = 0; key < count; key++) {
			const request = get({ host, port, agent, path: `/${key * 7919}`, headers: { "x-key": key * 7919 } });
			const [response] = await once(request, "response");
			await response.toArray();
			responses.push(response.headers);
		}
	} finally {
		agent.destroy();
	}

	const keys = responses.map((headers) => Number(headers["x-port"] ?? 503));
	const ports = [...new Set(keys)].sort();
	const byInstance = ports.map((each) => responses.filter((_, at) => keys[at] === each));
	return {
		edition: Number(responses[0]?.["x-edition"]),
		keys,
		ports,
		shares: byInstance.map(({ length }) => length),
		treatment: byInstance.map((own) => ({
			tls: own[0]?.["x-tls"],
			cookie: own[0]?.["set-cookie"],
			reusesConnections: new Set(own.map((headers) => headers["x-peer"])).size <= 3,
		})),
	};
}

/** Starts a second HAProxy with this text in `dir`, and observes it. */
export async function observeFreshStart(program: string, text: string, dir: string, host: string) {
	mkdirSync(dir, { recursive: true });
	writeFileSync(`${dir}/haproxy.cfg`, text);
	const fresh = background(program, ["-db", "-f", "haproxy.cfg"], { cwd: dir, env: { HAPROXY_BIND: `${host}:8081` } });
	try {
		await whileRunning([fresh], "the second HAProxy", async () => (await observe(host, 8081, 1)).edition >= 0);
		return await observe(host, 8081);
	} finally {
		await fresh.stop("SIGKILL");
	}
}
