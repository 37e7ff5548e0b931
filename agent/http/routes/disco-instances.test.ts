import { afterEach, beforeEach, expect, it } from "vitest";
import type { ServiceChanges, ServiceInstances } from "../../../protocol/api/index.ts";
import { compilePermissions, parsePolicy } from "../../security/policy/index.ts";
import { agent, closeAgents, put } from "../testing/test-agent.ts";

let base: string;

async function register(node: string, service: string, status = "passing"): Promise<void> {
	const Check = { CheckID: `${service}-check`, ServiceID: service, Status: status };
	await put(`${base}/v1/catalog/register`, { Node: node, Address: "10.0.0.7", Service: { Service: service }, Check });
}

beforeEach(async () => {
	({ base } = await agent());
	for (let each = 0; each < 70; each++) await register(`n${each}`, "web");
	await register("n1", 'a "b"');
	await register("n2", "api", "critical");
	await register("n3", "api");
});
afterEach(closeAgents);

async function together(search: string): Promise<readonly ServiceInstances[]> {
	const response = await fetch(`${base}/v1/disco/instances?${search}`);
	expect(response.status).toBe(200);
	return (await response.json()) as readonly ServiceInstances[];
}

it.each(["", "&passing", "&stale&pretty"])("returns the same as one request for each service%s", async (options) => {
	const names = ["web", "none", 'a "b"', "api"];
	const search = names.map((name) => `service=${encodeURIComponent(name)}`).join("&");
	const alone = names.map(async (Service): Promise<ServiceInstances> => {
		const response = await fetch(`${base}/v1/health/service/${encodeURIComponent(Service)}?${options}`);
		const Index = Number(response.headers.get("x-consul-index"));
		return { Service, Index, Instances: (await response.json()) as ServiceInstances["Instances"] };
	});
	expect(await together(search + options)).toEqual(await Promise.all(alone));
});

it("leaves out what the token may not read, and says where", async () => {
	const some = compilePermissions(
		[parsePolicy('service "api" { policy = "read" } node_prefix "" { policy = "read" }', "p")],
		"deny",
	);
	const all = compilePermissions([], "allow");
	const getPermissions = (token: string) => ({
		accessorId: token || "anonymous",
		permissions: token === "t" ? some : all,
	});

	({ base } = await agent({}, { permissions: { getPermissions } }));
	await register("n1", "api");
	await register("n1", "web");

	const response = await fetch(`${base}/v1/disco/instances?service=api&service=web`, {
		headers: { "x-consul-token": "t" },
	});
	const found = (await response.json()) as readonly ServiceInstances[];
	expect(found.map(({ Service, Filtered, Instances }) => [Service, Filtered, Instances.length])).toEqual([
		["api", undefined, 1],
		["web", true, 0],
	]);
	expect(response.headers.get("x-consul-results-filtered-by-acls")).toBe("true");

	const changes = await fetch(`${base}/v1/disco/service-changes`, { headers: { "x-consul-token": "t" } });
	expect(await changes.json()).toMatchObject({ Services: [{ Service: "api" }] });
});

it("does not wait for changes", async () => {
	expect(await together("service=web&index=1000000&filter=%28")).toHaveLength(1);
});

it("refuses requests without a service, and with too many", async () => {
	const statusOf = async (search: string) => (await fetch(`${base}/v1/disco/instances${search}`)).status;
	expect(await statusOf("")).toBe(400);
	expect(await statusOf("?service=web&service=")).toBe(400);
	expect(await statusOf(`?${"service=web&".repeat(65)}`)).toBe(400);
});

it("lists the services that have changed, and all of them after one has gone", async () => {
	let index = "0";
	const next = async (more = "") => {
		const response = await fetch(`${base}/v1/disco/service-changes?index=${index}${more}`);
		index = response.headers.get("x-consul-index") ?? "";
		const { IsWhole, Services } = (await response.json()) as ServiceChanges;
		return [IsWhole, ...Services.map(({ Service, HasRoutes }) => Service + (HasRoutes ? " routed" : ""))];
	};

	const all = await next();
	expect(all).toEqual(expect.arrayContaining([true, "api", "web"]));
	const waiting = next();
	await register("n2", "api");
	expect(await waiting).toEqual([false, "api"]);
	expect(await next("&wait=1ms")).toEqual([false]);
	expect(await next("&wait=1ms&all")).toEqual(all);

	const Service = { Service: "Shop", Meta: { route: "shop.test" } };
	await put(`${base}/v1/catalog/register`, { Node: "other", Address: "10.0.0.8", Service });
	expect(await next()).toEqual([false, "Shop routed"]);

	await put(`${base}/v1/catalog/deregister`, { Node: "other" });
	expect(await next()).toEqual(all);
});
