import type { Random } from "../../lib/env/index.ts";
import { DiscoError, errorCode, errorMessage } from "../../lib/errors.ts";
import type { EtcdClient, KeyValue } from "./client/index.ts";
import { checkFormat, encodeHead, encodeRecord, type LogKeys, layoutVersion, readLogId, toHex } from "./layout.ts";
import { missingLogHelp } from "./missing-log.ts";
import { emptyLogPosition } from "./replica.ts";

/** Maximum number of attempts for a call that etcd rejects. */
const attemptsMax = 3;

interface PrepareOptions {
	readonly client: EtcdClient;
	readonly prefix: string;
	readonly datacenter: string;
	readonly random: Random;
	readonly knownLog?: KnownLog | undefined;
}

/** The log that a server has used before its restart. */
export interface KnownLog {
	readonly id: string;
	/** The file that records the ID, for error messages. */
	readonly path: string;
}

/**
 * Checks that this server can use the log under the prefix, and returns the log's ID. Creates an empty log if none
 * exists, and nothing shows that one has existed. Fails with `ENGINE_FOREIGN`, `ENGINE_REFUSED`, `LOG_MISSING`, or one
 * of the client's retryable errors. `LOG_MISSING` is retryable if only another running server is in the way.
 */
export async function prepareLog(options: PrepareOptions, keys: LogKeys): Promise<string> {
	const { client, prefix, knownLog } = options;
	const {
		read: [[existing] = []],
	} = await retryIfRefused(() => client.transact({ success: [{ type: "get", key: keys.format }] }));
	if (existing === undefined && knownLog !== undefined) throw knownLogMissing(prefix, knownLog, "is gone");

	const format = existing ?? (await createLog(options, keys));
	checkFormat(format.value, options);

	const id = readLogId(format);
	if (knownLog !== undefined && id !== knownLog.id)
		throw knownLogMissing(prefix, knownLog, "was replaced by another one");
	return id;
}

/** Creates an empty log, unless another server has just done so. Returns the `format` key. */
async function createLog({ client, prefix, datacenter, random }: PrepareOptions, keys: LogKeys): Promise<KeyValue> {
	const record = encodeRecord({ layout: layoutVersion, datacenter, id: toHex(random.bytes(8)) });
	await retryIfRefused(() =>
		client.transact({
			compare: [keys.format, keys.head, keys.survivor].map((key) => ({ key, createRevision: 0 })),
			success: [
				{ type: "put", key: keys.format, value: record },
				{ type: "put", key: keys.head, value: encodeHead(emptyLogPosition) },
			],
		}),
	);

	const {
		read: [[format] = [], [head] = []],
	} = await retryIfRefused(() =>
		client.transact({ success: [keys.format, keys.head].map((key) => ({ type: "get", key })) }),
	);
	if (format !== undefined) return format;

	if (head !== undefined)
		throw new DiscoError(
			"LOG_MISSING",
			`the key ${keys.format} was deleted from etcd; restore a backup of etcd, or ${missingLogHelp}`,
		);
	throw new DiscoError(
		"LOG_MISSING",
		`the log under ${prefix} in etcd is gone, but another running server still has the state, so this server does not begin an empty one; ${missingLogHelp}`,
		{ retryable: true },
	);
}

function knownLogMissing(prefix: string, { path }: KnownLog, fate: string): DiscoError {
	return new DiscoError(
		"LOG_MISSING",
		`the log that this server has used under ${prefix} in etcd ${fate}. Keep the other servers running, because they may have the only copy of the state; ${missingLogHelp}. To give up the previous state, remove ${path}`,
	);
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
