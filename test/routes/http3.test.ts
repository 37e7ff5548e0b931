import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { outcome } from "../support/programs.ts";
import { programPath } from "../support/tools.ts";
import { useSite } from "./site.ts";
import { register } from "./support.ts";

describe("HAProxy with QUIC", () => {
	const site = useSite("-http3", `-program=${programPath("haproxy-3.2")}`);
	async function ask(path: string, ...options: string[]) {
		const words = ["--exit-on-all-streams-close", "--no-quic-dump", "--no-http-dump", "--timeout=10s", ...options];
		// gtlsclient sends the server name localhost when it connects to an IP address.
		const { stderr } = await outcome("gtlsclient", [
			...words,
			site.host,
			String(site.balancer.httpsPort),
			`https://localhost${path}`,
		]);
		return /:status: (\d+)/.exec(stderr)?.[1];
	}

	test("announces HTTP/3, and applies the same routes and protections", async () => {
		const { agent, balancer, shop, dir } = site;
		await register(agent.client, "shop", shop, { route: "shop.example.com,localhost" });
		expect((await balancer.until("https://shop.example.com/", "shop")).headers["alt-svc"]).toContain(
			`h3=":${balancer.httpsPort}"`,
		);
		await expect.poll(() => ask("/echo", `--download=${dir}`)).toBe("200");
		expect(JSON.parse(readFileSync(join(dir, "echo"), "utf8")).headers["x-forwarded-proto"]).toBe("https");
		writeFileSync(join(dir, "body"), "x".repeat(500_000));
		const upload = ["--http-method=POST", `--data=${dir}/body`];
		expect(await ask("/", ...upload)).toBe("200");
		expect(shop.posts[0]).toHaveLength(500_000);

		await register(agent.client, "admin", shop, {
			route: "localhost/admin",
			route_allow: "tailscale",
			route_2: "localhost/small",
			route_2_body_max: "1KB",
		});
		await expect.poll(() => ask("/admin")).toBe("403");
		await expect.poll(() => ask("/small", ...upload)).toBe("413");
		expect(await ask("/small")).toBe("200");
		expect((await balancer.status()).Balancer?.Problems).toEqual([]);
	});
});

describe("HAProxy without QUIC", () => {
	const site = useSite("-http3", `-program=${programPath("haproxy-2.8")}`);

	test("serves the other protocols, announces nothing, and reports a problem", async () => {
		await register(site.agent.client, "shop", site.shop, { route: "shop.example.com" });
		expect((await site.balancer.until("https://shop.example.com/", "shop")).headers).not.toHaveProperty("alt-svc");
		await expect.poll(async () => (await site.routes()).stderr, { interval: 500 }).toContain("does not support QUIC");
	});
});
