import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { nodeHaproxyClient } from "../../lib/haproxy/index.ts";
import { routeHaproxies } from "../support/balancer.ts";
import { eventually } from "../support/programs.ts";
import { useSite } from "./site.ts";
import { register } from "./support.ts";

describe.each(routeHaproxies())("the rules and options of routes with %s", (program) => {
	const site = useSite(`-program=${program}`);

	test("keeps the counts of a limit over a reload", async () => {
		const url = "http://slow.example.com/";
		const { agent, balancer, shop } = site;
		await register(agent.client, "slow", shop, { route: url, route_limit: "1/day" });
		await balancer.until(url, "shop");
		await balancer.oldWorkersEnded();

		// A process hands over its counts only after it has stopped waiting for its predecessor's. These two flags show
		// when it has.
		await eventually("the end of the wait for counts", async () => {
			const peers = await nodeHaproxyClient.ask(
				{ path: join(site.dir, "data/run/haproxy.sock") },
				"show peers",
				10_000,
			);
			return Number(/flags=(0x\w+)/.exec(peers)?.[1]) % 4 === 3;
		});
		await balancer.until(url, 429);

		await register(agent.client, "later", shop, { route: "http://later.example.com", route_compress: "true" });
		await balancer.until("http://later.example.com/", "shop");
		await balancer.oldWorkersEnded();
		expect((await balancer.ask(url)).status).toBe(429);
	});
});
