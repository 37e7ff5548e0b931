import { once } from "node:events";
import { mkdirSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { connect as connectHttp2, createServer as createHttp2Server } from "node:http2";
import { createServer as createHttpsServer } from "node:https";
import { type AddressInfo, connect, createServer as createTcpServer, type Server } from "node:net";
import { join } from "node:path";
import { connect as connectTls } from "node:tls";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { builtInTemplate } from "../../balancer/proxy/built-in.ts";
import { routesConfig } from "../../balancer/settings/settings.ts";
import { freePort, startAgent, type TestAgent } from "../agent/support.ts";
import { newNetwork } from "../support/addresses.ts";
import { routeHaproxies } from "../support/balancer.ts";
import { eventually, outcome } from "../support/programs.ts";
import {
	type Application,
	maxHeaderSize,
	newDir,
	register,
	repeat,
	startApplication,
	startBalancer,
	type TestBalancer,
	writeCertificate,
} from "./support.ts";

/** The password is "secret". */
const staff = "ada:$6$saltsalt$TVLlQcbpFVof5W3Yz4DTP6gRstiNuHwwTt6GLc1E5n0U0aDehy0S5knV8wiOQSpT0Y77vwPZN.Pq.H91p5hVO1";
const asAda = { headers: { authorization: `Basic ${btoa("ada:secret")}` } };

describe.each(routeHaproxies())("the rules and options of routes with %s", (program) => {
	const network = newNetwork();
	const [host, proxy, office] = [`${network}.1`, `${network}.2`, `${network}.3`];
	const dir = newDir();
	const site = writeCertificate(join(dir.path, "certificates"), ["*.example.com", "*.apps.example.com"]);
	const servers: Server[] = [];
	let agent: TestAgent;
	let balancer: TestBalancer;
	let tcpPort: number;
	let a: Application;
	let b: Application;
	let c: Application;
	const add = (...words: Parameters<typeof register> extends [unknown, ...infer Rest] ? Rest : never) =>
		register(agent.client, ...words);
	/** Like `until`, for a route that needs a reload. Later requests reach only the new worker. */
	const loaded: TestBalancer["until"] = async (...words) => {
		const reply = await balancer.until(...words);
		await balancer.oldWorkersEnded();
		return reply;
	};
	const listening = async (server: Server) => {
		servers.push(server);
		await once(server.listen(0, host), "listening");
		return { Address: host, Port: (server.address() as AddressInfo).port };
	};

	beforeAll(async () => {
		const partials = join(dir.path, "partials");
		mkdirSync(partials);
		writeFileSync(join(partials, "cors.tpl"), "\thttp-response set-header access-control-allow-origin {{ .Host }}\n");
		writeFileSync(join(partials, "frontend.tpl"), "\thttp-request set-header x-edge yes\n");
		writeFileSync(join(partials, "503.html"), "<p>Back soon</p>");
		agent = await startAgent(host);
		[a, b, c] = await Promise.all([
			startApplication(host, "a"),
			startApplication(host, "b"),
			startApplication(host, "c"),
		]);
		tcpPort = await freePort(host);
		balancer = await startBalancer({
			host,
			agent: agent.httpAddress,
			dataDir: join(dir.path, "data"),
			ca: site.ca,
			args: [`-program=${program}`, `-certificates=${dir.path}/certificates`, `-partials=${partials}`, "-tags=fabio"],
			env: { DISCO_TCP_PORTS: String(tcpPort), DISCO_TRUSTED_PROXIES: proxy, DISCO_ACCESS_LOG: "true" },
		});
	});
	afterAll(async () => {
		await balancer?.stop();
		await Promise.all([agent?.kill("SIGKILL"), a?.close(), b?.close(), c?.close()]);
		for (const server of servers) server.close();
		dir.remove();
	});

	test("serves HTTPS over HTTP/2 and redirects HTTP and other hosts, without a reload", async () => {
		await add("shop", a, { route: "Shop.example.com", route_redirect_from: "www.example.com" });
		const { echo } = await balancer.until("https://shop.example.com/", "a", {
			headers: { "x-forwarded-for": "1.2.3.4", "x-forwarded-port": "1" },
			from: office,
		});
		expect(echo?.headers).toMatchObject({ "x-forwarded-for": office, "x-forwarded-proto": "https", "x-edge": "yes" });
		expect(echo?.headers["x-forwarded-port"]).toBe("443");

		const withPort = await balancer.ask("https://shop.example.com/", { headers: { host: "shop.example.com:8443" } });
		expect(withPort.echo?.headers["x-forwarded-port"]).toBe("8443");
		const target = `https://shop.example.com:${balancer.httpsPort}/cart?x=1`;

		for (const url of [
			"http://shop.example.com/cart?x=1",
			"http://www.example.com/cart?x=1",
			"https://www.example.com/cart?x=1",
		]) {
			expect((await balancer.until(url, 308)).headers.location).toBe(target);
		}

		const socket = connectTls({
			host,
			port: balancer.httpsPort,
			servername: "shop.example.com",
			ca: site.ca,
			ALPNProtocols: ["h2"],
		});

		await once(socket, "secureConnect");
		expect(socket.alpnProtocol).toBe("h2");
		socket.destroy();
		await expect(balancer.ask("https://other.example.com/")).rejects.toThrow();
		expect(await balancer.reloads()).toBe(0);
	});

	test("logs each request", async () => {
		await balancer.ask("https://shop.example.com/basket?x=1", { from: office });
		const line = new RegExp(
			`^${office} \\[.*\\] shop.example.com "GET /basket\\?x=1 HTTP/1.1" 200 \\d+ \\d+ms shop`,
			"m",
		);
		await expect.poll(() => balancer.output()).toMatch(line);
	});

	test("passes on no other spelling of its own headers, not even from a trusted proxy", async () => {
		const names = [
			"X_Forwarded_For",
			"X-Forwarded_Host",
			"X.Forwarded.Proto",
			"X-Forwarded-Ssl_",
			"X_Real_IP",
			"X-Real-IP",
		];
		const headers = { ...Object.fromEntries(names.map((name) => [name, "10.9.8.7"])), X_Api_Key: "kept" };
		for (const from of [office, proxy]) {
			const { echo } = await balancer.ask("https://shop.example.com/", { headers, from });
			expect(echo?.headers["x_api_key"]).toBe("kept");
			expect(JSON.stringify(echo?.headers)).not.toContain("10.9.8.7");
		}
	});

	test("counts a request as HTTPS if it was that at a trusted proxy", async () => {
		await add("both", b, {
			route: "both.example.com",
			route_2: "http://both.example.com",
			route_2_weight: "0",
			route_2_hold: "0s",
		});
		await add("plain", b, { route: "http://plain.example.com,*.apps.example.com/tunnel" });
		await loaded("http://both.example.com/", 503);
		await balancer.until("http://plain.example.com/", "b");

		const status = async (name: string, proto: string, from = proxy) =>
			(await balancer.ask(`http://${name}`, { headers: { "x-forwarded-proto": proto }, from })).status;
		for (const name of ["shop.example.com", "both.example.com", "plain.example.com", "x.apps.example.com/tunnel"])
			expect([name, await status(name, "https")]).toEqual([name, 200]);
		expect(await status("shop.example.com", "http")).toBe(308);
		expect(await status("shop.example.com", "https, http")).toBe(308);
		expect(await status("shop.example.com", "https", office)).toBe(308);
	});

	test("admits only private networks to private names, unless they have an allow list", async () => {
		const before = await balancer.reloads();
		await add("admin", a, { route: "http://admin.internal,http://*.localhost,http://localhost,http://admin.test" });
		await balancer.until("http://admin.test/", "a");
		await balancer.until("http://localhost/", "a");
		expect(await balancer.reloads()).toBe(before);

		await add("open", a, { route: "http://open.internal", route_allow: "0.0.0.0/0,::/0" });
		await loaded("http://open.internal/", "a");
		const status = async (name: string, client: string) =>
			(await balancer.ask(`http://${name}/`, { headers: { "x-forwarded-for": client }, from: proxy })).status;

		for (const name of ["admin.internal", "ADMIN.internal.:80", "x.localhost", "localhost"]) {
			for (const client of ["198.51.100.7", "2001:db8::7", "10.0.0.1, 198.51.100.7", "unknown"])
				expect([name, client, await status(name, client)]).toEqual([name, client, 403]);
			for (const client of ["192.168.1.2", "100.100.1.2", "fd7a:115c:a1e0::1"])
				expect([name, client, await status(name, client)]).toEqual([name, client, 200]);
		}

		expect([await status("open.internal", "2001:db8::7"), await status("admin.test", "198.51.100.7")]).toEqual([
			200, 200,
		]);
		expect((await balancer.report("http://admin.internal", "admin")).Options).toEqual(["private networks only"]);
	});

	test("passes 64 KiB of headers in 200 lines in both directions, with HTTP/1.1 and HTTP/2", async () => {
		const lines = Array.from({ length: 200 }, (_, at) => [`x-${100 + at}`, "~".repeat(at === 0 ? 30_000 : 168)]);
		const headers = Object.fromEntries(lines) as Record<string, string>;

		const mirror = createServer({ maxHeaderSize }, (request, response) => {
			const own = Object.entries(request.headers).filter(([name]) => name in headers);
			response.writeHead(200, Object.fromEntries(own)).end();
		});

		await add("mirror", await listening(mirror), { route: "mirror.example.com" });
		await balancer.until("https://mirror.example.com/", 200);
		expect((await balancer.ask("https://mirror.example.com/", { headers })).headers).toMatchObject(headers);

		const session = connectHttp2(`https://${host}:${balancer.httpsPort}`, {
			servername: "mirror.example.com",
			ca: site.ca,
			maxHeaderListPairs: 300,
			maxSendHeaderBlockLength: maxHeaderSize,
			settings: { maxHeaderListSize: maxHeaderSize },
		});

		await once(session, "localSettings");
		const stream = session.request({ ":authority": "mirror.example.com", ...headers }).resume();
		expect((await once(stream, "response"))[0]).toMatchObject(headers);

		session.destroy();
		const tooMany = Object.fromEntries(Array.from({ length: 310 }, (_, at) => [`x-${at}`, "1"]));
		expect([400, 431]).toContain((await balancer.ask("https://mirror.example.com/", { headers: tooMany })).status);
	});

	test("prefers an exact host to a wildcard, and then the longest path", async () => {
		await add("any", c, { route: "*.apps.example.com/api/v2/more,*.apps.example.com" });
		await add("root", a, { route: "one.apps.example.com" });
		await add("api", b, { route: "one.apps.example.com/api", route_rewrite: "/" });
		await add("v2", c, { route: "one.apps.example.com/api/v2" });
		await loaded("https://one.apps.example.com/api", "b");

		// Until /api is loaded, the wildcard's instance serves this path too.
		await balancer.until("https://one.apps.example.com/api/v2", "c");
		await balancer.until("https://one.apps.example.com/", "a");
		await balancer.until("https://two.apps.example.com/", "c");

		const seen = async (url: string) => {
			const { echo } = await balancer.ask(`https://${url}`);
			return `${echo?.instance} ${echo?.url}`;
		};
		expect(await seen("one.apps.example.com/apix")).toBe("a /apix");
		expect(await seen("one.apps.example.com/api")).toBe("b /");
		expect(await seen("one.apps.example.com/api/users/?x=/api")).toBe("b /users/?x=/api");
		expect(await seen("one.apps.example.com/api/v2/more")).toBe("c /api/v2/more");
		expect(await seen("two.apps.example.com/api")).toBe("c /api");
		expect((await balancer.ask("http://a.two.apps.example.com/")).status).toBe(404);
		expect((await balancer.ask("https://one.apps.example.com/api%2Fx/y")).status).toBe(400);
	});

	test("never opens a protected path: while it is added, in another spelling, or with a wrong option", async () => {
		const site = "http://wiki.example.com";
		const load = repeat(() => balancer.ask(`${site}/admin`));
		await agent.client.kv.put("disco/routes/users/staff", `\ufeff${staff}\r\n\r\n`);

		const labels = { route: site, route_2: `${site}/admin` };
		await add("wiki", a, { ...labels, route_2_auth: "staff" });
		await loaded(`${site}/admin`, 401);
		await balancer.until(`${site}/`, "a");
		expect((await balancer.ask(`${site}/admin/x`, asAda)).echo?.url).toBe("/admin/x");

		for (const path of ["//admin", "/%61dmin", "/ADMIN/", "/admin;x", "/\\admin", "/%2fadmin/x", "/./admin"]) {
			expect([path, (await balancer.ask(site + path)).status]).toEqual([path, 401]);
		}

		for (const path of ["/x/../admin", "/x/%2e%2e/admin", "/%2e/admin", "/x/..;/admin", "/%61dmin/%zz", "/admin%00"]) {
			expect([path, (await balancer.ask(site + path)).status]).toEqual([path, 400]);
		}
		for (const host of ["wiki.example.com/x", "wiki.example.com/", "wiki.example.com:80?"])
			expect((await balancer.ask(`${site}/admin`, { headers: { host } })).status).toBe(400);

		await add("wiki", a, { ...labels, route_2_auht: "staff" });
		expect((await balancer.until(`${site}/admin`, 503)).text).toBe("<p>Back soon</p>");
		const { Problems } = await balancer.report(`${site}/admin`, "wiki");
		expect(Problems).toEqual(["wiki@n1: ROUTE_2_AUHT is not an option; did you mean ROUTE_2_AUTH?"]);

		const statuses = new Set((await load.stop()).map(({ status }) => status));
		expect([...statuses].filter((status) => ![401, 404, 503].includes(status))).toEqual([]);
	});

	test("lets the other users in if one cannot be read, and names its line", async () => {
		const weak = "$6$rounds=10$salt$".padEnd(104, "a");
		await agent.client.kv.put("disco/routes/users/team", `${staff}\nbob:hunter2\neve:${weak}\n`);
		await add("team", a, { route: "http://team.example.com", route_auth: "team" });
		await loaded("http://team.example.com/", "a", asAda);
		const report = await balancer.report("http://team.example.com", "team", ({ Problems }) => Problems.length === 1);
		expect(report).toMatchObject({ State: "degraded", Cause: "invalid" });
		expect(report.Problems[0]).toMatch(/users\/team cannot log in: line 2 has no SHA-512.*2 lines are invalid/);
	});

	test("passes labels on as text, or refuses them with a reason", async () => {
		const value = `a "b" 'c' \\ # $HOME \${HOME} %[src] 100%`;
		await add("broken", a, { route: "http://broken.example.com", route_header_x_note: "a\n\thttp-request allow" });
		await add("odd", a, { route: 'http://odd.example.com" ;\nx' });
		await add("text/a b;\"c'", a, {
			route: "http://text.example.com",
			route_header_x_note: value,
			route_compress: "true",
			route_use: "cors",
			route_except: "/admin",
		});

		const { headers } = await loaded("http://text.example.com/", 200, {
			headers: { "accept-encoding": "gzip" },
		});
		expect(headers).toMatchObject({
			"x-note": value,
			"content-encoding": "gzip",
			"access-control-allow-origin": "text.example.com",
		});
		expect((await balancer.ask("http://text.example.com/%41dmin.php")).status).toBe(404);
		expect((await balancer.ask("http://broken.example.com/")).status).toBe(503);
		expect((await balancer.report("http://broken.example.com", "broken")).Problems[0]).toContain(
			"is not one line of ASCII text",
		);
		expect((await balancer.report("", "odd")).Problems[0]).toContain("is not an address");
	});

	test("applies allow lists and limits to the client, also behind a trusted proxy", async () => {
		await add("inside", a, {
			route: "http://inside.example.com",
			route_allow: `${office}/32, fd00::/8`,
			route_limit: "3/1h",
		});

		const url = "http://inside.example.com/";
		await loaded(url, 403);
		const behind = { headers: { "x-forwarded-for": office, "x-forwarded-proto": "https" } };
		expect((await balancer.ask(url, behind)).status).toBe(403);

		const { echo } = await balancer.ask(url, { ...behind, from: proxy });
		expect(echo?.headers).toMatchObject({ "x-forwarded-for": `${office}, ${proxy}`, "x-forwarded-proto": "https" });
		const statuses = [];
		for (let count = 0; count < 3; count++) statuses.push((await balancer.ask(url, { from: office })).status);
		expect(statuses).toEqual([200, 200, 429]);
	});

	test("counts an IPv6 /64 as one client, and admits a persistent client again", async () => {
		const from = (client: string) => ({ headers: { "x-forwarded-for": client }, from: proxy });
		const [slow, fast] = ["http://slow.example.com/", "http://fast.example.com/"];
		await add("slow", a, { route: slow, route_limit: "1/day" });
		await loaded(slow, "a");

		const statuses = [];
		for (const client of [
			"2001:db8::1",
			"2001:db8::2",
			"2001:db8:0:1::1",
			"::ffff:192.0.2.1",
			"::ffff:192.0.2.2",
			"192.0.2.1",
		])
			statuses.push((await balancer.ask(slow, from(client))).status);
		expect(statuses).toEqual([200, 429, 200, 200, 200, 429]);

		await add("fast", a, { route: fast, route_limit: "1/s" });
		await loaded(fast, "a");
		expect((await balancer.until(fast, 429)).headers["retry-after"]).toBe("1");
		await balancer.until(fast, "a");
	});

	test("shares requests by weight, and keeps clients with a cookie", async () => {
		const url = "http://canary.example.com/";
		const labels = { route: url, route_sticky: "true" };
		await add("canary/1", a, { ...labels, route_weight: "3" });
		await loaded(url, "a");

		const load = repeat(() => balancer.ask(url), 8);
		await add("canary/2", b, { ...labels, route_weight: "1" });
		const cookie = (await balancer.until(url, "b")).headers["set-cookie"]?.[0]?.split(";")[0] ?? "";
		expect((await load.stop()).filter(({ headers }) => headers["set-cookie"] === undefined)).toEqual([]);

		const answersOfB = async (headers: Record<string, string>) => {
			const instances: unknown[] = [];
			while (instances.length < 80) instances.push((await balancer.ask(url, { headers })).echo?.instance);
			expect(instances).not.toContain(undefined);
			return instances.filter((each) => each === "b").length;
		};

		// HAProxy's first rounds after a server change are not exact.
		expect([18, 19, 20, 21, 22]).toContain(await answersOfB({}));
		expect(await answersOfB({ cookie })).toBe(80);
	});

	test("speaks HTTP/2 with trailers, as gRPC does, and HTTPS to instances", async () => {
		const grpc = createHttp2Server((_request, response) => {
			response.addTrailers({ "grpc-status": "0" });
			response.end("message");
		});
		await add("grpc", await listening(grpc), { route: "grpc.example.com", route_protocol: "h2c" });
		const secure = createHttpsServer(site, (_request, response) => response.writeHead(201).end());
		await add("secure", await listening(secure), { route: "http://secure.example.com", route_protocol: "https" });
		await balancer.until("http://secure.example.com/", 201);
		await loaded("https://grpc.example.com/", 200);
		const session = connectHttp2(`https://${host}:${balancer.httpsPort}`, {
			servername: "grpc.example.com",
			ca: site.ca,
		});
		const stream = session
			.request({ ":authority": "grpc.example.com", ":method": "POST", te: "trailers" })
			.end("question")
			.resume();
		expect((await once(stream, "trailers"))[0]).toMatchObject({ "grpc-status": "0" });
		session.destroy();

		for (const port of ["1/admin", "1?", "1@other.example.com", "1#"]) {
			const headers = { host: `grpc.example.com:${port}` };
			expect([port, (await balancer.ask("https://grpc.example.com/", { headers })).status]).toEqual([port, 400]);
		}
	});

	test("forwards TCP ports, and TLS by the server name next to HTTPS", async () => {
		const greeter = createTcpServer((socket) => socket.on("error", () => socket.destroy()).end("hello"));
		const address = await listening(greeter);
		await add("db", address, { route: `tcp://:${tcpPort}`, route_allow: office });
		await add("other-db", address, { route: "tcp://:1" });

		const own = writeCertificate(join(dir.path, "own"), ["vault.example.com"]);
		const vault = createHttpsServer(own, (_request, response) => response.writeHead(202).end());
		await add("vault", await listening(vault), { route: "tls://vault.example.com" });
		await balancer.until("https://vault.example.com/", 202, { ca: own.ca });

		const greeting = async (localAddress: string) =>
			(await connect({ host, port: tcpPort, localAddress }).toArray()).join("");
		await eventually("a greeting", async () => (await greeting(office)) === "hello");
		expect(await greeting(proxy)).toBe("");
		expect(
			(await balancer.until("https://shop.example.com/", "a", { from: office })).echo?.headers["x-forwarded-for"],
		).toBe(office);
		expect((await balancer.report("tcp://:1", "other-db")).Problems[0]).toContain("-tcp-ports");
	});

	test("reads fabio's tags, and disables a route with an unknown option", async () => {
		await add("fabio", b, {}, [
			"urlprefix-fabio.example.com/app strip=/app",
			"urlprefix-fabio.example.com/app/admin auth=basic",
		]);
		expect((await loaded("http://fabio.example.com/app/x", "b")).echo?.url).toBe("/x");
		expect((await balancer.ask("http://fabio.example.com/app/admin")).status).toBe(503);
	});

	test("reports traffic and unreachable instances, which disco routes shows", async () => {
		await add("count/up", c, { route: "http://count.example.com" });
		await add("count/down", { Address: host, Port: await freePort(host) }, { route: "http://count.example.com" });
		await balancer.until("http://count.example.com/fail", 500);
		await balancer.ask("http://count.example.com/");

		const report = await balancer.report(
			"http://count.example.com",
			"count",
			// The 500 causes an early reading, which can see the second request before its instance has it.
			({ Traffic, Ready, Instances }) =>
				Traffic.Requests === 2 && Ready === 1 && Instances.some((each) => each.Traffic.Requests === 2),
		);

		expect(report).toMatchObject({ State: "degraded", Total: 2, Traffic: { Errors: 1 } });
		expect(report.Problems).toEqual([
			expect.stringMatching(/^down@\S+: the balancer cannot connect to .*nothing listens/),
		]);
		expect(report.Instances.find(({ ID }) => ID === "up")).toMatchObject({
			Reachable: true,
			Traffic: { Requests: 2, Errors: 1 },
		});

		const routes = (...words: string[]) =>
			outcome(process.execPath, ["dist/disco.js", "routes", ...words], {
				env: { CONSUL_HTTP_ADDR: agent.httpAddress },
			});
		await eventually("an announcement", async () =>
			JSON.stringify(await agent.client.consumers.tools()).includes("nothing listens"),
		);

		const [list, one] = await Promise.all([routes(), routes("shop.example.com/cart")]);
		expect(list).toMatchObject({
			exitCode: 2,
			stdout: expect.stringMatching(/\nshop.example.com +shop +1\/1 +29 days/),
		});
		expect(list.stdout).toMatch(/count.example.com +count +1\/2 .* down@\S+: the balancer cannot connect/);
		expect(one).toMatchObject({ exitCode: 0, stdout: expect.stringContaining("goes to the service shop") });
		expect(await routes("reserve", "Count.example.com", "shop")).toMatchObject({ exitCode: 0 });

		await balancer.report("http://count.example.com", "count", ({ Total }) => Total === 0);
		expect(await routes("release", "count.example.com")).toMatchObject({ exitCode: 0 });
		await balancer.until("http://count.example.com/", "c");
		expect(balancer.output()).not.toMatch(/PRIVATE KEY|\$6\$|ALERT/);
	});
});

test.each(routeHaproxies())("only private networks reach a private name with tls://, with %s", async (program) => {
	const network = newNetwork();
	const [host, office, outside] = [`${network}.1`, `${network}.2`, `${network}.3`];
	const dir = newDir();
	onTestFinished(dir.remove);

	// All loopback addresses are private, and no header can name another client here, so the list is made shorter.
	const source = join(dir.path, "haproxy.ctmpl");
	const template = builtInTemplate(routesConfig({ config: source, "data-dir": dir.path }));
	writeFileSync(source, template.replace("acl private src {{ . }}", `acl private src ${office}`));

	const own = writeCertificate(join(dir.path, "own"), ["vault.internal"]);
	const vault = createHttpsServer(own, (_request, response) => response.writeHead(202).end());
	await once(vault.listen(0, host), "listening");
	onTestFinished(() => void vault.close());

	const agent = await startAgent(host);
	onTestFinished(async () => void (await agent.kill("SIGKILL")));
	const address = { Address: host, Port: (vault.address() as AddressInfo).port };
	await register(agent.client, "vault", address, { route: "tls://vault.internal" });

	const args = [`-program=${program}`, `-source=${source}`];
	const balancer = await startBalancer({
		host,
		agent: agent.httpAddress,
		dataDir: join(dir.path, "data"),
		args,
		ca: own.ca,
	});
	onTestFinished(() => balancer.stop());

	await balancer.until("https://vault.internal/", 202, { from: office });
	await expect(balancer.ask("https://vault.internal/", { from: outside })).rejects.toMatchObject({
		code: "ECONNRESET",
	});
});
