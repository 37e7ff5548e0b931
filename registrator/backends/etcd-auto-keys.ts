import { errorCode } from "../../lib/errors.ts";
import { createEtcdV2Keys, type EtcdKeys } from "./etcd-keys.ts";
import { createEtcdV3Keys } from "./etcd-v3-keys.ts";

/**
 * Creates a client that uses etcd's v2 API if the server supports it, and v3 otherwise. The two APIs have separate
 * data, and a server that was started with `--enable-v2` probably has clients that read from v2, so v2 is preferred.
 * `ping` detects the version; until then, v2 is assumed.
 */
export function createAutoEtcdKeys(host: string): EtcdKeys {
	const v2 = createEtcdV2Keys(host);
	const v3 = createEtcdV3Keys(host);
	let chosen = v2;

	return {
		address: v2.address,
		async ping() {
			if (chosen === v2) {
				try {
					await v2.ping();
					return;
				} catch (error) {
					if (errorCode(error) !== "ETCD_V2_ABSENT") throw error;
				}
			}

			await v3.ping();
			chosen = v3;
		},
		set: (path, value, ttlSeconds) => chosen.set(path, value, ttlSeconds),
		remove: (path) => chosen.remove(path),
		list: (dir) => chosen.list(dir),
		close() {
			v2.close();
			v3.close();
		},
	};
}
