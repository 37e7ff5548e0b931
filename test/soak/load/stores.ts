import { type Client, kvText } from "../../../client/index.ts";
import type { SoakAgent } from "../world.ts";
import type { Store } from "./slots.ts";

/** Keys under `slots/NAME/`, written through an agent, possibly in another datacenter. */
export function keyStore(name: string, { kv }: Client, datacenter?: string): Store {
	const prefix = `slots/${name}/`;
	const elsewhere = datacenter === undefined ? {} : { datacenter };
	return {
		name: `keys in ${prefix}`,
		put: (slot, version) => kv.put(`${prefix}${slot}`, `${version}`, elsewhere),
		remove: (slot) => kv.delete(`${prefix}${slot}`, elsewhere),
		async list() {
			const { value } = await kv.list(prefix, { consistency: "consistent", ...elsewhere });
			return new Map(value.map((pair) => [pair.Key.slice(prefix.length), Number(kvText(pair))]));
		},
	};
}

const servicesPrefix = "churn-";

/**
 * An agent's services, with their versions in their metadata. They must be the same on the agent and in the catalog.
 */
export function serviceStore({ name, client, datacenter }: SoakAgent): Store {
	const id = (slot: string) => `${servicesPrefix}${name}-${slot}`;
	return {
		name: `services at ${name}`,
		put: (slot, version) =>
			client.agent.registerService({
				ID: id(slot),
				Name: `${servicesPrefix}${Number(slot.slice(1)) % 5}`,
				Port: 80,
				Meta: { version: `${version}` },
				Check: { TTL: "1h", Status: "passing" },
			}),
		remove: async (slot) => {
			// Removing a service that does not exist is an error.
			if ((await client.agent.service(id(slot))) !== undefined) await client.agent.deregisterService(id(slot));
		},
		async list() {
			const own = Object.values(await client.agent.services()).filter(({ ID }) => ID.startsWith(servicesPrefix));
			const { value } = await client.catalog.nodeServices(name, { consistency: "consistent" });
			const catalog = (value.Services ?? []).filter(({ ID }) => ID.startsWith(servicesPrefix));
			const [atAgent, inCatalog] = [own, catalog].map((services) =>
				JSON.stringify(services.map(({ ID, Meta }) => `${ID} ${Meta?.["version"]}`).sort()),
			);
			if (atAgent !== inCatalog) throw new Error(`${name} of ${datacenter} has ${atAgent}, the catalog ${inCatalog}`);
			return new Map(own.map(({ ID, Meta }) => [ID.slice(id("").length), Number(Meta?.["version"])]));
		},
	};
}
