import { once } from "node:events";
import { join } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import { nodeHaproxyClient } from "../../lib/haproxy/index.ts";
import { countersCommand, parseCounters } from "../../template/haproxy/index.ts";
import { newHost } from "../support/addresses.ts";
import { routeHaproxies } from "../support/balancer.ts";
import { startCrowd, withoutStreams } from "../support/crowd/index.ts";
import { whileRunning } from "../support/programs.ts";
import { useSite } from "./site.ts";
import { register, startApplication } from "./support.ts";

describe.each(routeHaproxies())("HAProxy %s", (program) => {
	const site = useSite(`-program=${program}`);

	async function start(name: string) {
		const application = await startApplication(site.host, name);
		onTestFinished(() => application.close());
		return application;
	}

	async function readCounters() {
		return parseCounters(
			await nodeHaproxyClient.ask({ path: join(site.dir, "data/run/haproxy.sock") }, countersCommand, 10_000),
		);
	}

	async function isRequestHeld(): Promise<boolean> {
		const counters = await readCounters();
		return counters.some(({ backend, open }) => backend.startsWith("route_") && open > 0);
	}

	test.each([2, 20])("a request waits until one of %i replicas listens", async (count) => {
		const [name, route] = [`slow${count}`, `http://slow${count}.test`];
		const replicas = await Promise.all(Array.from({ length: count }, (_, at) => start(`${name}-${at}`)));
		for (const [at, replica] of replicas.entries()) {
			await replica.close();
			await register(site.agent.client, `${name}/${name}-${at}`, replica, { route });
		}
		// Once a later route works, HAProxy has the replicas too.
		await register(site.agent.client, `${name}/last`, site.shop, { route: `http://last${count}.test` });
		await site.balancer.until(`http://last${count}.test`, "shop");

		// Each replica that has not had its first check costs one of the 15 retries (docs/reference/routes.md).
		const unchecked = async () =>
			(await readCounters()).filter(({ server, inRotation }) => server?.startsWith(`${name}-`) && inRotation).length;
		await expect.poll(unchecked).toBeLessThanOrEqual(2);

		const reply = site.balancer.ask(route);
		await whileRunning([site.balancer], "a held request", isRequestHeld);
		for (const { server, Port } of replicas.slice(-1)) await once(server.listen(Port, site.host), "listening");

		expect((await reply).echo?.instance).toBe(`${name}-${count - 1}`);
	});

	test("no held request fails while replicas that do not listen succeed each other", async () => {
		const { balancer, agent } = site;
		const labels = { route: "http://relay.test", route_hold: "60s" };
		const replica = await start("relay");
		await register(agent.client, "relay/relay-0", replica, labels);
		await balancer.until(labels.route, "relay");
		await replica.close();

		// The crowd arrives only when its first request has a response.
		const sites = [balancer.site(labels.route)];
		const crowd = startCrowd({ sites, kinds: ["fresh"], perSecond: 500, openMax: 500, patienceMs: 90_000 });
		const stop = async () => (await crowd).stop();
		onTestFinished(async () => void (await stop()));

		const active = async () =>
			(await readCounters()).filter(({ inRotation }) => inRotation).map(({ server }) => server);
		for (let next = 1; next <= 10; next++) {
			await register(agent.client, `relay/relay-${next}`, { ...replica, Address: newHost() }, labels);
			await agent.client.agent.deregisterService(`relay-${next - 1}`);
			await expect.poll(active).toContainEqual(expect.stringMatching(`^relay-${next}\\.\\w+$`));
		}

		await register(agent.client, "relay/relay-10", await start("relay"), labels);
		expect((await stop()).failures).toEqual({});
	});

	test("an allow list outlasts a stale replica, and a rolling update removes it without a failed request", async () => {
		const { balancer, agent, shop } = site;
		const [route, office, outside] = ["http://wiki.test", newHost(), newHost()];
		await register(agent.client, "wiki/closed", shop, { route, route_allow: office });
		await balancer.until(route, "shop", { from: office });
		await balancer.oldWorkersEnded();
		const sites = [{ ...balancer.site(route), localAddress: office }];
		const crowd = await startCrowd({ sites, kinds: withoutStreams, perSecond: 300, openMax: 8 });
		onTestFinished(async () => void (await crowd.stop()));

		await register(agent.client, "wiki/open", await start("open"), { route });
		await balancer.until(route, "open", { from: office });
		expect((await balancer.ask(route, { from: outside })).status).toBe(403);
		expect((await balancer.report(route, "wiki")).Warnings?.[0]).toContain("disagree about ROUTE_ALLOW");

		await agent.client.agent.deregisterService("closed");
		await balancer.until(route, "open", { from: outside });
		expect((await crowd.stop()).failures).toEqual({});
	});
});

describe("disco routes", () => {
	const site = useSite();

	test("calls an instance starting until its check fails, even without output", async () => {
		const { agent } = site.agent.client;
		const { Address, Port } = site.shop;
		const problems = async () => (await site.routes("http://new.test")).stdout;

		const Check = { CheckID: "ready", Name: "ready", TTL: "1h" };
		await agent.registerService({ Name: "new", Address, Port, Meta: { route: "http://new.test" }, Check });
		await expect.poll(problems, { timeout: 30_000 }).toContain("it is starting");

		await agent.updateCheck("ready", { status: "critical", output: "" });
		await expect.poll(problems, { timeout: 30_000 }).toContain('its check "ready" is failing');
	});
});
