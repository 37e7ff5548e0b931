import { readFileSync, statSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { type Client, createClient } from "../../client/index.ts";
import { nodeHaproxyClient } from "../../lib/haproxy/index.ts";
import { countersCommand, parseCounters } from "../../template/haproxy/index.ts";
import { freePort } from "../agent/support.ts";
import { newHost } from "../support/addresses.ts";
import {
	type ApplicationSettings,
	type RunningApplication,
	startApplication as startInstance,
} from "../support/application.mjs";
import { type CrowdOptions, startCrowd } from "../support/crowd/index.ts";
import { type DevAgent, startDevAgent } from "../support/dev-agents.ts";
import { background, eventually, succeed, whileRunning } from "../support/programs.ts";
import {
	type Application,
	type BalancerOptions,
	newDir,
	register,
	send,
	startApplication,
	startBalancer,
	type TestBalancer,
	templateProgram,
	writeCertificate,
} from "./support.ts";

/** Declares the tests of routes that change, for this HAProxy and the agent that `words` start. */
export function testChanges(program: string, words: Parameters<typeof startDevAgent>[0]): void {
	const host = newHost();
	const dir = newDir();
	const dataDir = join(dir.path, "data");
	const { ca } = writeCertificate(join(dir.path, "certificates"), ["*.example.com"]);
	const applications: Application[] = [];
	let agent: DevAgent;
	let client: Client;
	let options: BalancerOptions;
	let balancer: TestBalancer;
	const application = async (name: string) => {
		applications.push(await startApplication(host, name));
		return applications.at(-1) as Application;
	};
	const instances: RunningApplication[] = [];

	/** Starts the crowd's application. */
	async function instance(settings: ApplicationSettings) {
		const running = await startInstance({ host, ...settings });
		instances.push(running);
		return { Address: host, Port: running.port };
	}

	async function visit(url: string, more: Partial<CrowdOptions> = {}) {
		const crowd = await startCrowd({ sites: [balancer.site(url)], perSecond: 100, openMax: 64, ...more });
		onTestFinished(async () => void (await crowd.stop()));
		return crowd;
	}

	beforeAll(async () => {
		agent = await startDevAgent(words, host);
		client = createClient({ address: agent.address });
		options = {
			host,
			agent: agent.address,
			dataDir,
			ca,
			args: [`-program=${program}`, `-certificates=${dir.path}/certificates`],
		};
		balancer = await startBalancer(options);
	});
	afterAll(async () => {
		client?.close();
		await balancer?.stop();
		await Promise.all([agent?.stop(), ...applications.map((one) => one.close())]);
		for (const running of instances) running.kill();
		dir.remove();
	});

	test("twenty routes come and go under load without a reload or a failure, and a WebSocket stays open", async () => {
		const steady = await instance({ instance: "steady" });
		await register(client, "steady", steady, { route: "http://steady.example.com" });
		await balancer.until("http://steady.example.com/", "steady");

		const crowd = await visit("http://steady.example.com/");
		for (let number = 1; number <= 20; number++) {
			await register(client, `site${number}`, steady, { route: `site${number}.example.com` });
			await balancer.until(`https://site${number}.example.com/`, "steady");
			if (number > 1) await client.agent.deregisterService(`site${number - 1}`);
		}

		await eventually("the file has the last route", () =>
			readFileSync(join(dataDir, "run/routes.map"), "utf8").includes("site20"),
		);
		const report = await crowd.stop();
		expect(report.failures, report.details).toEqual({});
		expect(report).toMatchObject({ instances: ["steady"], succeeded: { webSocket: 1, eventStream: 1 } });
		expect(await balancer.reloads()).toBe(0);
	});

	test("reloads once when the spare backends run out", async () => {
		const crowd = await visit("http://steady.example.com/");
		const route = Array.from({ length: 15 }, (_, at) => `many${at}.example.com`).join(",");
		await register(client, "many", await application("many"), { route });
		await balancer.until("https://many14.example.com/", "many");
		expect((await crowd.stop()).failures).toEqual({});
		expect(await eventually("a reload", async () => (await balancer.reloads()) || undefined)).toBe(1);
		await balancer.oldWorkersEnded();
	});

	test("replacing the only instance under load fails no POST and delivers none twice", async () => {
		const deliveries = join(dir.path, "deliveries");
		const old = await instance({ instance: "old", version: "old", deliveries });
		const url = "http://orders.example.com/";
		await register(client, "orders/1", old, { route: url });
		await balancer.until(url, "old");

		const crowd = await visit(url, { kinds: ["freshPost", "post"], openMax: 3, deliveries });
		const ordersAt = (version: string) => {
			const { streak } = crowd.report();
			return streak.version === version && streak.count > 10;
		};

		await eventually("some orders", () => ordersAt("old"));
		await client.agent.deregisterService("1");
		await balancer.report("http://orders.example.com", "orders", ({ Total }) => Total === 0);
		const { heldBack } = crowd.report();
		await eventually("requests wait", () => crowd.report().heldBack > heldBack);

		// This needs a reload, which must not strand requests in a process that gets no new servers.
		await register(client, "packed", old, { route: "http://packed.example.com", route_compress: "true" });
		await eventually("the new file", () =>
			readFileSync(join(dataDir, "run/haproxy.cfg"), "utf8").includes("compression algo"),
		);

		// A container is registered before its program listens.
		const port = await freePort(host);
		await register(client, "orders/2", { Address: host, Port: port }, { route: url });
		await balancer.report("http://orders.example.com", "orders", ({ Total }) => Total === 1);
		await instance({ version: "next", port, deliveries });
		await eventually("more orders", () => ordersAt("next"));
		await balancer.until("http://packed.example.com/", "old");

		const { failures, details } = await crowd.stop();
		expect(failures, details).toEqual({});

		await balancer.oldWorkersEnded();
	});

	test("a reload that has waited for a held request happens although nothing else changes", async () => {
		const [site, url] = [await application("site"), "http://drained.example.com"];
		await register(client, "drained", site, { route: url, route_hold: "5m" });
		await balancer.until(url, "site");
		await client.agent.serviceMaintenance("drained", true);

		const ask = (command: string) =>
			nodeHaproxyClient.ask({ path: join(dataDir, "run/haproxy.sock") }, command, 10_000);
		// A backend's name has a checksum once its options are loaded.
		await eventually("the instance drains", async () =>
			parseCounters(await ask(countersCommand)).some(
				({ backend, server, inRotation }) => /_o\w+$/.test(backend) && server?.startsWith("drained.") && !inRotation,
			),
		);

		const socket = connect(balancer.httpPort, host);
		socket.on("error", () => undefined).write("GET / HTTP/1.1\r\nHost: drained.example.com\r\n\r\n");
		const backend = await eventually(
			"a request waits",
			async () => new RegExp(`:${socket.localPort} .* be=(route_\\w+)`).exec(await ask("show sess"))?.[1],
		);

		await register(client, "late", site, { route: "http://late.example.com", route_header_x_late: "yes" });
		await eventually("the new file", () => /x-late/i.test(readFileSync(join(dataDir, "run/haproxy.cfg"), "utf8")));
		await eventually(
			"the owner",
			async () => (await client.kv.get("disco/routes/state/owners/late.example.com")).value,
		);
		// This ends the request with 503. HAProxy would not notice that its client has left.
		await ask(`set server ${backend}/hold state maint`);
		socket.destroy();

		expect((await balancer.until("http://late.example.com/", "site")).headers["x-late"]).toBe("yes");
		await client.agent.deregisterService("drained");
	});

	test("a rolling replacement that changes options fails no request", async () => {
		const url = "http://rolling.example.com/";
		await register(client, "rolling/v1", await instance({ instance: "v1" }), { route: url });
		await balancer.until(url, "v1");

		const crowd = await visit(url);
		await register(client, "rolling/v2", await instance({ instance: "v2" }), {
			route: url,
			route_allow: "127.0.0.0/8",
			route_header_x_version: "2",
		});

		expect((await balancer.until(url, "v2")).headers["x-version"]).toBe("2");
		await client.agent.deregisterService("v1");
		const { visits } = crowd.report();
		await eventually("more responses", () => crowd.report().visits > visits + 20);
		expect((await crowd.stop()).failures).toEqual({});
	});

	test("the first service keeps a route across replacements and restarts, until a reservation switches it", async () => {
		const url = "https://pay.example.com/";
		const [blue, green] = [await application("blue"), await application("green")];
		await register(client, "blue/b1", blue, { route: url });
		await balancer.until(url, "blue");
		await register(client, "green", green, { route: `${url},http://pay.example.com` });
		expect((await balancer.report("pay.example.com", "green")).State).toBe("refused");

		await eventually(
			"the record",
			async () => (await client.kv.get("disco/routes/state/owners/pay.example.com")).value,
		);
		await client.agent.deregisterService("b1");
		await balancer.stop();
		balancer = await startBalancer(options);

		const held = balancer.ask(url);
		await register(client, "blue/b2", blue, { route: url });
		expect((await held).echo?.instance).toBe("blue");
		expect((await balancer.ask("http://pay.example.com/")).status).toBe(308);

		await client.kv.put("disco/routes/reserved/pay.example.com", "green\n");
		await balancer.until(url, "green");
		expect(await balancer.report("pay.example.com", "blue")).toMatchObject({
			Problems: ["pay.example.com is reserved for green"],
			Cause: "reserved",
		});
	});

	test("an ejected template renders the same file, which only its owner can read", async () => {
		const file = join(dataDir, "run/haproxy.cfg");
		const ejected = join(dir.path, "ejected");
		const ports = [`-bind=${host}`, `-http-port=${balancer.httpPort}`, `-https-port=${balancer.httpsPort}`];
		await succeed(process.execPath, [
			templateProgram,
			"balancer",
			`-data-dir=${dataDir}`,
			...ports,
			`-eject=${ejected}`,
		]);

		await eventually("the same text", async () => {
			const dry = ["-config", join(ejected, "balancer.hcl"), `-consul-addr=${agent.address}`, "-once", "-dry", "-diff"];
			return (await succeed(process.execPath, [templateProgram, ...dry])) === "";
		});
		expect(statSync(file).mode & 0o077).toBe(0);
	});

	test("a template that was ejected from 0.3.0 serves no route without its protection", async () => {
		const [ejected, httpPort, httpsPort] = [join(dir.path, "former"), await freePort(host), await freePort(host)];
		const ports = [`-bind=${host}`, `-http-port=${httpPort}`, `-https-port=${httpsPort}`, `-trusted-proxies=${host}`];
		const words = [`-data-dir=${ejected}/data`, `-program=${program}`, ...ports, `-eject=${ejected}`];
		await succeed(process.execPath, [templateProgram, "balancer", ...words]);

		const template = await succeed("git", ["show", "a5270d74:template/routes/built-in/haproxy.ctmpl"]);
		writeFileSync(join(ejected, "haproxy.ctmpl"), template);
		const site = await application("site");
		await register(client, "gate", site, {});
		await register(client, "former", site, {
			route: "http://former.internal",
			route_2: "http://except.example.com",
			route_2_except: "/admin",
			route_3: "http://login.example.com",
			route_3_forward_auth: "gate",
		});

		const config = ["-config", join(ejected, "balancer.hcl"), `-consul-addr=${agent.address}`];
		const running = background(process.execPath, [templateProgram, ...config]);
		onTestFinished(() => running.stop());

		const status = async (name: string, from: string) => {
			const question = { from: host, headers: { "x-forwarded-for": from } };
			return (await send({ host, httpPort, httpsPort }, `http://${name}/admin`, question)).status;
		};

		await whileRunning([running], "the login", async () => (await status("login.example.com", "10.0.0.1")) === 200);
		expect(await status("former.internal", "198.51.100.7")).toBe(503);
		expect(await status("except.example.com", "10.0.0.1")).toBe(503);
	});

	test("starts with its routes and certificates while the agent is down", async () => {
		await balancer.stop();
		await agent.stop();
		balancer = await startBalancer(options);
		expect((await balancer.ask("https://pay.example.com/")).echo?.instance).toBe("green");
		expect((await balancer.status()).Ready).toBe(false);
	});
}
