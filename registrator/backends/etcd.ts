import { DiscoError } from "../../lib/errors.ts";
import { hostAndPort } from "../mapping/addresses.ts";
import type { WantedService } from "../mapping/registration.ts";
import type { RegistryEntry } from "../reconcile/types.ts";
import type { Backend } from "./backend.ts";
import type { EtcdKey, EtcdKeys } from "./etcd-keys.ts";

/**
 * Creates a backend that stores each service as a key `/PATH/NAME/ID` with the value `address:port`. The directory for
 * a name remains after its last service is removed.
 */
export function createEtcdBackend(keys: EtcdKeys, path: string, ttlSeconds: number): Backend {
	return createKeysBackend(keys, `/${path.replace(/^\/+|\/+$/g, "")}`, hostAndPort, ttlSeconds);
}

/**
 * Creates a backend whose keys SkyDNS (v2) and CoreDNS (v3) can read: `/skydns/local/cluster/NAME/ID` for the domain
 * `cluster.local`, with the value `{"host":..., "port":...}`. Throws `BACKEND_URI_INVALID` if the domain is missing.
 */
export function createSkyDnsBackend(keys: EtcdKeys, path: string, ttlSeconds: number): Backend {
	const domain = path.replace(/^\/+|\/+$/g, "");
	if (domain === "") {
		throw new DiscoError(
			"BACKEND_URI_INVALID",
			"skydns2:// requires a domain, as in skydns2://127.0.0.1:2379/cluster.local",
		);
	}

	const dir = `/skydns/${domain.split(".").reverse().join("/")}`;
	const value = ({ address, port }: WantedService) => JSON.stringify({ host: address, port });
	return createKeysBackend(keys, dir, value, ttlSeconds);
}

function createKeysBackend(
	keys: EtcdKeys,
	dir: string,
	formatValue: (service: WantedService) => string,
	ttlSeconds: number,
): Backend {
	const prefix = dir === "/" ? "/" : `${dir}/`;
	const toRegistryEntry = (service: WantedService): RegistryEntry => {
		const { id, name } = service;
		return { key: `${prefix}${name}/${id}`, id, name, fingerprint: formatValue(service) };
	};

	return {
		name: `etcd at ${keys.address}`,
		ping: () => keys.ping(),
		register: (service) => {
			const { key, fingerprint } = toRegistryEntry(service);
			return keys.set(key, fingerprint, ttlSeconds);
		},
		deregister: ({ key }) => keys.remove(key),
		list: async () => (await keys.list(dir)).flatMap((key) => parseEntry(prefix, key)),
		toRegistryEntry,
		close: () => keys.close(),
	};
}

/**
 * Parses a key of the form `PREFIX/NAME/ID` into an entry. A name can contain slashes, but an ID cannot. Returns an
 * empty list for a key of any other form, because it belongs to another program.
 */
function parseEntry(prefix: string, { path, value }: EtcdKey): RegistryEntry[] {
	const match = /^(.+)\/([^/]+)$/s.exec(path.slice(prefix.length));
	if (match?.[1] === undefined || match[2] === undefined) return [];
	return [{ key: path, id: match[2], name: match[1], fingerprint: value }];
}
