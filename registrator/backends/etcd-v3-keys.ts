import { createClient } from "../../client/index.ts";
import { DiscoError } from "../../lib/errors.ts";
import type { EtcdKeys } from "./etcd-keys.ts";

/** How long to wait for a response before the server counts as unreachable. */
const responseMsMax = 10_000;

interface RangeResponse {
	readonly kvs?: readonly { readonly key?: string; readonly value?: string }[];
}

/**
 * Creates a client for etcd's v3 API through its JSON gateway (`/v3`, etcd 3.4 and later). `host` is `host:port`, or
 * empty for port 2379 on this machine.
 *
 * Each expiring key has its own lease. A refresh attaches the key to a new lease, and the old lease then expires
 * harmlessly.
 */
export function createEtcdV3Keys(host: string): EtcdKeys {
	const client = createClient({ address: `http://${host === "" ? "127.0.0.1:2379" : host}`, timeoutMs: responseMsMax });

	const call = async (path: string, body: Readonly<Record<string, unknown>>): Promise<unknown> => {
		const headers = { "content-type": "application/json" };
		const response = await client.request({ method: "POST", path: `/v3${path}`, headers, body: JSON.stringify(body) });
		const text = response.body.toString("utf8").trim();
		if (response.status < 300) return JSON.parse(text) as unknown;

		if (response.status === 404) {
			throw new DiscoError(
				"ETCD_V3_ABSENT",
				`etcd at ${client.address} does not serve its v3 API as JSON: add enable-grpc-gateway: true to its configuration file (etcd 3.4), or upgrade an older etcd`,
			);
		}
		const retryable = response.status >= 500;
		throw new DiscoError("ETCD_REFUSED", `etcd at ${client.address}: ${response.status} ${text}`, { retryable });
	};

	return {
		address: client.address,
		async ping() {
			await call("/maintenance/status", {});
		},
		async set(path, value, ttlSeconds) {
			const put = { key: toBase64(path), value: toBase64(value) };
			if (ttlSeconds === 0) {
				await call("/kv/put", put);
				return;
			}

			const { ID: lease } = (await call("/lease/grant", { TTL: String(ttlSeconds) })) as { readonly ID?: string };
			await call("/kv/put", { ...put, lease });
		},
		async remove(path) {
			await call("/kv/deleterange", { key: toBase64(path) });
		},
		async list(dir) {
			const first = dir === "/" ? "/" : `${dir}/`;
			// "0" is the character after "/", so the range covers all keys under the directory.
			const range = { key: toBase64(first), range_end: toBase64(`${first.slice(0, -1)}0`) };
			const { kvs = [] } = (await call("/kv/range", range)) as RangeResponse;
			return kvs.map(({ key = "", value = "" }) => ({ path: fromBase64(key), value: fromBase64(value) }));
		},
		close: () => client.close(),
	};
}

function toBase64(text: string): string {
	return Buffer.from(text).toString("base64");
}

function fromBase64(text: string): string {
	return Buffer.from(text, "base64").toString("utf8");
}
