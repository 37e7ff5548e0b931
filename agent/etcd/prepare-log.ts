import { DiscoError, errorCode, errorMessage } from "../../lib/errors.ts";
import type { EtcdClient } from "./client/index.ts";
import { checkFormat, encodeHead, encodeRecord, type LogKeys, layoutVersion } from "./layout.ts";
import { emptyLogPosition } from "./replica.ts";

/** Maximum number of attempts for a call that etcd rejects. */
const attemptsMax = 3;

/**
 * Creates an empty log if none exists under the prefix, and otherwise checks that this server can use it. Fails with
 * `ENGINE_FOREIGN`, `ENGINE_REFUSED`, or one of the client's retryable errors.
 */
export async function prepareLog(
	{ client, prefix, datacenter }: { readonly client: EtcdClient; readonly prefix: string; readonly datacenter: string },
	keys: LogKeys,
): Promise<void> {
	const readFormatKey = { type: "get", key: keys.format } as const;
	const {
		read: [[format] = []],
	} = await retryIfRefused(() => client.transact({ success: [readFormatKey] }));
	if (format !== undefined) return checkFormat(format.value, { prefix, datacenter });

	// Create the log. If another server has just done so, the comparison fails, and its format is checked instead.
	const { succeeded, read } = await retryIfRefused(() =>
		client.transact({
			compare: [
				{ key: keys.format, createRevision: 0 },
				{ key: keys.head, createRevision: 0 },
			],
			success: [
				{ type: "put", key: keys.format, value: encodeRecord({ layout: layoutVersion, datacenter }) },
				{ type: "put", key: keys.head, value: encodeHead(emptyLogPosition) },
			],
			failure: [readFormatKey],
		}),
	);

	const existingFormat = read[0]?.[0];
	if (!succeeded && existingFormat !== undefined) checkFormat(existingFormat.value, { prefix, datacenter });
}

/**
 * Retries a call that etcd rejected with `ETCD_REFUSED`. The cause may be limited to one member, such as a wrong
 * certificate, and the next member may accept the call.
 */
async function retryIfRefused<Value>(call: () => Promise<Value>): Promise<Value> {
	for (let attempt = 1; ; attempt++)
		try {
			return await call();
		} catch (error) {
			if (errorCode(error) !== "ETCD_REFUSED") throw error;
			if (attempt < attemptsMax) continue;
			throw new DiscoError(
				"ENGINE_REFUSED",
				`failed to use etcd: ${errorMessage(error)}; check the engine_tls, engine_user and engine_password_file options, and the user's role in etcd`,
				{ cause: error },
			);
		}
}
