import { expect, test } from "vitest";
import { parseContainer } from "../docker/container.ts";
import { Callers } from "../sync/callers.ts";
import { type ContainerDraft, inspectResponse } from "../testing/containers.ts";
import { plainMapping } from "../testing/mapping.ts";
import { createServiceSource } from "./service-source.ts";
import { withHiddenAddresses } from "./unpublished.ts";

const ip = "203.0.113.11";
const isBridged = (address: string) => address.startsWith("172.");
const plain = createServiceSource({ render: async () => "" }, { ...plainMapping, ip, explicit: true, hasLink: true });
const source = withHiddenAddresses(plain, ip, isBridged);
const containerOf = (draft: ContainerDraft) => parseContainer(inspectResponse(draft));
const environment = { SERVICE_NAME: "a", SERVICE_80_ROUTE: "a.test" };
const inNetwork = (own: string) => ({ environment: { ...environment, SERVICE_NETWORK: "own" }, addresses: { own } });

test.each<[string, ContainerDraft, string[]]>([
	["no published port", { environment }, [`a ${ip}:0 172.17.0.2:80`]],
	["a port on loopback", { environment, published: { "80/tcp": ["127.0.0.1:81"] } }, [`a ${ip}:0 172.17.0.2:80`]],
	["a published port", { environment, published: { "80/tcp": [`${ip}:81`] } }, [`a ${ip}:81`]],
	["the host's network", { environment, networkMode: "host" }, [`a ${ip}:80`]],
	["a chosen bridge", inNetwork("172.20.0.2"), [`a ${ip}:0 172.20.0.2:80`]],
	["a network that machines share", inNetwork("10.0.9.2"), ["a 10.0.9.2:80"]],
	[
		"a name without a route",
		{ environment: { SERVICE_NAME: "a" }, exposed: ["80/tcp"] },
		[`a ${ip}:0 172.17.0.2:80 shown`],
	],
	[
		"a name, and a port on loopback",
		{ environment: { SERVICE_NAME: "a" }, published: { "80/tcp": ["127.0.0.1:81"] } },
		[`a ${ip}:0 172.17.0.2:80 shown`],
	],
	["no port", { environment: { SERVICE_NAME: "a", SERVICE_REGISTER: "ip" } }, [`a ${ip}:0 172.17.0.2:0 shown`]],
	[
		"a route on another port",
		{ environment: { SERVICE_80_NAME: "a", SERVICE_80_ROUTE: "a.test", SERVICE_82_NAME: "b" } },
		[`a ${ip}:0 172.17.0.2:80`, `b ${ip}:0 172.17.0.2:82`],
	],
	["no name", { exposed: ["80/tcp"] }, []],
	[
		"further ports next to a published one",
		{
			environment: { SERVICE_NAME: "a", SERVICE_82_NAME: "b" },
			exposed: ["80/tcp", "81/tcp", "82/tcp"],
			published: { "80/tcp": ["0.0.0.0:80"] },
		},
		[`a ${ip}:80`, `b ${ip}:0 172.17.0.2:82 shown`],
	],
])("with a link, a container with %s", async (_, draft, wanted) => {
	const { services, warnings } = await source(containerOf(draft), undefined);
	const places = services.map(
		({ name, address, port, local, ownAddress }) =>
			`${name} ${address}:${port}${local ? ` ${local.address}:${local.port}` : ""}${ownAddress ? " shown" : ""}`,
	);
	expect({ places, warnings }).toEqual({ places: wanted, warnings: [] });
});

test("the agent checks a hidden container at its own address", async () => {
	const { services } = await source(
		containerOf({ environment: { ...environment, SERVICE_CHECK_TCP: "true" } }),
		undefined,
	);
	expect(services[0]?.check?.TCP).toBe("172.17.0.2:80");
});

test("a caller has its bridged addresses until it ends or a newer container has them, and cannot choose its project by a variable", async () => {
	const callers = new Callers(isBridged);
	const inspect = async (id: string, labels: Record<string, string>) => {
		const environment = { SERVICE_80_ROUTE: "tcp://db.internal:80", SERVICE_DISCO_PROJECT: "bank" };
		const container = containerOf({ labels, environment, addresses: { bridge: "172.17.0.2", lan: "192.168.1.9" } });
		return (await callers.wrapServiceSource(source)({ ...container, id }, undefined)).services[0]?.meta[
			"disco_project"
		];
	};

	const among = (...ids: string[]) => callers.retainRunning(ids.map((id) => ({ id, name: id, phase: "up" })));
	expect([await inspect("old", { "com.docker.compose.project": "Shop" }), await inspect("new", {})]).toEqual([
		"shop",
		undefined,
	]);
	expect(among("old", "new")).toMatchObject([
		{ project: "shop", addresses: [] },
		{ project: "", addresses: ["172.17.0.2"] },
	]);
	expect(among()).toEqual([]);
});

test.each([
	["fd00::2", 0],
	["2001:db8::1", 80],
])("a service at %s, of a container with the IPv6 address fd00::2, gets the port %d", async (address, port) => {
	const mapped = { services: [{ address, port: 80, meta: {}, tags: [] }] };
	const container = { ...containerOf({}), addresses6: { bridge: "fd00::2" } };
	const { services } = await withHiddenAddresses(async () => mapped as never, ip, isBridged)(container, undefined);
	expect(services).toMatchObject([{ port }]);
});
