import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { newHost } from "../support/addresses.ts";
import { routeHaproxies } from "../support/balancer.ts";
import { discoWords, startDevAgent } from "../support/dev-agents.ts";
import { eventually } from "../support/programs.ts";
import { newDir, register, startApplication, startBalancer } from "./support.ts";

async function start(...args: string[]) {
	const [host, dir] = [newHost(), newDir()];
	onTestFinished(dir.remove);
	const agent = await startDevAgent(discoWords, host);
	onTestFinished(() => agent.stop());

	const [one, two] = [await startApplication("127.0.0.1", "one"), await startApplication(host, "two")];
	for (const application of [one, two]) onTestFinished(() => application.close());
	const env = { HAPROXY_DOMAIN: "example.com" };
	const balancer = await startBalancer({
		host,
		agent: agent.address,
		dataDir: join(dir.path, "data"),
		args,
		env,
	});

	onTestFinished(() => balancer.stop());
	const { client } = agent;
	const serves = (...names: string[]) =>
		expect.poll(async () => (await client.catalog.services()).value["haproxy"]?.toSorted()).toEqual(names);

	return { client, balancer, one, two, serves };
}

test.each(routeHaproxies())("-by-name serves names next to routes, %s", async (program) => {
	const { client, balancer, one, two, serves } = await start("-by-name", `-program=${program}`);
	await register(client, "web", one, {});
	await register(client, "route_1", { ...one, Address: "localhost" }, {});
	await serves("route_1", "web");
	for (const host of ["web.localhost", "web.haproxy.service.consul", "web.example.com", "route_1.localhost"])
		await balancer.until(`http://${host}/`, "one");
	expect((await client.kv.keys("")).value).toEqual([]);
	await eventually("it is ready", async () => (await balancer.status()).Ready);

	const reloads = await balancer.reloads();
	await register(client, "web/second", two, {});
	await balancer.until("http://web.localhost/", "two");
	await client.agent.deregisterService("second");
	await register(client, "shop", two, { ROUTE: "http://*.example.com,http://web.localhost/shop" });
	await balancer.until("http://other.example.com/", "two");
	await balancer.until("http://web.localhost/shop", "two");
	await balancer.until("http://web.example.com/", "one");
	expect(await balancer.reloads()).toBe(reloads);

	await register(client, "closed", two, { route_problem: "its rule is unknown" });
	await client.agent.deregisterService("web");
	await serves("route_1");
	await balancer.oldWorkersEnded();
	for (const name of ["web", "shop", "closed", "consul", "haproxy"])
		expect((await balancer.ask(`http://${name}.localhost/`)).status, name).toBe(404);
});

test("-names-only serves no route, opens no port for HTTPS and writes no key", async () => {
	const { client, balancer, one, serves } = await start("-names-only");
	await register(client, "shop", one, { route: "http://shop.test" });
	await register(client, "web", one, {});
	await serves("web");
	await balancer.until("http://web.localhost/", "one");
	for (const host of ["shop.test", "shop.localhost"]) expect((await balancer.ask(`http://${host}/`)).status).toBe(404);
	await expect(balancer.ask("https://web.localhost/")).rejects.toThrow("ECONNREFUSED");
	expect((await client.kv.keys("")).value).toEqual([]);
	expect((await balancer.status()).Balancer).toBeUndefined();
});
