import { type Answer, createClient } from "../../client/index.ts";
import { DiscoError } from "../../lib/errors.ts";

/** A key in etcd, with its value. */
export interface EtcdKey {
	/** The key's path, which starts with a slash. */
	readonly path: string;
	readonly value: string;
}

/**
 * The key operations that the etcd backends need, modelled on the v2 API (`/v2/keys`). etcd 3.4 and 3.5 serve that API
 * with `--enable-v2`, and 3.6 removed it.
 */
export interface EtcdKeys {
	readonly address: string;
	/** Succeeds if the server responds. Throws `ETCD_V2_ABSENT` if the server does not support the v2 API. */
	ping(): Promise<void>;
	/** Writes a key. If `ttlSeconds` is 0, the key never expires. */
	set(path: string, value: string, ttlSeconds: number): Promise<void>;
	/** Removes a key. Also succeeds if it does not exist. */
	remove(path: string): Promise<void>;
	/** Returns all keys under a directory, or an empty list if the directory does not exist. */
	list(dir: string): Promise<readonly EtcdKey[]>;
	close(): void;
}

/** How long to wait for a response before the server counts as unreachable. */
const responseMsMax = 10_000;

interface EtcdNode {
	readonly key?: string;
	readonly value?: string;
	readonly dir?: boolean;
	readonly nodes?: readonly EtcdNode[];
}

/** Creates a client for the v2 API. `host` is `host:port`, or empty for port 2379 on this machine. */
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
