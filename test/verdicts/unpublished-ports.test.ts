// The status of containers on a machine of a cluster, from the registrator's mapping through a real agent.
import { expect, test } from "vitest";
import type { Announcement } from "../../lib/api/index.ts";
import { createConsulBackend } from "../../registrator/backends/consul.ts";
import { parseContainer } from "../../registrator/docker/container.ts";
import type { MappingOptions } from "../../registrator/mapping/options.ts";
import { createServiceSource } from "../../registrator/mapping/service-source.ts";
import { withHiddenAddresses } from "../../registrator/mapping/unpublished.ts";
import { type ContainerDraft, inspectResponse } from "../../registrator/testing/containers.ts";
import { plainMapping } from "../../registrator/testing/mapping.ts";
import { startEmbeddedAgent } from "../support/embedded-agent.ts";
import { eventually } from "../support/programs.ts";

const ip = "10.88.0.1";
const firstLine = { SERVICE_5000_NAME: "api" };

type Agent = Awaited<ReturnType<typeof startEmbeddedAgent>>;

async function register({ direct }: Agent, draft: ContainerDraft, options: Partial<MappingOptions> = {}) {
	const mapping = { ...plainMapping, ip, explicit: true, hasLink: true, ...options };
	const plain = createServiceSource({ render: async () => "" }, mapping);
	const source = mapping.hasLink
		? withHiddenAddresses(plain, mapping.ip, (address) => address.startsWith("172."))
		: plain;

	const { services } = await source(parseContainer(inspectResponse(draft)), undefined);
	for (const service of services) {
		// The agent must not probe the made-up addresses.
		const { check: _, ...unchecked } = service;
		await createConsulBackend(direct).register(unchecked, undefined);
		await eventually("the catalog has it", async () =>
			(await direct.health.service(service.name)).value.some(({ Service }) => Service.ID === service.id),
		);
	}
}

/** Announces the machine's balancer, and returns the problems about ports that the status then has. */
async function readProblems({ direct }: Agent, balancer: Partial<Announcement> = { AuthServices: [] }) {
	const identity = { Name: "disco-template", ID: "1", Host: "n1", Version: "", StartedAt: new Date(0).toISOString() };
	const body = JSON.stringify({ ...identity, Ready: true, Summary: "", Files: [], Routes: [], ...balancer });
	await direct.call({ method: "PUT", path: "/v1/disco/announce", body });

	const { Problems } = await direct.status.verdict();
	return Problems.filter(({ Code }) => Code === "port-unpublished");
}

test("the status warns only about a name that serves no purpose without a published port", async () => {
	const agent = await startEmbeddedAgent();
	const named = (name: string, more = {}) => ({ SERVICE_5000_NAME: name, ...more });
	const route = { SERVICE_5000_ROUTE: "tcp://db.internal:5000" };
	const exposed = ["5000/tcp"];

	const healthy: readonly [string, ContainerDraft, Partial<MappingOptions>?][] = [
		["published", { environment: named("published"), published: { "5000/tcp": [`${ip}:32768`] } }],
		["host-network", { environment: named("host-network"), networkMode: "host" }],
		["worker", {}],
		["named-worker", { environment: { SERVICE_NAME: "named-worker" } }],
		["portless-worker", { environment: { SERVICE_NAME: "portless-worker", SERVICE_REGISTER: "ip" } }],
		["checked-worker", { environment: named("checked-worker", { SERVICE_5000_CHECK_HTTP: "/health" }) }],
		["healthcheck", { environment: named("healthcheck"), health: "healthy" }],
		["database", { environment: { SERVICE_NAME: "database" }, exposed }],
		// The first line with an image that has EXPOSE is this same container, so it causes no warning either.
		["database-by-port", { environment: named("database-by-port"), exposed }],
		["routed", { environment: { SERVICE_5000_ROUTE: "shop.example.com" } }],
		["internal", { environment: { SERVICE_NAME: "internal", ...route } }],
		["internal-by-port", { environment: named("internal-by-port", route) }],
		["second-port", { environment: named("second-port", { SERVICE_80_ROUTE: "blog.example.com" }) }],
		["replica-of-routed", { environment: named("internal-by-port") }],
		["login", { environment: named("login") }],
		["single-machine", { environment: named("single-machine") }, { hasLink: false, internal: true }],
		["compat", { environment: named("compat") }, { compat: true }],
	];
	for (const [name, draft, options] of healthy) await register(agent, { ...draft, name }, options);
	// This is how a registrator of 0.8.0 registers the mistake.
	await agent.direct.agent.registerService({ Name: "older", ID: "m2:older:5000", Address: ip });

	const balancer = { AuthServices: ["login"] };
	expect(await readProblems(agent, balancer)).toEqual([]);

	await register(agent, { environment: firstLine });
	expect(await readProblems(agent, balancer)).toMatchObject([
		{
			Severity: "warning",
			Subject: { Kind: "service", Name: "api" },
			Advice: expect.stringContaining("-p 10.88.0.1::5000 on n1"),
		},
	]);

	await register(agent, { environment: firstLine, published: { "5000/tcp": [`${ip}:32769`] } });
	await eventually("the warning ends", async () => (await readProblems(agent, balancer)).length === 0);
});

test("the status does not warn while the forward auth services are unknown, and never suggests a public address", async () => {
	const agent = await startEmbeddedAgent();
	await register(agent, { environment: firstLine }, { ip: "203.0.113.11" });

	// An older agent drops the list when it passes the announcement on.
	expect(await readProblems(agent, {})).toEqual([]);
	expect(await readProblems(agent, { AuthServices: [], Ready: false })).toEqual([]);
	expect(await readProblems(agent)).toMatchObject([{ Advice: expect.stringContaining("-p PRIVATE_ADDRESS::5000") }]);
});
