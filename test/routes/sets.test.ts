import { hashSync } from "bcryptjs";
import { describe, expect, test } from "vitest";
import { routeHaproxies } from "../support/balancer.ts";
import { useSite } from "./site.ts";
import { register } from "./support.ts";

describe.each(routeHaproxies())("sets of options, %s", (program) => {
	const site = useSite(`-program=${program}`);
	const url = "http://shop.example.com/";
	const as = (client: string) => ({ from: site.host, headers: { "x-forwarded-for": client } });
	const set = async (...words: string[]) =>
		expect(await site.routes("options", "set", ...words)).toMatchObject({ exitCode: 0 });

	test("a route is closed until its set exists, and a client must be in every allow list", async () => {
		const { agent, balancer, shop } = site;
		await register(agent.client, "shop", shop, {
			route: url,
			route_use: "home",
			route_allow: "10.1.0.0/16,203.0.113.9,cloudflare",
			route_header_x_a: "own",
		});
		await balancer.until(url, 503);
		await set("default", "header_x_a=default", `header_x_b=${"%".repeat(3_900)}`);
		await set("home", "allow=lan,104.16.0.1", "request_header_x_key=hunter2");

		const { headers, echo } = await balancer.until(url, "shop", as("10.1.2.3"));
		expect([headers["x-a"], headers["x-b"]?.length, echo?.headers["x-key"]]).toEqual(["own", 3_900, "hunter2"]);
		await balancer.oldWorkersEnded();

		// The last one is a Cloudflare address, but it is not the peer's address.
		for (const client of ["10.2.0.1", "203.0.113.9", "104.16.0.1"])
			expect((await balancer.ask(url, as(client))).status, client).toBe(403);
		await expect
			.poll(async () => (await site.routes(url)).stdout, { interval: 500 })
			.toContain("cloudflare (from set home, label)");

		const { stdout } = await site.routes("options");
		expect(stdout).toContain("home\n  allow=lan,104.16.0.1\n");
		expect(stdout + balancer.output()).not.toContain("hunter2");
		expect(await site.routes("options", "set", "home", "alow=lan")).toMatchObject({
			exitCode: 1,
			stderr: expect.stringContaining("did you mean allow?"),
		});
	});

	test("a request must pass every list of users and every login service", async () => {
		const { agent, balancer, shop } = site;
		const users = (...names: string[]) => names.map((name) => `${name}:${hashSync("secret", 4)}`).join("\n");
		await agent.client.kv.put("disco/routes/users/staff", users("ada", "bob"));
		await agent.client.kv.put("disco/routes/users/admins", users("ada", "eve"));
		await set("staff", "auth=staff", "forward_auth=shop/first");
		await register(agent.client, "admin", shop, {
			...{
				route: "http://admin.example.com",
				route_use: "staff",
				route_auth: "admins",
				route_forward_auth: "shop/second",
			},
			...{ route_2: "http://refused.example.com", route_2_use: "staff", route_2_forward_auth: "shop/fail" },
		});

		const user = (name: string) => ({ headers: { authorization: `Basic ${btoa(`${name}:secret`)}` } });
		await balancer.until("http://admin.example.com/", 200, user("ada"));
		await balancer.until("http://refused.example.com/", 500, user("ada"));
		for (const name of ["bob", "eve"]) await balancer.until("http://admin.example.com/", 401, user(name));
		expect((await site.routes("options", "delete", "staff")).exitCode).toBe(0);

		await balancer.until("http://admin.example.com/", 503, user("ada"));
	});

	test("writing default again keeps the protection of imported entry points", async () => {
		const { kv } = site.agent.client;
		await set("traefik-entry-points", "allow=lan");
		await kv.put("disco/routes/options/default", "use=traefik-entry-points\n");
		await set("default", "compress=true", "use=home");
		expect((await kv.raw("disco/routes/options/default")).value?.toString()).toBe(
			"compress=true\nuse=traefik-entry-points,home\n",
		);
	});

	test("sets still apply after a start without the agent", async () => {
		await site.balancer.stop();
		await site.agent.stop();
		await site.startBalancer();
		expect((await site.balancer.ask(url, as("10.1.2.3"))).status).toBe(200);
		expect((await site.balancer.ask(url, as("203.0.113.9"))).status).toBe(403);
	});
});
