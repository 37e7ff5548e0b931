import { Client, type ClientWorld, write } from "./clients.ts";

/** Registers the node that the lock clients' sessions belong to. Retries until it succeeds. */
export async function registerNode(world: ClientWorld): Promise<void> {
	const client = new Client(world, "registrar");
	for (;;) {
		try {
			await client.send((endpoints) =>
				endpoints.catalog.register(
					{
						node: "node",
						id: "",
						address: "10.9.9.9",
						datacenter: "dc1",
						taggedAddresses: null,
						meta: null,
						skipNodeUpdate: false,
						checks: [],
					},
					write,
				),
			);
			return;
		} catch {
			await world.sleep(200);
		}
	}
}
