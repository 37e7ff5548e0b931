import { afterEach, expect, it, onTestFinished } from "vitest";
import { createClient } from "../../../client/index.ts";
import { routeKeys } from "../../../protocol/routes/index.ts";
import { write } from "../../datacenter/testing/test-server.ts";
import { initialManagement, startAclServer, token } from "../../security/authorization/acl/testing/acl-server.ts";
import { guardEndpoints } from "../../security/authorization/guard/guard-endpoints.ts";
import { createServerPermissions } from "../../security/authorization/guard/server-permissions.ts";
import type { RouteReader } from "../index.ts";
import { responseFilters } from "../response-filters.ts";
import { agent, closeAgents } from "../testing/test-agent.ts";

afterEach(closeAgents);

const shop = "shop.customer.example";
const read = { ...write, consistency: "default", minIndex: 0, maxWaitMs: 0 } as const;

/** Starts an agent that denies by default. `web` and `blog` have public routes, and a token for their domains. */
async function start() {
	const { endpoints: own, acl, store, clock } = await startAclServer();
	const parts = { datacenter: "dc1", clock, defaultPolicy: "deny", hash: String } as const;
	const permissions = createServerPermissions({ ...parts, tables: () => store.acl });
	const guard = { datacenter: "dc1", permissions, state: store, filters: responseFilters, keyListPolicy: false };

	const hooks = { hidesKeys: false, afterRead: async (_prefix: string) => {} };
	const routeReader: RouteReader = {
		async keys(prefix) {
			const result = await own.kv.list(prefix, read);
			await hooks.afterRead(prefix);
			return hooks.hidesKeys ? { ...result, filteredByAcls: true } : result;
		},
		tools: async () => ({ value: [], index: 1, knownLeader: true, lastContactMs: 0 }),
	};
	const endpoints = guardEndpoints(own, guard);
	const { base } = await agent({ defaultAclPolicy: "deny" }, { permissions, routeReader, endpoints });

	function connect(secret: string) {
		const client = createClient({ address: base, token: secret });
		onTestFinished(() => client.close());
		return client;
	}
	async function connectAs(template: string, name = "") {
		const input = token({ templatedPolicies: [{ template, name, datacenters: [] }] });
		return connect((await acl.setToken(input, true, { ...write, token: initialManagement })).secretId);
	}

	const admin = connect(initialManagement);
	const owners = {
		"app.example.com": "web",
		"blog.example.com,a": "blog",
		"*.sites.example": "blog",
		"db.internal": "db",
	};
	for (const [place, Service] of Object.entries(owners))
		await admin.kv.put(routeKeys.owners + place, JSON.stringify({ Service, Address: place.replace(",", "/") }));

	const [web, blog] = [await connectAs("disco/domains", "web"), await connectAs("disco/domains", "blog")];
	const keys = async () =>
		(await admin.kv.keys(routeKeys.domains)).value.map((key) => key.slice(routeKeys.domains.length));
	return { admin, web, blog, connectAs, hooks, keys };
}

it("the policy adds, lists and removes the domains of its service, and does nothing else", async () => {
	const { web, blog, connectAs, keys } = await start();
	expect(await web.domains.add("Shop.Customer.example", "web")).toEqual({ Name: shop, Service: "web" });
	await web.domains.add(shop, "web");
	await blog.domains.add("news.example", "blog");

	expect(await web.domains.list()).toMatchObject([{ Name: shop, Service: "web", State: "unknown" }]);
	expect(await web.domains.list({ domain: "news.example" })).toEqual([]);
	expect(await (await connectAs("disco/viewer")).domains.list({ service: "blog" })).toHaveLength(1);

	for (const call of [
		() => web.domains.add("new.example", "blog"),
		() => web.domains.add("new.example", "web-2"),
		() => web.domains.remove("news.example", "blog"),
		() => web.kv.put(`${routeKeys.reserved}${shop}`, "web"),
	])
		await expect(call()).rejects.toMatchObject({ status: 403 });

	expect(await web.domains.remove("news.example", "web")).toBe(false);
	expect(await web.domains.remove("shop.customer.ex", "web")).toBe(false);
	expect(await web.domains.remove(shop, "web")).toBe(true);
	expect(await keys()).toEqual(["blog/news.example"]);
});

it("refuses what another service has, without naming that service", async () => {
	const { admin, web, blog, keys } = await start();
	await blog.domains.add(shop, "blog");
	await admin.kv.put(`${routeKeys.reserved}*.example.org`, "blog\n");

	for (const domain of [shop, "blog.example.com", "a.sites.example", "a.example.org"]) {
		const error = await web.domains.add(domain, "web").catch((thrown: unknown) => thrown);
		expect(error, domain).toMatchObject({ status: 409, body: expect.not.stringMatching(/: .*blog/) });
	}
	expect(await keys()).toEqual([`blog/${shop}`]);
});

it("refuses an invalid name, and a service without a public route", async () => {
	const { admin, keys } = await start();
	await expect(admin.domains.add("db.internal", "web")).rejects.toMatchObject({ status: 400 });
	await expect(admin.domains.add(shop, "web/x")).rejects.toMatchObject({ status: 400 });
	await expect(admin.domains.add(shop, "web", { datacenter: "dc2" })).rejects.toMatchObject({ status: 400 });

	for (const service of ["db", "wbe"])
		await expect(admin.domains.add(shop, service)).rejects.toMatchObject({ status: 409 });
	expect(await keys()).toEqual([]);
});

it("of two services that ask at the same time, only the first gets the domain", async () => {
	const { web, blog, hooks, keys } = await start();
	hooks.afterRead = async (prefix) => {
		if (prefix !== routeKeys.domains) return;
		hooks.afterRead = async () => {};
		await blog.domains.add(shop, "blog");
	};

	await expect(web.domains.add(shop, "web")).rejects.toMatchObject({ status: 409 });
	expect(await keys()).toEqual([`blog/${shop}`]);
});

it("an agent that cannot see all routes adds nothing", async () => {
	const { web, hooks, keys } = await start();
	hooks.hidesKeys = true;

	await expect(web.domains.add(shop, "web")).rejects.toMatchObject({ status: 403 });
	expect(await keys()).toEqual([]);
});
