import { once } from "node:events";
import { appendFileSync, writeFileSync } from "node:fs";
import { createServer, type RequestListener } from "node:http";
import { createSecureServer, type Http2ServerRequest, type Http2ServerResponse } from "node:http2";
import { type AddressInfo, connect, createServer as createTcpServer, type Server, type Socket } from "node:net";
import { join } from "node:path";
import { pipeline } from "node:stream";
import { createServer as createTlsServer } from "node:tls";
import { describe, expect, it, onTestFinished } from "vitest";
import { newDir, writeCertificate } from "../../routes/support.ts";
import { type ApplicationSettings, startApplication } from "../application.mjs";
import { eventually } from "../programs.ts";
import { type CrowdOptions, type Site, startCrowd } from "./index.ts";
import { startCrowdProgram } from "./program.ts";
import { kinds } from "./visitors.ts";

const plainKinds = kinds.filter((kind) => kind !== "http2");
const streams = ["webSocket", "eventStream"] as const;
const named = { "x-instance": "one" };
const siteAt = (port: number, more: Partial<Site> = {}) => ({
	url: "http://shop.test/",
	address: `127.0.0.1:${port}`,
	...more,
});

function useDir(): string {
	const dir = newDir();
	onTestFinished(dir.remove);
	return dir.path;
}

function newDeliveries(): string {
	const file = join(useDir(), "deliveries");
	writeFileSync(file, "");
	return file;
}

async function application(settings: ApplicationSettings = {}) {
	const running = await startApplication({ host: "127.0.0.1", ...settings });
	onTestFinished(running.kill);
	return running;
}

/** Opens a server's port until the test ends. `cut` closes its connections. */
async function listen(server: Server) {
	const sockets: Socket[] = [];
	const cut = () => {
		for (const socket of sockets) socket.destroy();
	};
	server.on("connection", (socket) => sockets.push(socket));
	onTestFinished(() => {
		server.close();
		cut();
	});

	await once(server.listen(0, "127.0.0.1"), "listening");
	return { port: (server.address() as AddressInfo).port, sockets, cut };
}

const serve = (listener: RequestListener) => listen(createServer(listener));

/** Returns a connection handler that relays to the port that `target` returns at that time. */
const relayTo = (target: () => number) => (client: Socket) =>
	pipeline(client, connect(target(), "127.0.0.1"), client, () => client.destroy());

/** Starts a crowd whose visitors send only their first requests, unless the options have a rate. */
async function gather(port: number, options: Partial<CrowdOptions> = {}) {
	const crowd = await startCrowd({ sites: [siteAt(port)], perSecond: 0, ...options });
	onTestFinished(async () => void (await crowd.stop()));
	return crowd;
}

const visitOnce = async (port: number, options: Partial<CrowdOptions>) => (await gather(port, options)).stop();

describe("a site that works", () => {
	it("has no failure while a proxy moves to another version, and both versions are reported", async () => {
		const deliveries = newDeliveries();
		const old = await application({ instance: "a", version: "1", deliveries, hasLogin: true });
		const next = await application({ instance: "b", version: "2", deliveries, hasLogin: true });
		let current = old;
		const proxy = await listen(createTcpServer(relayTo(() => current.port)));

		const crowd = await gather(proxy.port, { deliveries, perSecond: 200, openMax: 20 });
		current = next;
		await eventually("the new version", () => crowd.report().versions.length === 2);

		const report = await crowd.stop();
		expect(report).toMatchObject({ failed: 0, doubled: 0, instances: ["a", "b"], versions: ["1", "2"] });
		expect(report.failures).toEqual({});
		expect(Object.keys(report.succeeded).sort()).toEqual(plainKinds.toSorted());
	});

	it("gets a connection for each fresh request, and one for all kept ones", async () => {
		for (const kind of ["fresh", "freshPost", "kept", "post"] as const) {
			const { port, sockets } = await serve((_, response) => response.writeHead(200, named).end());
			const crowd = await gather(port, { kinds: [kind], perSecond: 200, openMax: 1 });
			await eventually("some requests", () => crowd.report().streak.count >= 5);

			const { visits } = await crowd.stop();
			expect(sockets).toHaveLength(kind.startsWith("fresh") ? visits : 1);
		}
	});

	it("gets its cookies back", async () => {
		const { port } = await serve(({ headers }, response) => {
			const isKnown = headers.cookie === "a=1; b=2";
			response.writeHead(isKnown ? 200 : 302, { ...named, location: "/", "set-cookie": ["a=1; Path=/", "b=2"] }).end();
		});
		expect(await visitOnce(port, { kinds: ["fresh"] })).toMatchObject({ visits: 1, failed: 0 });
	});
});

describe("requests", () => {
	it.each([
		["fails", { "fresh: status 500": 1, "post: status 500": 1 }],
		["posts-fail", { "post: status 500": 1 }],
		["login-fails", { "fresh: status 500": 1 }],
		["login-loops", { "fresh: redirect loop": 1 }],
	])("fail at the version %s", async (version, failures) => {
		const { port } = await application({ version, hasLogin: true });
		expect((await visitOnce(port, { kinds: ["fresh", "post"] })).failures).toEqual(failures);
	});

	it.each<[string, RequestListener]>([
		["ECONNRESET", ({ socket }) => socket.destroy()],
		["incomplete response", ({ socket }) => socket.end("HTTP/1.1 200 OK\r\ncontent-length: 9\r\n\r\nhalf")],
		["the response names no instance", (_, response) => response.end("a parked domain")],
		[
			"redirected to https://shop.test",
			(_, response) => response.writeHead(301, { location: "https://shop.test" }).end(),
		],
	])("fail with %s", async (reason, listener) => {
		const { port } = await serve(listener);
		const { failures, details } = await visitOnce(port, { kinds: ["kept"] });
		expect(failures).toEqual({ [`kept: ${reason}`]: 1 });
		expect(details).toContain(`kept for http://shop.test/ at 127.0.0.1:${port}: ${reason}`);
	});

	it("fail if another service redirects them to the right one", async () => {
		const { port } = await serve(({ url }, response) => {
			if (url === "/") response.writeHead(302, { ...named, "x-service": "blog", location: "/login" }).end();
			else response.writeHead(200, { ...named, "x-service": "shop" }).end();
		});

		const { failures } = await visitOnce(port, { kinds: ["fresh"], sites: [siteAt(port, { service: "shop" })] });
		expect(failures).toEqual({ "fresh: reached the service blog": 1 });
	});

	it("are not sent beyond openMax", async () => {
		const held: (() => void)[] = [];
		let isHolding = false;
		const { port } = await serve((_, response) => {
			const respond = () => void response.writeHead(200, named).end();
			if (isHolding) held.push(respond);
			else respond();
		});

		const crowd = await gather(port, { kinds: ["fresh"], perSecond: 200, openMax: 3 });
		isHolding = true;
		await eventually("the limit", () => held.length >= 3 && crowd.report().heldBack > 0);
		const stopped = crowd.stop();
		for (const respond of held) respond();
		expect([held.length, (await stopped).failed]).toEqual([3, 0]);
	});
});

describe("all kinds", () => {
	const forAll = (reason: string) => plainKinds.map((kind) => `${kind}: ${reason}`).sort();
	const reasons = async (port: number, options: Partial<CrowdOptions> = {}) =>
		Object.keys((await visitOnce(port, options)).failures).sort();

	it("notice a closed port", async () => {
		const { port, kill } = await application();
		kill();
		expect(await reasons(port)).toEqual(forAll("ECONNREFUSED"));
	});

	it("notice a 503", async () => {
		const { port } = await serve((_, response) => response.writeHead(503).end());
		expect(await reasons(port)).toEqual(forAll("status 503"));
	});

	it("give up", async () => {
		const { port } = await listen(createTcpServer());
		expect(await reasons(port, { patienceMs: 50 })).toEqual(forAll("gave up"));
	});

	it("notice another service", async () => {
		const { port } = await application({ service: "blog" });
		const sites = [siteAt(port, { service: "shop" })];
		expect(await reasons(port, { sites })).toEqual(forAll("reached the service blog"));
	});

	it("stop at the time limit, which is a failure", async () => {
		const crowd = await gather((await application()).port, { limitMs: 1 });
		await eventually("the limit", () => Object.keys(crowd.report().failures).length > 0);
		expect((await crowd.stop()).failures).toEqual({ "crowd: reached its time limit": 1 });
	});
});

describe("POSTs", () => {
	it.each([
		[2, 1, { "post: arrived twice": 1 }],
		[0, 0, { "post: confirmed, but never arrived": 1 }],
	])("are failures if they arrive %i times", async (times, doubled, failures) => {
		const deliveries = newDeliveries();
		const { port } = await serve(({ headers }, response) => {
			appendFileSync(deliveries, `${headers["x-order"]}\n`.repeat(times));
			response.writeHead(200, named).end();
		});

		const report = await visitOnce(port, { kinds: ["post"], deliveries });
		expect([report.doubled, report.failures]).toEqual([doubled, failures]);
	});

	it("are not known to be single without the deliveries", async () => {
		expect((await visitOnce((await application()).port, { kinds: ["post"] })).doubled).toBeUndefined();
	});
});

describe("idle connections", () => {
	/** Starts a server that treats the connections from before `reload` as an old proxy would. */
	async function startProxy(onOldConnection: RequestListener) {
		let old: readonly Socket[] = [];
		const { port, sockets } = await serve((request, response) => {
			if (old.includes(request.socket)) onOldConnection(request, response);
			else response.writeHead(200, named).end();
		});
		const reload = () => {
			old = [...sockets];
		};
		return { port, reload };
	}

	it.each(["revisit", "stop"] as const)("find an old proxy without servers at %s", async (method) => {
		const { port, reload } = await startProxy((_, response) => response.writeHead(503, { connection: "close" }).end());
		const crowd = await gather(port, { kinds: ["idle"] });
		reload();
		await crowd[method]();
		expect(crowd.report().failures).toEqual({ "idle: status 503": 3 });
	});

	it("are used again without a call", async () => {
		const crowd = await gather((await application()).port, { kinds: ["idle"] });
		expect(await eventually("another visit", () => crowd.report().visits > 3)).toBe(true);
	});

	it("are replaced if the server closes them, but the requests of kept and post are never retried", async () => {
		const { port, reload } = await startProxy(({ socket }) => socket.destroy());
		const crowd = await gather(port, { kinds: ["idle", "kept", "post"], perSecond: 100, openMax: 1 });
		reload();
		await eventually("both failures", () => crowd.report().failed >= 2);
		expect((await crowd.stop()).failures).toEqual({ "kept: ECONNRESET": 1, "post: ECONNRESET": 1 });
	});
});

describe("streams", () => {
	const bothCut = { "webSocket: cut": 1, "eventStream: cut": 1 };

	async function startBehindProxy(settings: ApplicationSettings = {}, options: Partial<CrowdOptions> = {}) {
		const [old, next] = [await application({ instance: "old", ...settings }), await application({ instance: "next" })];
		let current = old;
		const proxy = await listen(createTcpServer(relayTo(() => current.port)));
		const crowd = await gather(proxy.port, { kinds: streams, ...options });
		current = next;
		const bothFail = () => eventually("two failures", () => crowd.report().failed >= 2);
		return { old, proxy, crowd, bothFail };
	}

	it("may end when their instance stops, and are opened again", async () => {
		const { old, proxy, crowd } = await startBehindProxy();
		await old.stop();
		await eventually("new streams", () => proxy.sockets.length === 4);
		expect(await crowd.stop()).toMatchObject({ visits: 4, failed: 0, instances: ["old", "next"] });
	});

	it("fail if the proxy cuts them, even while their instance is stopping", async () => {
		const { old, proxy, crowd, bothFail } = await startBehindProxy({ stopMs: 100 });
		const stopped = old.stop();
		proxy.cut();
		await Promise.all([stopped, bothFail()]);
		expect((await crowd.stop(["next"])).failures).toEqual(bothCut);
	});

	it("may be cut if the test has killed their instance", async () => {
		const { old, crowd, bothFail } = await startBehindProxy();
		old.kill();
		await bothFail();
		expect((await crowd.stop()).failures).toEqual(bothCut);
		expect((await crowd.stop(["old"])).failures).toEqual({});
	});

	it("fail if they stall", async () => {
		const { proxy, crowd, bothFail } = await startBehindProxy({}, { patienceMs: 1_500 });
		for (const socket of proxy.sockets) socket.cork();
		await bothFail();
		expect((await crowd.stop()).failures).toEqual({ "webSocket: gave up": 1, "eventStream: gave up": 1 });
	});
});

describe("HTTPS", () => {
	const url = "https://shop.test/";

	it("works for all kinds of HTTP/1.1, and fails with the wrong CA", async () => {
		const [{ ca, cert, key }, other] = [writeCertificate(useDir(), ["shop.test"]), writeCertificate(useDir(), ["a"])];
		const target = await application();
		const { port } = await listen(
			createTlsServer(
				{ cert, key },
				relayTo(() => target.port),
			),
		);

		expect((await visitOnce(port, { kinds: plainKinds, sites: [siteAt(port, { url, ca })] })).failures).toEqual({});
		const distrusted = await visitOnce(port, { sites: [siteAt(port, { url, ca: other.ca })] });
		expect(distrusted.succeeded).toEqual({});
	});

	type Http2Listener = (request: Http2ServerRequest, response: Http2ServerResponse) => void;
	const refusedStream = 7;

	it.each<[string, Http2Listener, number]>([
		["retries a refused stream", ({ stream }) => stream.close(refusedStream), 0],
		["notices a 503", (_, response) => response.writeHead(503).end(), 1],
		["notices a lost connection", ({ stream }) => stream.session?.destroy(), 1],
	])("HTTP/2 %s", async (_, first, failed) => {
		const { cert, key } = writeCertificate(useDir(), ["shop.test"]);
		let requests = 0;
		const server = createSecureServer({ cert, key }, (request, response) => {
			if (requests++ === 0) first(request, response);
			else response.writeHead(200, named).end();
		});

		const { port } = await listen(server);
		const report = await visitOnce(port, { kinds: ["http2"], sites: [siteAt(port, { url })] });
		expect(report).toMatchObject({ visits: 1, failed });
	});
});

it("runs as a program with plain Node", async () => {
	const deliveries = newDeliveries();
	const { port, instance, kill } = await application({ deliveries });
	const node = ["env", "-i", process.execPath];
	const crowd = await startCrowdProgram(node, { sites: [siteAt(port)], perSecond: 0, deliveries });
	onTestFinished(async () => void (await crowd.stop()));

	expect((await crowd.revisit()).succeeded.idle).toBeGreaterThanOrEqual(6);
	expect(await crowd.report()).toMatchObject({ failed: 0, instances: [instance] });

	kill();
	const { failures, doubled } = await crowd.stop([instance]);
	expect(doubled).toBe(0);
	expect(failures).toHaveProperty(["idle: ECONNREFUSED"]);
	expect(failures).not.toHaveProperty(["webSocket: cut"]);
});
