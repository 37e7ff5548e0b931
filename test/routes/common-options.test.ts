import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { describe, expect, onTestFinished, test } from "vitest";
import { routeBalancerFlags } from "../support/balancer.ts";
import { useSite } from "./site.ts";
import { register } from "./support.ts";

describe.each(routeBalancerFlags())("common options, %s", (flag) => {
	const site = useSite(flag);

	test("request headers are set as text, replaced and removed, also in other spellings", async () => {
		const text = `a %[src] "b" $host \\ #'`;
		await register(site.agent.client, "headers", site.shop, {
			route: "headers.example.com",
			route_request_header_x_tenant: text,
			route_request_header_authorization: "",
			route_request_header_host: "inner.lan",
		});

		const headers = { "x-tenant": "other", x_tenant: "other", authorization: "Basic x" };
		const { echo } = await site.balancer.until("https://headers.example.com/", "shop", { headers });
		expect(echo?.headers).toMatchObject({
			"x-tenant": text,
			host: "inner.lan",
			"x-forwarded-proto": "https",
			"x-forwarded-host": "headers.example.com",
		});
		expect([echo?.headers.authorization, echo?.headers["x_tenant"]]).toEqual([undefined, undefined]);
	});

	test("security headers give way to the application and to labels, and a silent instance gets 504", async () => {
		const server = createServer(({ url }, response) => {
			if (url !== "/silent") response.writeHead(200, { "x-frame-options": "DENY", "x-powered-by": "PHP" }).end();
		});

		await once(server.listen(0, site.host), "listening");
		onTestFinished(() => void server.close().closeAllConnections());
		await register(
			site.agent.client,
			"secure",
			{ Address: site.host, Port: (server.address() as AddressInfo).port },
			{
				route: "secure.example.com,http://plain.example.com",
				route_secure_headers: "true",
				route_header_referrer_policy: "no-referrer",
				route_header_x_powered_by: "",
				route_timeout: "1s",
			},
		);

		const { headers } = await site.balancer.until("https://secure.example.com/", 200);
		expect(headers).toMatchObject({
			"x-content-type-options": "nosniff",
			"x-frame-options": "DENY",
			"referrer-policy": "no-referrer",
			"strict-transport-security": "max-age=31536000",
		});
		expect(headers).not.toHaveProperty("x-powered-by");
		expect((await site.balancer.until("http://plain.example.com/", 200)).headers).not.toHaveProperty(
			"strict-transport-security",
		);

		await site.balancer.until("https://secure.example.com/silent", 504);
	});

	test("redirects lead to a path or URL, and not to themselves", async () => {
		await register(site.agent.client, "moved", site.shop, {
			route: "http://moved.example.com",
			route_redirect: "/admin/",
			route_2: "http://moved.example.com/dav",
			route_2_redirect: "/a%20b/$uri?x='1'#top",
			route_3: "http://old.example.com",
			route_3_redirect: "https://example.org",
			route_4: "pi.example.com",
			route_4_redirect: "https://Pi.example.com/admin/",
			route_5: "main.example.com,alias.example.com,http://main.example.com",
			route_5_redirect: "https://main.example.com",
		});

		const target = async (url: string) => (await site.balancer.until(url, 308)).headers.location;
		expect(await target("http://moved.example.com/")).toBe("/admin/");
		expect(await target("http://moved.example.com/dav/x")).toBe("/a%20b/$uri?x='1'#top");
		expect(await target("http://old.example.com/a?b=c")).toBe("https://example.org/a?b=c");

		await site.balancer.until("http://moved.example.com/admin/users", "shop");
		expect(await target("https://pi.example.com/")).toBe("https://Pi.example.com/admin/");
		await site.balancer.until("https://pi.example.com/admin/", "shop");
		for (const other of ["https://alias.example.com/a", "http://main.example.com/a"])
			expect(await target(other)).toBe("https://main.example.com/a");

		await site.balancer.until("https://main.example.com/a", "shop");
	});

	test("lan and tailscale name networks", async () => {
		await register(site.agent.client, "home", site.shop, {
			route: "http://lan.example.com",
			route_allow: "LAN",
			route_2: "http://net.example.com",
			route_2_allow: "tailscale",
		});
		for (const [client, lan, net] of [
			["192.168.1.2", 200, 403],
			["100.100.1.2", 403, 200],
			["203.0.113.9", 403, 403],
		] as const) {
			const question = { from: site.host, headers: { "x-forwarded-for": client } };
			await site.balancer.until("http://lan.example.com/", lan, question);
			await site.balancer.until("http://net.example.com/", net, question);
		}
	});

	test("lan and private names refuse the public visitors of a proxy that is not trusted", async () => {
		const proxy = site.host.replace(/\d+$/, "7");
		await register(site.agent.client, "relayed", site.shop, {
			route: "http://relayed.example.com",
			route_allow: "lan",
			route_compress: "true",
			route_2: "http://relayed.internal",
			route_3: "http://office.example.com",
			route_3_allow: "lan,203.0.113.0/24",
			route_4: "http://proxy.example.com",
			route_4_allow: proxy,
		});
		const hosts = ["relayed.example.com", "relayed.internal", "office.example.com", "proxy.example.com"];
		for (const host of hosts) await site.balancer.until(`http://${host}/`, "shop", { from: proxy });

		const [admitted, refused] = [
			[200, 200, 200, 200],
			[403, 403, 403, 200],
		];
		for (const [visitor, expected] of Object.entries({
			"192.168.1.7": admitted,
			"198.51.100.7, 192.168.1.7": admitted,
			"::ffff:192.168.1.7": admitted,
			"fd00::7": admitted,
			"100.64.0.7": admitted,
			unknown: admitted,
			"203.0.113.9": [403, 403, 200, 200],
			"198.51.100.7": refused,
			"192.168.1.7, 198.51.100.7": refused,
			"192.168.1.7,198.51.100.7:4711": refused,
			"::ffff:198.51.100.7": refused,
			"2001:db8::7": refused,
		})) {
			const question = { from: proxy, headers: { "x-forwarded-for": visitor } };
			const replies = await Promise.all(hosts.map((host) => site.balancer.ask(`http://${host}/`, question)));
			expect(
				replies.map(({ status }) => status),
				visitor,
			).toEqual(expected);
		}
	});

	test("a second domain hides a path that only the first one protects, and serves all others", async () => {
		await register(site.agent.client, "two", site.shop, {
			route: "http://first.example.com,http://second.example.com",
			route_2: "http://first.example.com/my/admin",
			route_2_allow: "192.0.2.1",
		});
		await site.balancer.until("http://first.example.com/my/admin", 403);
		await site.balancer.until("http://second.example.com/", "shop");

		const status = async (path: string) => (await site.balancer.ask(`http://second.example.com${path}`)).status;
		for (const path of ["/my/admin", "/my/admin/users", "//My/%61dmin;x", "/my;x/admin", "/my\\admin", "/./my/admin"])
			expect(await status(path), path).toBe(404);
		expect(await status("/my;%2fx/admin")).toBe(400);
		for (const path of ["/my", "/my/admin-guide", "/other/my/admin"]) expect(await status(path), path).toBe(200);

		const { Warnings } = await site.balancer.report("http://first.example.com/my/admin", "two");
		expect(Warnings).toBeUndefined();
	});
});
