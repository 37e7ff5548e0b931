import { once } from "node:events";
import { createServer, type IncomingHttpHeaders, type OutgoingHttpHeaders } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { freePort, startAgent, type TestAgent } from "../agent/support.ts";
import { newNetwork } from "../support/addresses.ts";
import { routeHaproxies } from "../support/balancer.ts";
import {
	type Application,
	maxHeaderSize,
	newDir,
	register,
	startApplication,
	startBalancer,
	type TestBalancer,
} from "./support.ts";

// The auth service here returns responses that real ones rarely do. login.test.ts uses a real one.
describe.each(routeHaproxies())("forward authentication with %s", (program) => {
	const network = newNetwork();
	const [host, proxy, office] = [`${network}.1`, `${network}.2`, `${network}.3`];
	const dir = newDir();
	const site = "http://wiki.example.com";
	let result: { status: number; headers?: OutgoingHttpHeaders; body?: string } = { status: 200 };
	let questions: { readonly url: string | undefined; readonly headers: IncomingHttpHeaders }[] = [];
	const gate = createServer({ maxHeaderSize }, ({ url, headers }, response) => {
		questions.push({ url, headers });
		if (url === "/open") response.end();
		else response.writeHead(result.status, result.headers).end(result.body);
	});
	let agent: TestAgent;
	let balancer: TestBalancer;
	let wiki: Application;

	beforeAll(async () => {
		[agent, wiki] = await Promise.all([startAgent(host), startApplication(host, "wiki")]);
		await once(gate.listen(0, host), "listening");
		await register(agent.client, "gate", { Address: host, Port: (gate.address() as AddressInfo).port }, {});
		await agent.client.kv.put("disco/routes/options/open", "forward_auth=gate/open");
		await register(agent.client, "wiki", wiki, {
			route: site,
			route_2: `${site}/explore`,
			route_2_forward_auth: "gate/api/authz/forward-auth",
			route_3: `${site}/twice`,
			route_3_use: "open",
			route_3_forward_auth: "gate/verify",
			route_forward_auth: "gate/verify",
			route_forward_auth_headers: "Authorization, X-Tenant",
		});
		balancer = await startBalancer({
			host,
			agent: agent.httpAddress,
			dataDir: join(dir.path, "data"),
			args: [`-program=${program}`, `-trusted-proxies=${proxy}`],
		});
		await balancer.until(site, "wiki");
	});
	afterAll(async () => {
		await balancer?.stop();
		await Promise.all([agent?.kill("SIGKILL"), wiki?.close()]);
		gate.close();
		dir.remove();
	});

	test.each([10, 8_496, 300_000])("gives the client a refusal of %d bytes", async (bytes) => {
		const headers = { location: "/login", "set-cookie": ["a=1", "b=2"] };
		result = { status: 302, headers, body: "p".repeat(bytes) };
		questions = [];
		const reply = await balancer.ask(site, { method: "POST", body: "order" });
		expect([reply.status, reply.text.length]).toEqual([302, bytes]);
		expect(questions.length).toBeLessThanOrEqual(bytes > 65_536 ? 2 : 1);
		expect(questions.at(-1)).toMatchObject({ url: "/verify", headers: { "x-forwarded-method": "POST" } });
		expect(reply.headers).toMatchObject(headers);
		expect(wiki.posts).toEqual([]);
	});

	test("lets only the service set the identity and the named headers", async () => {
		result = { status: 200, headers: { "remote-user": "ada", authorization: "Bearer service", "x-other": "1" } };
		const forged = { "remote-user": "eve", remote_groups: "eve", "x.auth.request.user": "eve", x_tenant: "eve" };
		const headers = { ...forged, "x-tenant": "eve", authorization: "Bearer eve" };
		const { echo } = await balancer.ask(site, { headers });
		expect(echo?.headers).toMatchObject({ "remote-user": "ada", authorization: "Bearer service" });
		expect(JSON.stringify(echo?.headers)).not.toMatch(/eve|x-other/);
		expect(questions.at(-1)?.headers).toMatchObject({ authorization: "Bearer eve" });
		expect(questions.at(-1)?.headers["remote-user"]).toBeUndefined();
	});

	test.each([
		["x-forwarded-user", "eve"],
		["x-authentik-username", "eve"],
		["x-disco-backend", "unknown"],
	])("does not let %s decide anything, even from a trusted proxy", async (name, value) => {
		result = { status: 200 };
		questions = [];
		const { status, echo } = await balancer.ask(site, { headers: { [name]: value }, from: proxy });

		expect([status, questions.length]).toEqual([200, 1]);
		expect(JSON.stringify([questions, echo?.headers])).not.toContain('"eve"');
	});

	test("refuses a request that has passed one service if the response of the next one cannot be used", async () => {
		result = { status: 200, headers: { "set-cookie": `session=${"s".repeat(25_000)}` } };
		questions = [];
		const { status } = await balancer.ask(`${site}/twice`);

		expect([status, questions.map(({ url }) => url)]).toEqual([503, ["/open", "/verify"]]);
	});

	test("keeps the identity of an upload with large headers, and refuses a request for which it has no room", async () => {
		const token = "j".repeat(20_000);
		result = { status: 200, headers: { "x-authentik-jwt": token, "x-authentik-username": "ada" } };
		const upload = { method: "POST", body: "b".repeat(2_000_000), headers: { cookie: "c".repeat(60_000) } };
		for (let round = 0; round < 5; round++) {
			const { echo } = await balancer.ask(site, upload);
			expect(echo?.headers).toMatchObject({ "x-authentik-jwt": token, "x-authentik-username": "ada" });
		}
		result = { status: 200, headers: { "x-authentik-jwt": "j".repeat(60_000) } };
		expect((await balancer.ask(site, { headers: upload.headers })).status).toBe(503);
	});

	test("passes the cookies of a successful auth response to the client", async () => {
		const cookies = [0, 1, 2].map((at) => `session_${at}=${"s".repeat(4_000)}; Expires=Wed, 01 Jan 2031 00:00:00 GMT`);
		result = { status: 202, headers: { "set-cookie": cookies } };
		expect((await balancer.ask(site)).headers["set-cookie"]).toEqual(cookies);
	});

	test("tells the service the host that chose the route and one client, whatever a proxy passes on", async () => {
		result = { status: 200 };
		const headers = {
			host: "WIKI.example.com.:x@public.example.com",
			"x-forwarded-host": "public.example.com",
			"x-forwarded-uri": "/public",
			"x-forwarded-for": "10.0.0.1, 198.51.100.7",
			"x-forwarded-proto": "https",
			forwarded: "host=public.example.com",
		};

		await balancer.ask(`${site}/a?b`, { headers: { ...headers, host: "WIKI.example.com." }, from: proxy });
		expect(questions.at(-1)).toMatchObject({
			url: "/verify",
			headers: {
				"x-forwarded-host": "wiki.example.com",
				"x-forwarded-for": "198.51.100.7",
				"x-forwarded-uri": "/a?b",
				"x-original-url": "https://wiki.example.com/a?b",
			},
		});

		await balancer.ask(site, { headers: { ...headers, host: "wiki.example.com:8080" }, from: office });
		expect(questions.at(-1)?.headers).toMatchObject({
			"x-forwarded-host": "wiki.example.com:8080",
			"x-forwarded-for": office,
			"x-forwarded-proto": "http",
		});

		await balancer.ask(site, { headers, from: proxy });
		expect(JSON.stringify(questions.slice(-3))).not.toContain("public");
	});

	test("sends the URL only once to Authelia's path, where a client cannot supply the other copies", async () => {
		const headers = { "x-original-url": "/explore", "x-auth-request-redirect": "/explore" };
		await balancer.ask(`${site}/explore?a`, { headers });

		const copies = Object.entries(questions.at(-1)?.headers ?? {}).filter(([, value]) => value?.includes("/explore"));
		expect(copies).toEqual([["x-forwarded-uri", "/explore?a"]]);
	});

	test("reports the route as down while the service cannot be reached", async () => {
		await register(agent.client, "gate", { Address: host, Port: await freePort(host) }, {});
		const report = await balancer.report(site, "wiki", ({ State }) => State === "down");
		expect(report).toMatchObject({ Cause: "login-service", Problems: [expect.stringContaining("nothing listens")] });
	});
});
