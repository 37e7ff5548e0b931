import { expect, test } from "vitest";
import { containerAddressTag } from "../../protocol/catalog/container-instances.ts";
import type { Endpoints, InstanceRecord } from "../endpoints/index.ts";
import { type Askers, withOwnContainers } from "./own-containers.ts";

const instance = (node: string, datacenter: string, port: number, bridge: string) => ({
	node: { node, datacenter },
	service: {
		address: port === 0 ? "" : "10.0.0.3",
		port,
		taggedAddresses: { [containerAddressTag]: { address: bridge, port: 80 } },
	},
});
const instances = [
	instance("n2", "dc1", 0, "172.17.0.2"),
	instance("n1", "dc2", 0, "172.17.0.3"),
	instance("n1", "dc1", 0, "172.17.0.4"),
	instance("n3", "dc1", 8080, "172.17.0.5"),
];
const stored = {
	health: { service: async () => ({ value: instances }) },
	catalog: { service: async () => ({ value: instances }) },
	query: { execute: async () => ({ value: { instances } }) },
} as unknown as Endpoints;

const machine = { node: "n1", datacenter: "dc1" };
const addresses = (found: readonly InstanceRecord[] = []) =>
	found.map(({ service }) => `${service.address}:${service.port}`).join(" ");

test.each<[Askers, string, string]>([
	[{ machine, alwaysConnect: false }, ":0 :0 172.17.0.4:80 10.0.0.3:8080", "172.17.0.4:80 10.0.0.3:8080"],
	[{ machine, alwaysConnect: true }, "172.17.0.4:80 10.0.0.3:8080", "172.17.0.4:80 10.0.0.3:8080"],
	[{ machine: undefined, alwaysConnect: false }, ":0 :0 :0 10.0.0.3:8080", "10.0.0.3:8080"],
])("%j get a bridge address only on its own machine", async (askers, listed, reachable) => {
	const { health, catalog, query } = withOwnContainers(stored, askers);
	const options = {} as never;

	for (const found of [await health.service("web", options), await catalog.service("web", options)]) {
		expect(addresses(found?.value)).toBe(listed);
		expect(JSON.stringify(found)).not.toMatch(/172\.17\.0\.[23]/);
	}
	expect(addresses((await health.service("web", { passing: true } as never)).value)).toBe(reachable);

	const execute = async (source: object) =>
		addresses((await query?.execute("web", source as never, options))?.value?.instances);
	expect([await execute({}), await execute({ limit: 1 })]).toEqual([reachable, reachable.split(" ")[0]]);
});

const wrap = (value: unknown, askers: Askers = { machine, alwaysConnect: false }) => {
	const service = async () => ({ value, index: 7 });
	const endpoints = { health: { service, other: 1 }, catalog: { service, other: 2 }, kv: 3 };
	return withOwnContainers(endpoints as unknown as Endpoints, askers);
};

test.each([
	["172.17.0.4", "ipv4"],
	["fd00::4", "ipv6"],
])("DNS gets the container's address %s on its machine, and a blank one elsewhere", async (address, family) => {
	const own = { address, port: 80 };
	const { value } = await wrap([instance("n1", "dc1", 0, address), instance("n2", "dc1", 0, address)]).health.service(
		"web",
		{} as never,
	);

	expect(value.map(({ service }) => service.taggedAddresses)).toEqual([
		{ [`lan_${family}`]: own, [`wan_${family}`]: own, [containerAddressTag]: own },
		{ [containerAddressTag]: { address: "", port: 0 } },
	]);
});

test.each([false, true])(
	"a list without containers stays the same object (always connect: %s)",
	async (alwaysConnect) => {
		const published = instances.slice(3);
		const { value } = await wrap(published, { machine, alwaysConnect }).health.service("web", {} as never);
		expect(value).toBe(published);
	},
);

test("keeps the other endpoints, and the result of an unknown query", async () => {
	expect(wrap([])).toMatchObject({ health: { other: 1 }, catalog: { other: 2 }, kv: 3 });

	const unknown = { ...stored, query: { execute: async () => ({ value: undefined }) } } as unknown as Endpoints;
	const { query } = withOwnContainers(unknown, { machine, alwaysConnect: false });
	expect(await query?.execute("web", {} as never, {} as never)).toEqual({ value: undefined });
});

test("a published instance stays unchanged next to an unpublished container", async () => {
	const { value } = await wrap(instances).health.service("web", {} as never);
	expect(value[3]).toBe(instances[3]);
});
