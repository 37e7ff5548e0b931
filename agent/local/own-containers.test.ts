import { expect, test } from "vitest";
import { containerAddressTag } from "../../lib/catalog/container-instances.ts";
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
