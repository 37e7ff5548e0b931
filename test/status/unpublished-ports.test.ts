// Unpublished containers in a cluster, from the registrator's mapping through real agents to their clients.
import { Resolver } from "node:dns/promises";
import { expect, test } from "vitest";
import type { RuntimeConfig } from "../../agent/config/index.ts";
import { askersMachine } from "../../agent/runtime/listening.ts";
import { errorCode } from "../../lib/errors.ts";
import type { ServiceEntry } from "../../protocol/api/index.ts";
import { createConsulBackend } from "../../registrator/backends/consul.ts";
import { parseContainer } from "../../registrator/docker/container.ts";
import { createServiceSource } from "../../registrator/mapping/service-source.ts";
import { withHiddenAddresses } from "../../registrator/mapping/unpublished.ts";
import { type ContainerDraft, inspectResponse } from "../../registrator/testing/containers.ts";
import { plainMapping } from "../../registrator/testing/mapping.ts";
import { type Dependency, serviceDependency, servicesDependency } from "../../template/dependencies/index.ts";
import { announcedState } from "../../template/report/announcement.ts";
import type { Status } from "../../template/report/status.ts";
import { freePort } from "../agent/support.ts";
import { startEmbeddedAgent } from "../support/embedded-agent.ts";
import { eventually } from "../support/programs.ts";

const firstLine = { environment: { SERVICE_5000_NAME: "api" }, exposed: ["5000/tcp"] };

type Machine = Awaited<ReturnType<typeof startMachine>>;

async function startMachine(number: number, args: readonly string[] = []) {
	const dnsPort = await freePort("127.0.0.1");
	const agent = await startEmbeddedAgent({}, { hostName: `n${number}`, args: [`-dns-port=${dnsPort}`, ...args] });
	const resolver = new Resolver();
	resolver.setServers([`127.0.0.1:${dnsPort}`]);
	return { ...agent, resolver, ip: `10.88.0.${number}` };
}

/** Starts a server and a client agent. The client reads through the server, which must not pass its own view on. */
async function startCluster(): Promise<readonly [Machine, Machine]> {
	const server = await startMachine(1);
	const [member] = await server.direct.agent.members();
	const client = await startMachine(2, ["-server=false", `-retry-join=127.0.0.1:${member?.Port}`]);
	await eventually("the client has joined", async () => (await client.direct.catalog.nodes()).value.length === 2);
	return [server, client];
}

async function mapContainer({ ip }: Machine, draft: ContainerDraft) {
	const plain = createServiceSource({ render: async () => "" }, { ...plainMapping, ip, explicit: true, hasLink: true });
	const source = withHiddenAddresses(plain, ip, (address) => address.startsWith("172."));
	return (await source(parseContainer(inspectResponse(draft)), undefined)).services;
}

async function register(machine: Machine, draft: ContainerDraft): Promise<void> {
	const { direct } = machine;
	for (const service of await mapContainer(machine, draft)) {
		const { index } = await direct.health.service(service.name);
		await createConsulBackend(direct).register(service, undefined);
		await eventually("the catalog has changed", async () => {
			const found = await direct.health.service(service.name);
			return found.index > index && found.value.length > 0;
		});
	}
}

const places = (entries: readonly ServiceEntry[]) =>
	entries.map(({ Service }) => `${Service.Address}:${Service.Port ?? 0}`).sort();

/** Returns where DNS, `?passing` and the unfiltered API lead on a machine. */
async function lookUp({ direct, resolver }: Machine, name: string) {
	const dns = await resolver.resolve4(`${name}.service.consul`).catch((error: unknown) => [errorCode(error)]);
	const passing = await direct.health.service(name, { passing: true });
	const all = await direct.health.service(name);
	return { dns: dns.sort(), passing: places(passing.value), all: places(all.value) };
}

test("an unpublished container has its own address on its machine, and is left out on the others", async () => {
	const [n1, n2] = await startCluster();
	await register(n1, firstLine);

	const own = { dns: ["172.17.0.2"], passing: ["172.17.0.2:5000"], all: ["172.17.0.2:5000"] };
	expect(await lookUp(n1, "api")).toEqual(own);
	expect(await n1.resolver.resolveSrv("api.service.consul")).toMatchObject([{ port: 5000 }]);
	expect((await n1.direct.catalog.service("api")).value).toMatchObject([{ ServiceAddress: "172.17.0.2" }]);

	expect(await lookUp(n2, "api")).toEqual({ dns: ["ENOTFOUND"], passing: [], all: ["10.88.0.1:0"] });
	const responses = [await n2.direct.health.service("api"), await n2.direct.catalog.service("api")];
	expect(JSON.stringify(responses)).not.toContain("172.17");
	// Commands explain the instance with this tag.
	const tagOn = async ({ direct }: Machine) =>
		(await direct.health.service("api")).value[0]?.Service.TaggedAddresses?.["disco_local"];
	expect([await tagOn(n1), await tagOn(n2)]).toMatchObject([{ Address: "172.17.0.2" }, { Address: "" }]);

	// A published replica is for everybody, and an unpublished one on a client agent only for that machine.
	await register(n2, { ...firstLine, name: "published", published: { "5000/tcp": [`${n2.ip}:32768`] } });
	await register(n2, { ...firstLine, name: "hidden", addresses: { bridge: "172.17.0.9" } });
	expect((await lookUp(n1, "api")).passing).toEqual(["10.88.0.2:32768", "172.17.0.2:5000"]);
	expect((await lookUp(n2, "api")).dns).toEqual(["10.88.0.2", "172.17.0.9"]);

	// The limit of a prepared query counts only the instances that remain.
	const body = JSON.stringify({ Name: "apis", Service: { Service: "api", Near: "n1" } });
	await n1.direct.call({ method: "POST", path: "/v1/query", body });
	const execute = async (limit: number) => {
		const response = await fetch(`http://${n2.address}/v1/query/apis/execute?limit=${limit}`);
		return places(((await response.json()) as { Nodes: ServiceEntry[] }).Nodes);
	};
	for (const limit of [2, 0, -1]) expect(await execute(limit)).toEqual(["10.88.0.2:32768", "172.17.0.9:5000"]);
	expect(await execute(1)).toHaveLength(1);
});

test("a new address wakes a blocking query, and only it makes the registration differ", async () => {
	const n1 = await startMachine(1);
	await register(n1, firstLine);
	const moved = { ...firstLine, addresses: { bridge: "172.17.0.3" } };

	const backend = createConsulBackend(n1.direct);
	const [[same], [other]] = [await mapContainer(n1, firstLine), await mapContainer(n1, moved)];
	const [registered] = await backend.list();
	expect(same && backend.toRegistryEntry(same).fingerprint).toBe(registered?.fingerprint);
	expect(other && backend.toRegistryEntry(other).fingerprint).not.toBe(registered?.fingerprint);

	const { index } = await n1.direct.health.service("api", { passing: true });
	const waiting = n1.direct.health.service("api", { passing: true, index });
	await register(n1, moved);
	expect(places((await waiting).value)).toEqual(["172.17.0.3:5000"]);
});

test.each([
	[["127.0.0.1", "::1", "unix:///run/disco.sock"], 8500, true],
	[["0.0.0.0"], -1, true],
	[["0.0.0.0"], 8500, false],
	[["127.0.0.1", "10.88.0.1"], 8500, false],
])("an interface at %j and port %i has only local clients: %s", (addresses, port, isLocal) => {
	const config = { nodeName: "n1", datacenter: "dc1" } as RuntimeConfig;
	expect(askersMachine(config, [{ addresses, port }])).toEqual(isLocal ? { node: "n1", datacenter: "dc1" } : undefined);
});

test("a container with a route, and one from 0.9.0, keep their machine's address and port 0 everywhere", async () => {
	const [n1, n2] = await startCluster();
	await register(n1, { environment: { SERVICE_5000_NAME: "shop", SERVICE_5000_ROUTE: "shop.example.com" } });
	await n1.direct.agent.registerService({ Name: "older", Address: n1.ip, Meta: { disco_unpublished_port: "5000" } });
	await eventually("the catalog has it", async () => (await n1.direct.health.service("older")).value.length > 0);

	const hidden = { dns: ["10.88.0.1"], passing: ["10.88.0.1:0"], all: ["10.88.0.1:0"] };
	for (const machine of [n1, n2])
		for (const name of ["shop", "older"]) expect(await lookUp(machine, name)).toEqual(hidden);
});

test("the status warns about a file that names a service which only another machine can reach", async () => {
	const [n1, n2] = await startCluster();
	await register(n1, firstLine);

	async function announce({ direct }: Machine, files: Readonly<Record<string, readonly Dependency[]>>): Promise<void> {
		const Templates = Object.entries(files).map(([Destination, dependencies]) => ({
			...{ Name: "", Destination, State: "rendered", WaitsFor: [], Dependencies: dependencies.map(({ id }) => id) },
		}));
		const reports = Object.values(files).map((dependencies) => ({ dependencies }));
		const state = announcedState({ Ready: true, Templates } as unknown as Status, reports as never, false);
		const identity = { Name: "disco-template", ID: "1", Host: "", Version: "", StartedAt: new Date(0).toISOString() };
		await direct.call({ method: "PUT", path: "/v1/disco/announce", body: JSON.stringify({ ...identity, ...state }) });
	}
	const readWarnings = async () =>
		(await n2.direct.status.verdict()).Problems.flatMap(({ Code, Text }) => (Code === "port-unpublished" ? Text : []));

	const api = serviceDependency("api");
	await announce(n1, { "own.cfg": [api] });
	await announce(n2, { "all.cfg": [servicesDependency(""), api], "named.cfg": [api, serviceDependency("v2.api")] });
	await eventually("the warning begins", async () => (await readWarnings()).length > 0);
	expect(await readWarnings()).toEqual([
		"named.cfg on n2 has no instance of api: it runs only on n1, without a published port",
	]);

	await register(n2, { ...firstLine, name: "replica" });
	await eventually("the warning ends", async () => (await readWarnings()).length === 0);
});
