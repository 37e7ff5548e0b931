import { type Answer, createClient } from "../../client/index.ts";
import { DiscoError } from "../../lib/errors.ts";

/** A value in etcd's v2 keys, with its path. */
export interface EtcdKey {
	/** Path, which starts with a slash. */
	readonly path: string;
	readonly value: string;
}

/** etcd's v2 keys API (`/v2/keys`). etcd 3.4 and 3.5 support it with `--enable-v2`, and 3.6 no longer does. */
export interface EtcdKeys {
	readonly address: string;
	/** Succeeds if the server answers. Error: `ETCD_V2_ABSENT`, if it does not support the v2 API. */
	ping(): Promise<void>;
	/** Writes a key; with `ttlSeconds` 0 it does not expire. */
	set(path: string, value: string, ttlSeconds: number): Promise<void>;
	/** Removes a key. Also succeeds if it does not exist. */
	remove(path: string): Promise<void>;
	/** Returns all keys below a folder; empty if the folder does not exist. */
	list(dir: string): Promise<readonly EtcdKey[]>;
	close(): void;
}

/** Time-out after which the server counts as unreachable. */
const responseMsMax = 10_000;

interface EtcdNode {
	readonly key?: string;
	readonly value?: string;
	readonly dir?: boolean;
	readonly nodes?: readonly EtcdNode[];
}

/** Creates a client for the v2 API. `host` is `host:port`; empty means port 2379 of this machine. */
export function etcdKeys(host: string): EtcdKeys {
	const client = createClient({ address: `http://${host === "" ? "127.0.0.1:2379" : host}`, timeoutMs: responseMsMax });
	const target = (path: string) => `/v2/keys${path.split("/").map(encodeURIComponent).join("/")}`;
	const checked = async (response: Promise<Answer>, absenceIsFine: boolean): Promise<Answer> => {
		const got = await response;
		if (got.status < 300 || (absenceIsFine && got.status === 404)) return got;
		throw new DiscoError(
			"ETCD_REFUSED",
			`etcd at ${client.address}: ${got.status} ${got.body.toString("utf8").trim()}`,
			{
				retryable: got.status >= 500,
			},
		);
	};
	return {
		address: client.address,
		async ping() {
			const { status } = await client.request({ path: "/v2/keys/" });
			if (status < 300) return;
			throw new DiscoError(
				"ETCD_V2_ABSENT",
				`etcd at ${client.address} does not serve its v2 API (status ${status}); start it with --enable-v2 (up to etcd 3.5)`,
			);
		},
		async set(path, value, ttlSeconds) {
			const form = new URLSearchParams({ value, ...(ttlSeconds > 0 ? { ttl: String(ttlSeconds) } : {}) });
			const headers = { "content-type": "application/x-www-form-urlencoded" };
			await checked(client.request({ method: "PUT", path: target(path), headers, body: form.toString() }), false);
		},
		async remove(path) {
			await checked(client.request({ method: "DELETE", path: target(path) }), true);
		},
		async list(dir) {
			const response = await checked(client.request({ path: target(dir), query: { recursive: "true" } }), true);
			if (response.status === 404) return [];
			const { node } = JSON.parse(response.body.toString("utf8")) as { readonly node?: EtcdNode };
			return node === undefined ? [] : keysOf(node);
		},
		close: () => client.close(),
	};
}

function keysOf(node: EtcdNode): EtcdKey[] {
	if (node.dir === true) return (node.nodes ?? []).flatMap(keysOf);
	return node.key === undefined ? [] : [{ path: node.key, value: node.value ?? "" }];
}
