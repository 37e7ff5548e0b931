import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { type AddressInfo, connect, createServer } from "node:net";
import { join } from "node:path";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { freePort } from "../agent/support.ts";
import { currentHaproxy } from "../support/balancer.ts";
import { type Background, background, whileRunning } from "../support/programs.ts";
import { readUntilClosed, useMachines } from "./machines.ts";
import { type Application, type Question, send, startApplication, writeCertificate } from "./support.ts";

// A real HAProxy is the provider's load balancer in front of m1. The containers run on m2, behind the link.

const { m1, m2, network, agent } = useMachines();
const [host, provider, visitor, stranger] = [2, 100, 50, 51].map((last) => `${network}.${last}`) as [
	string,
	string,
	string,
	string,
];
const certificates = join(m1.dir, "..", "certificates");
const { ca } = writeCertificate(certificates, ["shop.test"]);
m1.flags = ["-proxy-protocol", `-trusted-proxies=${provider}`, "-health-path=/up", `-certificates=${certificates}`];

const front = { host: provider, httpPort: 0, httpsPort: 0 };
let loadBalancer: Background | undefined;
let shop: Application | undefined;
const ask = (url: string, question: Question = {}) => send(front, url, { ca, from: visitor, ...question });
const until = (what: string, test: () => Promise<boolean>) => whileRunning([m1.balancer, m2.balancer], what, test);

beforeAll(async () => {
	front.httpPort = await freePort(provider);
	front.httpsPort = await freePort(provider);
	const listen = (port: number, target: number, version: string) =>
		`listen port_${port}\nbind ${provider}:${port}\nserver m1 ${m1.node.Address}:${target} source ${provider} ${version}`;
	const sections = [
		"defaults\nmode tcp\ntimeout connect 5s\ntimeout client 1m\ntimeout server 1m",
		listen(front.httpPort, m1.balancer.httpPort, "send-proxy"),
		listen(front.httpsPort, m1.balancer.httpsPort, "send-proxy-v2"),
		listen(7000, 7000, "send-proxy-v2"),
	];
	const file = join(certificates, "..", "provider.cfg");
	writeFileSync(file, `${sections.join("\n")}\n`);
	loadBalancer = background(currentHaproxy(), ["-db", "-f", file]);

	shop = await startApplication(host, "shop");
	await m2.run("shop", shop, { route: "http://shop.test,https://shop.test", route_allow: `${visitor},${provider}` });
	await until("the shop", async () => (await ask("https://shop.test/")).status === 200);
	await m1.balancer.oldWorkersEnded();
});
afterAll(() => Promise.all([loadBalancer?.stop(), shop?.close()]));

/** Sends bytes, and returns the response's status line. */
async function sendRaw(to: string, port: number, from: string, text: string): Promise<string> {
	const socket = connect({ host: to, port, localAddress: from });
	socket.write(`${text}GET / HTTP/1.1\r\nHost: shop.test\r\nConnection: close\r\n\r\n`);
	const chunks = await socket.toArray().catch(() => []);
	return chunks.join("").split("\r\n")[0] ?? "";
}

test.each(["http", "https"])("the allow list and the application see the visitor with %s", async (scheme) => {
	const headers = { "x-forwarded-for": visitor, "x-forwarded-proto": "forged" };
	expect((await ask(`${scheme}://shop.test/`, { headers })).echo?.headers).toMatchObject({
		"x-real-ip": visitor,
		"x-forwarded-for": visitor,
		"x-forwarded-proto": scheme,
	});
	expect((await ask(`${scheme}://shop.test/`, { from: stranger, headers })).status).toBe(403);
});

test("only the trusted proxy's own header counts, and other clients need none", async () => {
	const header = `PROXY TCP4 ${visitor} ${provider} 1000 80\r\n`;
	const direct = (from: string, text: string) => sendRaw(m1.node.Address, m1.balancer.httpPort, from, text);

	expect(await direct(provider, header)).toContain("200");
	expect(await direct(visitor, "")).toContain("200");
	expect(await direct(stranger, header)).toContain("400");
	expect(await sendRaw(provider, front.httpPort, stranger, header)).toContain("400");
	expect(await direct(provider, "")).toBe("");
});

/** Starts a server that speaks first, and then returns the first bytes that it gets in hexadecimal. */
async function startMirror() {
	const server = createServer((socket) => {
		socket.on("error", () => socket.destroy()).write("hello ");
		socket.once("data", (bytes) => socket.end(bytes.toString("hex")));
	});
	onTestFinished(() => void server.close());
	await once(server.listen(0, host), "listening");
	return { Address: host, Port: (server.address() as AddressInfo).port };
}

const hex = (text: string) => Buffer.from(text).toString("hex");
const addressHex = (address: string) => Buffer.from(address.split(".").map(Number)).toString("hex");
const headers = {
	v1: (from: string) => `${hex(`PROXY TCP4 ${from} ${provider} `)}(3\\d)+${hex(" 7000\r\n")}`,
	v2: (from: string) => `${hex("\r\n\r\n\0\r\nQUIT\n")}2111000c${addressHex(from)}${addressHex(provider)}....1b58`,
};

test.each([
	["v1", "m1"],
	["v2", "m2"],
] as const)("a TCP route sends %s to a container on %s", async (version, name) => {
	const machine = { m1, m2 }[name];
	await machine.run("db", await startMirror(), {
		route: "tcp://:7000",
		route_hold: "0s",
		route_proxy_protocol: version,
	});
	onTestFinished(() => machine.remove("db"));
	const read = (from: string) => readUntilClosed(provider, 7000, from);
	await until("the route", async () => new RegExp(headers[version](visitor)).test(await read(visitor)));

	for (const from of [stranger, visitor])
		expect(await read(from)).toMatch(new RegExp(`^hello ${headers[version](from)}$`));
});

test("the health path passes on every host, except during maintenance and a stop", async () => {
	const has = (status: number) => async () => (await ask("http://any.test/up")).status === status;
	await until("a passing check", has(200));

	await agent().client.agent.maintenance(true);
	await until("a failing check", has(503));
	await agent().client.agent.maintenance(false);
	await until("a passing check", has(200));

	const stopped = m1.balancer.stop();
	await whileRunning([m2.balancer], "a failing check", has(503));
	await stopped;
});
