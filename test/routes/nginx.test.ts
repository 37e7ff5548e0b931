import { once } from "node:events";
import { mkdirSync, writeFileSync } from "node:fs";
import { cpus } from "node:os";
import { join } from "node:path";
import { connect } from "node:tls";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { startAgent, type TestAgent } from "../agent/support.ts";
import { newNetwork } from "../support/addresses.ts";
import { startShop } from "./order-shop.ts";
import {
	type Application,
	newDir,
	register,
	startApplication,
	startBalancer,
	type TestBalancer,
	writeCertificate,
} from "./support.ts";

const network = newNetwork();
const [host, proxy] = [`${network}.1`, `${network}.2`];
const dir = newDir();
const { ca } = writeCertificate(join(dir.path, "certificates"), ["*.example.com", "*.apps.example.com"]);
const site = "https://shop.example.com";
const value = `a "b" 'c' \\ # $HOME \${HOME} %[src] ; }`;
let agent: TestAgent;
let balancer: TestBalancer;
let applications: readonly Application[] = [];

beforeAll(async () => {
	agent = await startAgent(host);
	const [a, b, c] = await Promise.all([
		startApplication(host, "a"),
		startApplication(host, "b"),
		startApplication(host, "c"),
	]);

	applications = [a, b, c];
	const { client, httpAddress } = agent;
	await register(client, "shop", a, {
		route: site,
		route_header_x_note: value,
		route_except: "/secret",
		route_2: `${site}/admin`,
		route_2_allow: "10.0.0.0/8",
	});
	await register(client, "api", b, { route: `${site}/api`, route_rewrite: "/" });
	await register(client, "broken", b, { route: `${site}/broken`, route_header_x_note: "a;\n}" });
	await register(client, "sticky", b, { route: `${site}/sticky`, route_sticky: "true" });
	await register(client, "admin", b, { route: "http://admin.internal" });

	const args = ["-kind=nginx", `-trusted-proxies=${proxy}`, "-access-log", `-certificates=${dir.path}/certificates`];
	mkdirSync(join(dir.path, "partials"));
	writeFileSync(join(dir.path, "partials/nested.tpl"), "location ~ [.]bak$ { return 410; }\n");
	await register(client, "nested", b, { route: `${site}/nested`, route_use: "nested" });
	args.push(`-partials=${dir.path}/partials`);
	balancer = await startBalancer({ host, agent: httpAddress, dataDir: join(dir.path, "data"), ca, args });
	await register(client, "v2", c, { route: `${site}/api/v2,*.apps.example.com` });
	await balancer.until(`${site}/api/v2`, "c");
});
afterAll(async () => {
	await balancer?.stop();
	await Promise.all([agent?.kill("SIGKILL"), ...applications.map((one) => one.close())]);
	dir.remove();
});

test("serves HTTPS over HTTP/2, and redirects HTTP", async () => {
	const socket = connect({ host, port: balancer.httpsPort, servername: "shop.example.com", ca, ALPNProtocols: ["h2"] });
	await once(socket, "secureConnect");
	expect(socket.alpnProtocol).toBe("h2");

	socket.destroy();
	expect((await balancer.ask("http://shop.example.com/a?b")).headers.location).toBe(
		`${site}:${balancer.httpsPort}/a?b`,
	);

	const { echo } = await balancer.until(`${site}/`, "a", {
		headers: { "x-forwarded-proto": "http", "x-forwarded-for": "1.2.3.4" },
		from: host,
	});
	expect(echo?.headers).toMatchObject({
		host: "shop.example.com",
		"x-forwarded-proto": "https",
		"x-forwarded-for": host,
	});
});

test("believes a trusted proxy about HTTPS and the client, who must be in a private network for a private name", async () => {
	const status = async (url: string, headers: Record<string, string>) =>
		(await balancer.ask(url, { headers, from: proxy })).status;
	expect(await status("http://shop.example.com/", { "x-forwarded-proto": "https" })).toBe(200);
	expect(await status("http://shop.example.com/admin", { "x-forwarded-proto": "https" })).toBe(403);
	expect(await status("http://shop.example.com/", { "x-forwarded-proto": "http" })).toBe(308);
	expect(await status("http://admin.internal/", { "x-forwarded-for": "198.51.100.7" })).toBe(403);
	expect(await status("http://admin.internal/", { "x-forwarded-for": "100.64.0.7" })).toBe(200);
});

test("believes no other client about HTTPS, the user or the address", async () => {
	const overHttp = await balancer.ask("http://shop.example.com/", {
		headers: { "x-forwarded-proto": "https" },
		from: host,
	});
	expect(overHttp.status).toBe(308);

	const headers = { "x-forwarded-user": "forged", forwarded: "for=forged", "x-real-ip": "forged" };
	const { status, text } = await balancer.ask(`${site}/`, { headers, from: host });
	expect(status).toBe(200);
	expect(text).not.toContain("forged");
});

test("passes 64 KiB of headers, but no other spelling of its own", async () => {
	const headers = { cookie: "c".repeat(64_000), x_forwarded_for: "10.9.8.7", "x.real.ip": "10.9.8.7" };
	const { echo } = await balancer.ask(`${site}/`, { headers });
	expect(echo?.headers.cookie).toBe(headers.cookie);
	expect(JSON.stringify(echo?.headers)).not.toContain("10.9.8.7");
});

test("chooses the longest path, rewrites it, and matches one more label with a wildcard", async () => {
	expect((await balancer.until(`${site}/apix`, "a")).echo?.url).toBe("/apix");
	expect((await balancer.until(`${site}/api/users?x`, "b")).echo?.url).toBe("/users?x");
	await balancer.until("https://one.apps.example.com/", "c");
	expect((await balancer.ask("http://a.one.apps.example.com/")).status).toBe(404);
});

test("keeps a protected path closed in every spelling", async () => {
	const paths = ["/admin", "//admin", "/%61dmin/", "/ADMIN;x", "/\\admin", "/admin/../", "/x/..;/admin"];
	const replies = await Promise.all(paths.map((path) => balancer.ask(site + path)));
	expect(replies.map(({ status }) => status)).toEqual([403, 403, 403, 403, 403, 400, 400]);

	for (const path of ["/secret", "//secret", "/%73ecret", "/SECRET.php"])
		expect((await balancer.ask(site + path)).status, path).toBe(404);
});

test("passes labels on as text, and refuses wrong ones and options that nginx lacks", async () => {
	expect((await balancer.ask(`${site}/`)).headers["x-note"]).toBe(value);
	expect([(await balancer.ask(`${site}/broken`)).status, (await balancer.ask(`${site}/sticky`)).status]).toEqual([
		503, 503,
	]);
	expect((await balancer.report("shop.example.com/sticky", "sticky")).Problems).toEqual([
		expect.stringMatching(/^sticky@\S+: ROUTE_STICKY needs HAProxy, but the balancer is nginx$/),
	]);
});

test("applies a route's options to a PUT, which has its own location", async () => {
	const put = (path: string) => balancer.ask(site + path, { method: "PUT", body: "x".repeat(200_000) });

	expect((await put("/api/users?x")).echo).toMatchObject({ url: "/users?x", headers: { "content-length": "200000" } });
	expect(await put("/a%2Fb//c")).toMatchObject({ headers: { "x-note": value }, echo: { url: "/a%2Fb//c" } });
	expect((await balancer.ask(`${site}/admin`, { method: "PUT" })).status).toBe(403);
	expect((await balancer.ask(`${site}/secret`, { method: "PUT" })).status).toBe(404);
});

test("accepts a partial with a location, which a named location cannot have", async () => {
	await balancer.until(`${site}/nested`, "b", { method: "PUT" });
	expect((await balancer.ask(`${site}/nested/old.bak`)).status).toBe(410);
});

test("reuses connections only with ROUTE_REUSE_CONNECTIONS, and shows the error page after a PUT", async () => {
	const shop = await startShop(host);
	onTestFinished(() => shop.close());
	await register(agent.client, "orders", shop, {
		route: "http://plain.example.com",
		route_2: "http://busy.example.com",
		route_2_reuse_connections: "true",
	});

	async function reuses(name: string): Promise<boolean> {
		await balancer.until(`http://${name}.example.com/`, 200);
		shop.arrivals.length = 0;
		// Each worker has its own connections.
		for (const _ of [...cpus(), 0]) await balancer.ask(`http://${name}.example.com/`, { method: "POST" });
		return shop.arrivals.some(({ isReused }) => isReused);
	}
	expect([await reuses("plain"), await reuses("busy")]).toEqual([false, true]);

	const reply = await balancer.ask("http://plain.example.com/die", { method: "PUT", body: "x" });
	expect(reply).toMatchObject({ status: 502, text: expect.stringContaining("This site could not respond") });
});
