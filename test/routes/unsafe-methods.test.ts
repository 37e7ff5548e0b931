import { once } from "node:events";
import { Agent, request } from "node:http";
import { connect } from "node:http2";
import { basename, join } from "node:path";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { newHost } from "../support/addresses.ts";
import { routeHaproxies } from "../support/balancer.ts";
import { type DevAgent, discoWords, startDevAgent } from "../support/dev-agents.ts";
import { startShop } from "./order-shop.ts";
import { newDir, register, startBalancer, type TestBalancer, writeCertificate } from "./support.ts";

/**
 * Sends a request on the client's one connection. Returns the status, or the error after which a browser would retry.
 */
type Send = (method: string, path: string, headers?: Record<string, string>) => Promise<unknown>;

const labels = {
	plain: {},
	busy: { route_reuse_connections: "true" },
	h2c: { route_protocol: "h2c" },
	slow: { route_reuse_connections: "true", route_timeout: "1s" },
};
type Name = keyof typeof labels;

describe.each(routeHaproxies().map((program) => ({ program, title: basename(program) })))("$title", ({ program }) => {
	const [host, dir] = [newHost(), newDir()];
	const hasSeparatePools = program.includes("haproxy-3");
	const shops = {} as Record<Name, Awaited<ReturnType<typeof startShop>>>;
	let agent: DevAgent;
	let balancer: TestBalancer;
	let ca: string;

	beforeAll(async () => {
		({ ca } = writeCertificate(join(dir.path, "certificates"), ["*.example.com"]));
		agent = await startDevAgent(discoWords, host);
		for (const name of Object.keys(labels) as Name[]) {
			shops[name] = await startShop(host, name === "h2c" ? "h2c" : "http");
			const route = `https://${name}.example.com,http://${name}.example.com`;
			await register(agent.client, name, shops[name], { route, ...labels[name] });
		}

		const args = [`-program=${program}`, `-certificates=${dir.path}/certificates`];
		balancer = await startBalancer({ host, agent: agent.address, dataDir: join(dir.path, "data"), args, ca });
		for (const name of Object.keys(labels)) await balancer.until(`https://${name}.example.com/`, 200);
		await balancer.oldWorkersEnded();
	});
	afterAll(async () => {
		await balancer?.stop();
		await agent?.stop();
		for (const shop of Object.values(shops)) shop.close();
		dir.remove();
	});

	function http1(name: Name): Send {
		const agent = new Agent({ keepAlive: true, maxSockets: 1 });
		onTestFinished(() => agent.destroy());

		return (method, path, headers) =>
			new Promise((resolve) => {
				const all = { host: `${name}.example.com`, ...headers };
				request({ host, port: balancer.httpPort, agent, method, path, headers: all }, (response) =>
					response.resume().on("end", () => resolve(response.statusCode)),
				)
					.on("error", (error) => resolve(error.message))
					.end();
			});
	}

	function http2(name: Name): Send {
		const authority = `${name}.example.com`;
		const session = connect(`https://${host}:${balancer.httpsPort}`, { ca, servername: authority });
		onTestFinished(() => session.destroy());

		return (method, path) =>
			new Promise((resolve) => {
				const stream = session.request({ ":authority": authority, ":method": method, ":path": path });
				let status: unknown;
				stream.on("response", (headers) => {
					status = headers[":status"];
				});
				stream.on("error", (error) => resolve(error.message));
				stream.on("close", () => resolve(status ?? `reset ${stream.rstCode}`));
				stream.resume().end();
			});
	}

	/** Sends the requests, and returns whether each one arrived on a reused connection. */
	async function detectReuse(name: Name, send: Send, methods: readonly string[]): Promise<readonly boolean[]> {
		for (const method of methods) expect(await send(method, "/")).toBe(200);
		return shops[name].arrivals.slice(-methods.length).map(({ isReused }) => isReused);
	}

	const cases = (["plain", "busy", "h2c"] as const).flatMap((name) => [http1, http2].map((open) => ({ name, open })));

	test.each(cases)("an application that dies causes 502: $name over $open.name", async ({ name, open }) => {
		for (const method of ["POST", "PUT", "PATCH", "DELETE"]) {
			const send = open(name);
			await detectReuse(name, send, ["GET", "GET", method, method]);
			const before = shops[name].arrivals.length;

			expect(await send(method, "/die"), method).toBe(502);
			expect(shops[name].arrivals.slice(before)).toMatchObject([{ method, path: "/die" }]);
		}
	});

	test("the visitor gets the error page", async () => {
		const reply = await balancer.ask("http://busy.example.com/die", { method: "POST", body: "x" });

		expect(reply).toMatchObject({ status: 502, text: expect.stringContaining("This site could not respond") });
		expect(reply.headers["content-type"]).toBe("text/html; charset=utf-8");
	});

	test("a timeout is still 504", async () => {
		expect(await http1("slow")("POST", "/hang")).toBe(504);
	});

	test("unsafe methods get a new connection, and from 3.0 on only they", async () => {
		const methods = ["GET", "GET", "POST", "POST", "DELETE", "GET", "OPTIONS", "HEAD"];
		const reused = await detectReuse("plain", http1("plain"), methods);

		expect(reused.slice(2, 5)).toEqual([false, false, false]);
		expect(reused.slice(5)).toEqual(Array(3).fill(hasSeparatePools));
	});

	test.each(["busy", "h2c"] as const)("the route %s keeps its connections", async (name) => {
		const reused = await detectReuse(name, http1(name), ["POST", "POST", "POST", "POST"]);

		expect(reused.slice(2)).toEqual([true, true]);
	});

	test("NTLM keeps the connection that it has authenticated", async () => {
		const send = http1("plain");
		expect(await send("POST", "/challenge", { authorization: "NTLM one" })).toBe(401);
		expect(await send("POST", "/", { authorization: "NTLM three" })).toBe(200);
		expect(await send("POST", "/")).toBe(200);

		expect(shops.plain.arrivals.slice(-2)).toMatchObject([{ isReused: true }, { isReused: true }]);
	});

	test("a POST can still ask for an upgrade", async () => {
		const headers = { host: "plain.example.com", connection: "upgrade", upgrade: "tcp" };
		const upgraded = once(shops.plain.server, "upgrade");
		const client = request({ host, port: balancer.httpPort, method: "POST", headers, agent: false }).end();
		const [, socket] = await upgraded;
		socket.end("HTTP/1.1 101 OK\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n");

		const [response, tunnel] = await once(client, "upgrade");
		tunnel.destroy();
		expect(response.statusCode).toBe(101);
	});

	test("a stream that the application cancels is not reported as refused", async () => {
		const send = http2("h2c");
		await detectReuse("h2c", send, ["POST", "POST"]);

		expect(await send("POST", "/cancel")).toBe(502);
	});
});
