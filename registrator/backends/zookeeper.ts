import { DiscoError } from "../../lib/errors.ts";
import { hostAndPort } from "../mapping/addresses.ts";
import type { WantedService } from "../mapping/registration.ts";
import type { RegistryEntry } from "../reconcile/types.ts";
import type { Backend } from "./backend.ts";
import type { ZooKeeperNodes } from "./zookeeper-nodes.ts";

/**
 * How many times to try a registration. Between our creating the parent node and the service's node, another client may
 * remove the parent, because it has deregistered the last service of that name.
 */
const attemptsMax = 5;

/**
 * Creates a backend that stores each service as an ephemeral node `/PATH/NAME/ADDRESS:PORT` with JSON data. The node
 * for a name is removed with its last service, and all services are removed when the registrator's session ends.
 *
 * With `createsParents`, all missing nodes in `path` are created. Otherwise only the last one is, as in the original
 * registrator.
 */
export function createZooKeeperBackend(nodes: ZooKeeperNodes, path: string, createsParents: boolean): Backend {
	const base = `/${path.replace(/^\/+|\/+$/g, "")}`;
	const prefix = base === "/" ? "/" : `${base}/`;

	const toRegistryEntry = (service: WantedService): RegistryEntry => {
		const { id, name } = service;
		return { key: `${prefix}${name}/${hostAndPort(service)}`, id, name, fingerprint: encodeNodeData(service) };
	};

	const createBasePath = async () => {
		if (base === "/") return;
		// For `/a/b`, these are the empty string, `/a` and `/a/b`.
		const dirs = base.split("/").map((_, index, parts) => parts.slice(0, index + 1).join("/"));
		for (const dir of createsParents ? dirs.slice(1) : [base]) await nodes.createPersistent(dir);
	};

	return {
		name: `ZooKeeper at ${nodes.address}`,
		async ping() {
			await nodes.children("/");
			await createBasePath();
		},
		async register(service) {
			const { key, fingerprint, name } = toRegistryEntry(service);
			for (let attempt = 0; attempt < attemptsMax; attempt++) {
				// The parent node nearly always exists, so try without creating it. The first service of a name therefore costs
				// two extra requests.
				if (await nodes.writeEphemeral(key, fingerprint)) return;
				if (createsParents) await createBasePath();
				await nodes.createPersistent(`${prefix}${name}`);
			}

			throw new DiscoError(
				"ZOOKEEPER_REFUSED",
				`ZooKeeper at ${nodes.address}: failed to create ${prefix}${name}, because other clients keep removing it`,
			);
		},
		async deregister({ key }) {
			await nodes.remove(key);
			// Also remove the node for the service's name. This does nothing while that node has other children.
			await nodes.remove(key.slice(0, key.lastIndexOf("/")));
		},
		async list() {
			const names = await nodes.children(base);
			const found = await Promise.all(
				names.map(async (name) => {
					const endpoints = (await nodes.children(`${prefix}${name}`)).filter((child) => /:\d+$/.test(child));
					return Promise.all(endpoints.map((endpoint) => readEntry(nodes, `${prefix}${name}/${endpoint}`, name)));
				}),
			);
			return found.flat().filter((entry) => entry !== undefined);
		},
		toRegistryEntry,
		close: () => nodes.close(),
	};
}

/**
 * Reads an entry. The node's data does not contain the service ID, so the key is used as the ID. As a result, the
 * registrator never recognizes a leftover entry as its own, and never removes it. This is harmless, because entries
 * from previous runs expire with their session.
 */
async function readEntry(nodes: ZooKeeperNodes, key: string, name: string): Promise<RegistryEntry | undefined> {
	const fingerprint = await nodes.read(key);
	return fingerprint === undefined ? undefined : { key, id: key, name, fingerprint };
}

/**
 * Encodes a node's data. The fields have the same names and order as in the original registrator, whose `ContainerID`
 * is in fact the container's hostname.
 */
function encodeNodeData({ name, address, port, innerPort, containerHostName, tags, meta }: WantedService): string {
	return JSON.stringify({
		Name: name,
		IP: address,
		PublicPort: port,
		PrivatePort: innerPort,
		ContainerID: containerHostName,
		Tags: tags,
		Attrs: meta,
	});
}
