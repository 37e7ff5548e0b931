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
export function createEtcdV2Keys(host: string): EtcdKeys {
	const client = createClient({ address: `http://${host === "" ? "127.0.0.1:2379" : host}`, timeoutMs: responseMsMax });
	const keyUrlPath = (path: string) => `/v2/keys${path.split("/").map(encodeURIComponent).join("/")}`;

	const checkStatus = async (
		response: Promise<Answer>,
		{ allowNotFound } = { allowNotFound: false },
	): Promise<Answer> => {
		const received = await response;
		if (received.status < 300 || (allowNotFound && received.status === 404)) return received;

		throw new DiscoError(
			"ETCD_REFUSED",
			`etcd at ${client.address}: ${received.status} ${received.body.toString("utf8").trim()}`,
			{
				retryable: received.status >= 500,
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
			await checkStatus(client.request({ method: "PUT", path: keyUrlPath(path), headers, body: form.toString() }));
		},
		async remove(path) {
			await checkStatus(client.request({ method: "DELETE", path: keyUrlPath(path) }), { allowNotFound: true });
		},
		async list(dir) {
			const request = client.request({ path: keyUrlPath(dir), query: { recursive: "true" } });
			const response = await checkStatus(request, { allowNotFound: true });
			if (response.status === 404) return [];
			const { node } = JSON.parse(response.body.toString("utf8")) as { readonly node?: EtcdNode };
			return node === undefined ? [] : flattenKeys(node);
		},
		close: () => client.close(),
	};
}

function flattenKeys(node: EtcdNode): EtcdKey[] {
	if (node.dir === true) return (node.nodes ?? []).flatMap(flattenKeys);
	return node.key === undefined ? [] : [{ path: node.key, value: node.value ?? "" }];
}
