import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Server } from "node:net";
import { afterAll, beforeEach, expect, onTestFinished, test } from "vitest";
import { readOwners } from "../../balancer/index.ts";
import { freezeTree } from "../support/balancer.ts";
import { outcome, whileRunning } from "../support/programs.ts";
import { countOpen, readCounters, readUntilClosed, useMachines } from "./machines.ts";
import { startApplication } from "./support.ts";

const { m1, m2, network, agent, causes } = useMachines({ isFreshForEachTest: true });
const [web, blog, billing, late] = [21, 22, 23, 24].map((last) => `${network}.${last}`) as [
	string,
	string,
	string,
	string,
];
const caller = (project: string, address: string) => ({
	name: `${project}-web-1`,
	project,
	services: ["web"],
	addresses: [address],
});
const servers: Server[] = [];

// Every test gets new machines, on which the projects shop and blog each have a database and an API.
beforeEach(async () => {
	m1.callers = [caller("shop", web), caller("blog", blog), caller("billing", billing)];
	m2.callers = [caller("shop", web)];
	for (const machine of [m1, m2]) machine.report();

	for (const [machine, disco_project, from] of [
		[m2, "shop", web],
		[m1, "blog", blog],
	] as const) {
		await machine.run("db", await database(disco_project), { route: "tcp://db.internal:15432", disco_project });
		await machine.run("api", await application(disco_project), {
			route: "http://api.internal",
			route_callers: "project",
			disco_project,
		});
		await expect.poll(() => db(from)).toBe(disco_project);
		await m1.balancer.until("http://api.internal/", disco_project, { from });
	}
	await m1.balancer.oldWorkersEnded();
});
afterAll(() => {
	for (const server of servers) server.close();
});

async function database(name: string, Address = `${network}.2`, port = 0) {
	const server = createServer((socket) => socket.on("error", () => {}).end(name));
	servers.push(server);
	await once(server.listen(port, Address), "listening");
	return { Address, Port: (server.address() as AddressInfo).port, server };
}

async function application(name: string) {
	const started = await startApplication(`${network}.2`, name);
	servers.push(started.server);
	return started;
}

const db = (from: string, port = 15432, machine = m1) => readUntilClosed(machine.node.Address, port, from);
const refused = /^(?:ECONNRESET)?$/;

test("two projects have the same names, and each reaches only its own", async () => {
	for (let turn = 0; turn < 3; turn++) expect([await db(web), await db(blog)]).toEqual(["shop", "blog"]);
	const outsiders = [billing, `${network}.99`].map(async (from) => {
		const headers = { "x-forwarded-for": web };
		const [text, { status }] = await Promise.all([
			db(from),
			m1.balancer.ask("http://api.internal/", { from, headers }),
		]);
		expect([text, status]).toEqual([expect.stringMatching(refused), 403]);
	});
	await Promise.all(outsiders);
	for (const address of ["api.internal", "tcp://db.internal:15432"])
		await expect.poll(() => causes(address)).toContain("not in ROUTE_CALLERS");
});

test("a listed caller may pass on the address of its public visitor", async () => {
	const headers = { "x-forwarded-for": "198.51.100.7" };

	expect((await m1.balancer.ask("http://api.internal/", { from: blog, headers })).echo?.instance).toBe("blog");

	const labels = { route: "http://home.internal", route_callers: "project", route_allow: "lan", disco_project: "blog" };
	await m1.run("home", await application("home"), labels);
	await m1.balancer.until("http://home.internal/", "home", { from: blog, headers });
});

test("a trusted proxy cannot name a container as the caller", async () => {
	onTestFinished(() => {
		m1.flags = [];
	});
	m1.flags = [`-trusted-proxies=${billing}`];
	await m1.balancer.stop();
	await m1.start();
	await m1.balancer.until("http://api.internal/", "blog", { from: blog });

	const forwarded = { from: billing, headers: { "x-forwarded-for": blog } };
	expect((await m1.balancer.ask("http://api.internal/", forwarded)).status).toBe(403);
});

test("a caller that is not known yet waits, and its address loses its permissions when the caller goes away", async () => {
	const socket = connect({ host: m1.node.Address, port: 15432, localAddress: late });
	const request = m1.balancer.ask("http://api.internal/", { from: late });
	await once(socket, "connect");
	const others = m1.callers;
	m1.callers = [...others, caller("shop", late)];
	m1.report();
	expect([(await socket.toArray()).join(""), (await request).echo?.instance]).toEqual(["shop", "shop"]);
	m1.callers = [...others, caller("other", late)];
	m1.report();
	await expect.poll(() => db(late)).toMatch(refused);
});

test("a caller that is not known yet does not get the open name of another project", async () => {
	const [route, from] = ["http://search.internal", `${network}.25`];
	await m1.run("open", await application("open"), { route });
	await m1.run("search", await application("own"), { route, route_callers: "project", disco_project: "shop" });
	await m1.balancer.until(`${route}/`, "own", { from: web });
	await m1.balancer.until(`${route}/`, "open", { from: blog });
	const request = m1.balancer.ask(`${route}/`, { from });
	// This request starts later, so by the time it completes, HAProxy has the first one.
	await m1.balancer.ask(`${route}/`, { from: blog });
	m1.callers = [...m1.callers, caller("shop", from)];
	m1.report();
	expect((await request).echo?.instance).toBe("own");
});

test("a project that has claimed an open name never reaches another project's service by it", async () => {
	const route = "http://search.internal";
	await m1.run("shop-search", await application("shop"), { route, disco_project: "shop" });
	await m1.balancer.until(`${route}/`, "shop", { from: blog });

	await m1.run("blog-search", await application("blog"), { route, disco_project: "blog" });
	await m1.balancer.until(`${route}/`, 403, { from: blog });
	const record = async () => (await readOwners(agent().client)).find(({ owner }) => owner.Address === route)?.owner;
	await expect.poll(record).toMatchObject({ OtherProjects: ["blog"] });

	await m1.remove("blog-search");
	await expect.poll(async () => JSON.stringify((await m1.balancer.status()).Balancer)).not.toContain("blog-search");
	const replies = await Promise.all([blog, web, billing].map((from) => m1.balancer.ask(`${route}/`, { from })));
	expect(replies.map(({ echo, status }) => echo?.instance ?? status)).toEqual([403, "shop", "shop"]);

	await m1.run("blog-search", await application("blog"), { route, route_callers: "project", disco_project: "blog" });
	await m1.balancer.until(`${route}/`, "blog", { from: blog });
});

test("a ban hits visitors, but not containers that call an internal name", async () => {
	await m1.run("open", await application("open"), { route: "http://search.internal" });
	await m1.balancer.until("http://search.internal/", "open", { from: blog });

	const [key, visitor] = ["disco/routes/bans/all", `${network}.98`];
	await agent().client.kv.put(key, `${network}.0/24\n`);
	await m1.balancer.until("http://unknown.test/", 403, { from: web });

	expect(await db(web)).toBe("shop");
	expect((await m1.balancer.ask("http://api.internal/", { from: web })).status).toBe(200);
	expect((await m1.balancer.ask("http://search.internal/", { from: visitor })).status).toBe(403);

	await agent().client.kv.delete(key);
	await m1.balancer.until("http://unknown.test/", 404, { from: web });
});

test("requests and connections that wait for an update do not pass if it excludes their caller", async () => {
	const [route, tcpRoute] = ["http://notes.internal", "tcp://queue.internal:15434"];
	const [notes, queue] = [await application("notes"), await database("queue")];
	const run = async (route_callers: string) => {
		await m1.run("notes", notes, { route, route_callers, disco_project: "shop" });
		await m1.run("queue", queue, { route: tcpRoute, route_callers, disco_project: "shop" });
	};
	await run("project,billing");
	await expect.poll(() => db(billing, 15434)).toBe("queue");
	await m1.balancer.until(route, "notes", { from: billing });
	await m1.balancer.oldWorkersEnded();

	for (const name of ["notes", "queue"]) await m1.remove(name);
	const isInRotation = async () =>
		(await readCounters(m1)).some(({ server = "", inRotation }) => /notes|queue/.test(server) && inRotation);
	await expect.poll(isInRotation).toBe(false);

	const post = (from: string) => m1.balancer.ask(route, { from, method: "POST", body: from });
	const replies = Promise.all([post(web), post(billing), db(web, 15434), db(billing, 15434)]);
	await expect.poll(() => countOpen(m1)).toBe(4);
	await run("project");

	expect(await replies).toMatchObject([{ status: 200 }, { status: 307 }, "queue", expect.stringMatching(refused)]);
	expect(notes.posts).toEqual([web]);
});

test("a longer path keeps its own callers and rules", async () => {
	await m2.run("files", await application("files"), {
		disco_project: "shop",
		...{ route: "http://files.internal", route_callers: "web,billing/web" },
		...{ route_2: "http://files.internal/admin", route_2_callers: "project" },
		...{ route_3: "http://files.internal/office", route_3_allow: blog },
	});
	const statuses = (from: string) =>
		Promise.all(
			["", "admin", "office"].map(
				async (path) => (await m1.balancer.ask(`http://files.internal/${path}`, { from })).status,
			),
		);
	await expect
		.poll(() => Promise.all([web, billing, blog].map(statuses)))
		.toEqual([
			[200, 200, 403],
			[200, 403, 403],
			[403, 403, 200],
		]);
});

test("all machines use the first instance of a database, unless it asks to be balanced", async () => {
	const [replica, labels] = [await database("replica"), { route: "tcp://db.internal:15432", disco_project: "shop" }];
	await m1.run("db/replica", replica, labels);
	for (const machine of [m1, m2]) {
		const warnings = async () =>
			(await machine.balancer.status()).Balancer?.Routes.flatMap(({ Warnings = [] }) => Warnings);
		await expect.poll(warnings).toEqual([expect.stringContaining("only m2:db@m2 is used")]);
		for (let turn = 0; turn < 4; turn++) expect(await db(web, 15432, machine)).toBe("shop");
	}
	await m1.run("db/replica", replica, { ...labels, route_balance: "true" });
	for (const name of ["replica", "shop"]) await expect.poll(() => db(web)).toBe(name);
});

test("a database keeps its name through a restart, until it is moved or a new one replaces it", async () => {
	const route = "tcp://orders.internal:15433";
	const labels = { route, disco_project: "shop" };
	const [real, empty] = [await database("real"), await database("empty")];
	const disco = (...words: readonly string[]) =>
		outcome(process.execPath, ["dist/disco.js", ...words], { env: { CONSUL_HTTP_ADDR: agent().address } });
	const status = () => expect.poll(async () => (await disco("status")).stdout.replaceAll(/\s+/g, " "));
	const reached = () => expect.poll(() => Promise.all([m1, m2].map((machine) => db(web, 15433, machine))));

	await m2.run("orders/real", real, labels);
	await reached().toEqual(["real", "real"]);
	await m1.run("orders/empty", empty, labels);
	await status().toMatch(/m1:empty@m1 is a second instance.*in project shop/);

	await m2.remove("real");
	await m1.balancer.report(route, "orders", ({ Problems }) => Problems.join().includes("stays with real@m2"));
	const held = db(web, 15433);
	await m2.run("orders/real", real, labels);
	expect(await held).toBe("real");

	expect((await disco("routes", "move", route, "typo")).stderr).toContain("choose from empty@m1");
	expect((await disco("routes", "move", route, "m1")).exitCode).toBe(0);
	await reached().toEqual(["empty", "empty"]);
	expect((await disco("routes", "remove", route)).exitCode).toBe(1);

	await m1.remove("empty");
	m1.existing = [...m1.services.keys()];
	m1.report();
	const record = async () => (await readOwners(agent().client)).find(({ owner }) => owner.Address === route)?.owner;
	await expect.poll(record).toMatchObject({ Standbys: ["real@m2"], IsPrimaryRemoved: true });
	await status().toMatch(/stays with empty@m1.*disco routes move/);

	const waiting = db(web, 15433);
	await m1.run("orders/restored", await database("restored"), labels);
	expect(await waiting).toBe("restored");
	await reached().toEqual(["restored", "restored"]);

	await m1.remove("restored");
	await m2.remove("real");
	await status().toContain("disco routes remove");
	expect((await disco("routes", "remove", route)).exitCode).toBe(0);
	await status().not.toContain(route);
});

test("a caller of two routes at one port reaches neither", async () => {
	await m2.run("stats", await database("stats"), {
		route: "tcp://stats.internal:15432",
		route_callers: "blog,billing",
	});
	await expect.poll(() => db(billing)).toBe("stats");
	await expect.poll(() => db(blog)).toMatch(refused);
	expect((await m1.balancer.report("tcp://stats.internal:15432", "stats")).Problems.join()).toContain(
		"blog-web-1 may call",
	);
});

test("a port of another program is a problem of its route until it is free", async () => {
	const { server } = await database("squatter", m1.node.Address, 16379);
	await m2.run("cache", await database("cache"), { route: "tcp://cache.internal:16379", disco_project: "shop" });
	await m1.balancer.report("tcp://cache.internal:16379", "cache", ({ Problems }) =>
		/^its port .* in use by another program/.test(Problems.join()),
	);
	server.close();
	await expect.poll(() => db(web, 16379)).toBe("cache");
});

test("connections to a lost machine end, also those from before a reload, and if it leaves the catalog first", async () => {
	const queue = createServer((socket) => socket.on("error", () => {}).write("open"));
	servers.push(queue);
	await once(queue.listen(0, `${network}.2`), "listening");

	const place = { Address: `${network}.2`, Port: (queue.address() as AddressInfo).port };
	await m2.run("queue", place, { route: "tcp://queue.internal:15672", disco_project: "shop" });

	const open = () =>
		whileRunning([m1.balancer], "a connection", async () => {
			const socket = connect({ host: m1.node.Address, port: 15672, localAddress: web });
			const [text] = await Promise.race([once(socket, "data"), once(socket, "close")]);
			return String(text) === "open" && socket.on("error", () => {});
		});

	const older = await open();
	const reloads = await m1.balancer.reloads();
	await m1.run("packed", await application("packed"), { route: "http://packed.test", route_compress: "true" });
	await m1.balancer.until("http://packed.test/", "packed");
	await expect.poll(() => m1.balancer.reloads()).toBeGreaterThan(reloads);

	const newer = await open();
	const signalM2 = freezeTree(m2.balancer.child.pid);

	try {
		await m1.balancer.report("tcp://queue.internal:15672", "queue", ({ State }) => State === "down");
		await agent().client.catalog.deregister({ Node: "m2" });
		await expect.poll(() => [older, newer].map((socket) => socket.closed)).toEqual([true, true]);
	} finally {
		signalM2("SIGCONT");
	}
});
