import { createPrivateKey, createPublicKey, randomBytes, randomUUID } from "node:crypto";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { createServer, Agent as HttpAgent, type RequestListener, request } from "node:http";
import { createServer as createH2Server } from "node:http2";
import { Agent, createServer as createTlsServer, get } from "node:https";
import { type AddressInfo, createServer as createTcpServer, type Server } from "node:net";
import { join } from "node:path";
import { afterAll, expect, onTestFinished, test } from "vitest";
import { Secret } from "../../balancer/certificates/secret.ts";
import { createIdentity } from "../../balancer/link/identity.ts";
import { nodeHaproxyClient } from "../../lib/haproxy/index.ts";
import { nodeRandom } from "../../lib/node/index.ts";
import { createCertificate } from "../../lib/x509/index.ts";
import { routeKeys } from "../../protocol/routes/index.ts";
import { countersCommand, parseCounters } from "../../template/haproxy/index.ts";
import { freezeTree } from "../support/balancer.ts";
import { faults, startReplica } from "./faulty-replica.ts";
import { type LinkedMachine, readUntilClosed, useMachines } from "./machines.ts";
import { startShop } from "./order-shop.ts";
import { startApplication, writeCertificate } from "./support.ts";

const { m1, m2, network, agent, causes } = useMachines();
const host = `${network}.2`;
const servers: Server[] = [];
afterAll(() => {
	for (const server of servers) server.close();
});

async function listening(server: Server, port = 0) {
	servers.push(server);
	await once(server.listen(port, host), "listening");
	return { Address: host, Port: (server.address() as AddressInfo).port };
}

async function application(name: string) {
	const started = await startApplication(host, name);
	servers.push(started.server);
	return started;
}

/** Returns the number of requests or connections that a machine has failed to deliver. */
async function countUndelivered({ dir }: LinkedMachine, backend: string): Promise<number> {
	const all = parseCounters(
		await nodeHaproxyClient.ask({ path: join(dir, "run/haproxy.sock") }, countersCommand, 10_000),
	);
	const find = (server?: string) => all.find((each) => each.backend === backend && each.server === server);
	return (backend === "link_http" ? find("hold")?.requests : find()?.failedConnections) ?? 0;
}

/** Returns the status that m2's mTLS link responds with, or 0. */
function askLink(
	pair: { certificate?: string; privateKey?: string },
	servername = "ping.x.link",
	agent: Agent | false = false,
): Promise<unknown> {
	const options = { cert: pair.certificate, key: pair.privateKey, servername, rejectUnauthorized: false, agent };
	return new Promise((resolve) => {
		get({ host: m2.node.Address, port: 8303, ...options }, (response) => resolve(response.resume().statusCode)).on(
			"error",
			() => resolve(0),
		);
	});
}
const identityOf = ({ dir }: LinkedMachine) => JSON.parse(readFileSync(join(dir, "link.json"), "utf8")).identity;

test("an application gets the same request through both machines, also an upgraded one", async () => {
	await m2.run("shop", await application("shop"), { route: "http://shop.test" });
	const question = { from: `${network}.99`, headers: { "x-forwarded-for": "10.9.9.9", cookie: "a".repeat(60_000) } };
	const [far, near] = await Promise.all(
		[m1, m2].map(({ balancer }) => balancer.until("http://shop.test/a?b", "shop", question)),
	);
	expect(near?.echo).toEqual(far?.echo);
	expect(far?.echo?.headers["x-forwarded-for"]).toBe(question.from);
	expect((await m1.balancer.report("http://shop.test", "shop")).Instances).toMatchObject([{ Way: "linked" }]);

	const headers = {
		host: "shop.test",
		connection: "upgrade",
		upgrade: "websocket",
		"sec-websocket-key": "dGhlIHNhbXBsZSBub25jZQ==",
	};
	const [, socket] = await once(
		request({ host: m1.balancer.host, port: m1.balancer.httpPort, headers }).end(),
		"upgrade",
	);
	socket.write("hello");
	expect(String(await once(socket, "data"))).toBe("hello");
	socket.destroy();
});

test.each([m1, m2])("no request is repeated after it has reached an application on $node.Node", async (machine) => {
	const seen: unknown[] = [];
	const response: RequestListener = ({ url = "", method, socket }, response) => {
		if (method === "POST") seen.push(url);
		if (url === "/close") socket.destroy();
		else response.writeHead(Number(url.slice(1)) || 200, { "x-own": "yes" }).end("its own");
	};

	const name = `once-${machine.node.Node}`;
	await machine.run(name, await listening(createServer(response)), { route: `http://${name}.test` });
	await m1.balancer.until(`http://${name}.test/200`, 200);
	await m1.balancer.oldWorkersEnded();

	const post = (path: unknown) => m1.balancer.ask(`http://${name}.test/${path}`, { method: "POST", body: "x" });
	for (const status of [425, 502, 503])
		expect(await post(status)).toMatchObject({ status, text: "its own", headers: { "x-own": "yes" } });
	expect((await post("close")).status).toBe(502);
	expect(seen).toEqual(["/425", "/502", "/503", "/close"]);
	await expect.poll(() => causes(`${name}.test/close`)).toEqual([expect.stringContaining("closed the connection")]);
	await expect.poll(() => causes(`${name}.test/502`)).toEqual([expect.stringContaining("the application itself")]);
});

test.each([m1, m2])(
	"a POST gets a new connection to an instance on $node.Node, but not on the link",
	async (machine) => {
		const [name, shop] = [`orders-${machine.node.Node}`, await startShop(host)];
		onTestFinished(() => shop.close());
		await machine.run(name, shop, { route: `http://${name}.test` });
		await m1.balancer.until(`http://${name}.test/`, 200);
		await m1.balancer.oldWorkersEnded();

		const agent = new HttpAgent({ keepAlive: true, maxSockets: 1 });
		onTestFinished(() => agent.destroy());
		const send = async (method: string, path = "/") => {
			const where = { host: m1.balancer.host, port: m1.balancer.httpPort, headers: { host: `${name}.test` } };
			const [response] = await once(request({ ...where, agent, method, path }).end(), "response");
			await response.toArray();
			return response.statusCode;
		};
		const linkConnections = async () => {
			const lines = await nodeHaproxyClient.ask(
				{ path: join(m2.dir, "run/haproxy.sock") },
				"show stat link 1 -1 typed",
				10_000,
			);
			return Number(/[.]conn_tot[.].*:(\d+)$/m.exec(lines)?.[1]);
		};

		const before = await linkConnections();
		for (const method of ["GET", "GET", ...Array(30).fill("POST")]) expect(await send(method)).toBe(200);
		expect((await linkConnections()) - before).toBeLessThan(15);
		expect(await send("POST", "/die")).toBe(502);
		expect(shop.arrivals.filter(({ method }) => method === "POST").map(({ isReused }) => isReused)).toEqual(
			Array(31).fill(false),
		);
	},
);

test("a POST for an instance that has gone waits, and reaches its successor on another machine once", async () => {
	const [first, second, labels] = [
		await application("first"),
		await application("second"),
		{ route: "http://move.test" },
	];
	await m2.run("move", first, labels);
	for (const { balancer } of [m1, m2]) await balancer.until("http://move.test/", "first");
	await first.close();

	const before = await countUndelivered(m2, "link_http");
	const headers = { host: "move.test", "content-length": 5, expect: "100-continue" };
	const post = request({ host: m1.balancer.host, port: m1.balancer.httpPort, method: "POST", headers, agent: false });
	const answered = once(
		post.on("continue", () => post.end("order")),
		"response",
	);

	await expect.poll(() => countUndelivered(m2, "link_http")).toBeGreaterThan(before);
	await m1.run("move", second, labels);
	await m2.remove("move");
	expect((await answered)[0].resume().statusCode).toBe(200);
	expect([first.posts, second.posts]).toEqual([[], ["order"]]);
});

test("a silent machine is left out and reported, and the requests that wait for it end", async () => {
	await m2.run("old", await application("old"), { route: "http://old.test" }, true);
	const slow = createServer(({ url }, response) => url === "/" && response.end());
	await m2.run("slow", await listening(slow), { route: "http://slow.test" });
	await m1.balancer.until("http://slow.test/", 200);

	const waiting = m1.balancer.ask("http://slow.test/forever").then(
		({ status }) => status,
		() => "closed",
	);
	await once(slow, "request");

	const signalM2 = freezeTree(m2.balancer.child.pid);
	try {
		expect([502, 503, "closed"]).toContain(await waiting);
		expect((await m1.balancer.status()).Balancer?.Causes).toContainEqual({
			Code: "link-down",
			Peer: "m2",
			Text: `the link from m1 to m2 (${m2.node.Address}:8303) does not work: no response`,
			Advice: expect.stringContaining(`ufw allow from ${m1.node.Address} to any port 8303 proto tcp`),
		});
		expect((await m1.balancer.report("http://shop.test", "shop")).Problems).toEqual([
			"m2:shop@m2: the mTLS link to m2 does not work",
		]);
		expect((await m1.balancer.status()).Balancer?.Ready).toBe(true);
		// A published port in a private network is used instead of the mTLS link.
		await m1.balancer.until("http://old.test/", "old");
	} finally {
		signalM2("SIGCONT");
	}

	await m1.balancer.until("http://shop.test/", "shop");
}, 120_000);

test("an entrance with the previous rules does not reach a successor that asks for protection", async () => {
	const [wiki, labels] = [await application("wiki"), { route: "http://wiki.test", route_hold: "1s" }];
	await m2.run("wiki", wiki, labels);
	await m1.balancer.until("http://wiki.test/", "wiki");
	m2.runUnseen("wiki", wiki, { ...labels, route_allow: "10.0.0.0/8" });
	expect((await m1.balancer.until("http://wiki.test/", 503)).echo).toBeUndefined();
});

test("h2c, HTTPS, TCP and a login service work across the link", async () => {
	const h2 = createH2Server((question, response) => response.end(question.httpVersion));
	const tls = createTlsServer(writeCertificate(m2.dir, ["any"]), (_, response) => response.end("tls"));
	const login = createServer(({ headers }, response) => response.writeHead(headers.cookie ? 200 : 401).end());
	await m2.run("h2", await listening(h2), { route: "http://h2.test", route_protocol: "h2c" });
	await m2.run("tls", await listening(tls), { route: "http://tls.test", route_protocol: "https" });
	await m2.run("tcp", { Address: host, Port: 7001 }, { route: "tcp://:7000" });
	await m2.run("login", await listening(login), {});
	await m1.run("admin", await application("admin"), { route: "http://admin.test", route_forward_auth: "login" });

	for (const { balancer } of [m1, m2]) {
		expect((await balancer.until("http://h2.test/", 200)).text).toBe("2.0");
		expect((await balancer.until("http://tls.test/", 200)).text).toBe("tls");
		await balancer.until("http://admin.test/", 401);
		await balancer.until("http://admin.test/", "admin", { headers: { cookie: "a" } });
		await balancer.report("tcp://:7000", "tcp", ({ Problems }) => !Problems.join().includes("not loaded"));
	}

	for (const { balancer } of [m1, m2]) await balancer.oldWorkersEnded();
	const waiting = readUntilClosed(m1.node.Address, 7000);
	await expect.poll(() => countUndelivered(m2, "link_tcp")).toBeGreaterThan(0);

	await listening(
		createTcpServer((socket) => socket.on("error", () => {}).end("ready")),
		7001,
	);
	expect(await waiting).toBe("ready");
});

test.each(["returns 500", "resets connections"] as const)(
	"a balancer ejects an instance of another machine that %s",
	async (fault) => {
		const name = fault.replace(" ", "-");
		const route = `http://${name}.test`;
		const far = await startReplica(host, "far");
		servers.push(far.server);
		await m2.run(`${name}/${name}-far`, far, { route });
		await m1.balancer.until(route, 200);
		await m1.run(`${name}/${name}-near`, await application("near"), { route });
		await m1.balancer.until(route, "near");

		far.behaviour = faults[fault];
		await m1.balancer.until(route, fault === "returns 500" ? 500 : 502);
		const { Instances } = await m1.balancer.report(route, name, ({ Cause }) => Cause === "ejected");

		const evidence = fault === "returns 500" ? "GET / returns 500" : "closed without a response";
		expect(Instances.filter(({ Ejected }) => Ejected)).toMatchObject([
			{ Way: "linked", Problem: expect.stringContaining(evidence) },
		]);
		expect((await m2.balancer.report(route, name)).Cause).toBeUndefined();
	},
);

test("a sticky client keeps its instance at every entrance, and ROUTE_PREFER keeps requests on theirs", async () => {
	const labels = {
		route: "http://cart.test",
		route_sticky: "true",
		route_2: "http://near.test",
		route_2_prefer: "local",
	};

	for (const [machine, name] of [
		[m2, "a"],
		[m2, "b"],
		[m1, "c"],
	] as const) {
		await machine.run(`cart/${name}`, await application(name), labels);
		for (const { balancer } of [m1, m2]) await balancer.until("http://cart.test/", name);
	}

	for (const name of ["a", "b", "c"]) {
		const { headers } = await m1.balancer.until("http://cart.test/", name);
		const cookie = headers["set-cookie"]?.[0]?.split(";")[0] ?? "";
		for (const { balancer } of [m1, m1, m2, m2])
			expect((await balancer.ask("http://cart.test/", { headers: { cookie } })).echo?.instance).toBe(name);
	}

	const six = () =>
		Promise.all(Array.from({ length: 6 }, async () => (await m1.balancer.ask("http://near.test/")).echo?.instance));
	await expect.poll(six).toEqual(Array(6).fill("c"));

	await m1.remove("c");
	await m1.balancer.until("http://near.test/", "a");
});

test("a kept connection of the link takes one more request after a reload", async () => {
	const kept = new Agent({ keepAlive: true });
	const freed = once(kept, "free");
	await askLink(identityOf(m1), undefined, kept);
	const [socket] = await freed;
	const { bytesRead } = socket;
	await m2.run("packed", await application("packed"), { route: "http://packed.test", route_compress: "true" });
	await m1.balancer.until("http://packed.test/", "packed");
	await m2.balancer.report("http://packed.test", "packed", ({ State }) => State === "ok");
	expect(await askLink(identityOf(m1), undefined, kept)).toBe(204);
	expect(socket.bytesRead).toBeGreaterThan(bytesRead);
	kept.destroy();
});

test("without an agent, a machine follows its own containers and uses the link, but claims nothing", async () => {
	await m1.run("blog/old", await application("old"), { route: "http://blog.test" });
	await m1.balancer.until("http://blog.test/", "old");
	await m1.balancer.stop();
	await m1.start(`${network}.1:1`);
	await m1.balancer.until("http://shop.test/", "shop");

	const next = await application("next");
	m1.services.delete("old");
	m1.runUnseen("news", next, { route: "http://news.test" });
	m1.runUnseen("admin/open", next, { route: "http://admin.test" });
	m1.runUnseen("blog/next", next, { route: "http://blog.test" });
	await m1.balancer.until("http://blog.test/", "next");

	expect((await m1.balancer.ask("http://news.test/")).status).toBe(404);
	expect((await m1.balancer.ask("http://admin.test/")).status).toBe(401);
	expect((await m1.balancer.report("", "news")).Problems[0]).toContain("waits until the cluster has a leader");
	expect((await m1.balancer.status()).Balancer?.Problems.join()).toContain("local view");
});

test("a stranger and a removed machine get nothing, and a member gets only the instances of routes", async () => {
	const { client } = agent();
	const [stranger, member] = [createIdentity(), identityOf(m1)];
	const invited = createIdentity();
	const announce = async (Node: string, last: number, { name, certificate }: typeof stranger, secret?: Secret) => {
		const [ID, key] = [randomUUID(), routeKeys.links + Node];
		const text = JSON.stringify({ nodeId: ID, name, certificate, port: 8303 });
		await client.catalog.register({ Node, ID, Address: `${network}.${last}` });
		await client.kv.put(key, secret?.seal(text, key) ?? text);
	};

	// The secret is rotated, and m1 cannot publish again because it has no agent. It must stay a peer.
	const key = randomBytes(32);
	writeFileSync(join(m2.dir, "../key"), key.toString("base64"));
	await announce("m3", 13, stranger);
	await announce("m4", 14, stranger, new Secret(randomBytes(32), nodeRandom));
	// This record differs only in its seal. Once it takes effect, HAProxy would have the earlier records too.
	await announce("m5", 15, invited, new Secret(key, nodeRandom));
	await expect.poll(() => askLink(invited)).toBe(204);
	expect(await askLink(stranger)).toBe(0);

	// Anybody can put a member's name into a certificate for another key.
	const otherKey = createPrivateKey(stranger.privateKey);
	const certificate = createCertificate(
		{
			subject: [["CN", member.name]],
			publicKey: createPublicKey(otherKey),
			usages: ["client"],
			nowMs: Date.now(),
			days: 1,
		},
		otherKey,
	);
	expect(await askLink({ ...stranger, certificate })).toBe(0);

	expect([await askLink(member), await askLink(member, "http-0123456789abcdef.x.link")]).toEqual([204, 425]);
	const kept = new Agent({ keepAlive: true });
	await askLink(member, undefined, kept);
	await client.catalog.deregister({ Node: "m1" });
	await expect.poll(() => askLink(member, undefined, kept)).toBe(0);
	expect([await askLink({}), await askLink(stranger), await askLink(member)]).toEqual([0, 0, 0]);
});
