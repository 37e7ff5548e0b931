import { DiscoError } from "../../../lib/errors.ts";

/**
 * The error codes of the etcd client:
 * - `ETCD_UNREACHABLE`: there was no reply, or the reply does not reveal the outcome. A write may have been executed,
 *   or may be executed later.
 * - `ETCD_NO_SPACE`, `ETCD_BUSY`: the call was rejected and not executed. The same call can succeed later.
 * - `ETCD_REFUSED`: etcd rejected the login or the certificate, or denied permission.
 * - `ETCD_COMPACTED`: the requested revision is no longer stored. Reading the newest revision will succeed.
 * - `ETCD_INVALID`: any other rejection, which indicates a bug or an unsupported version of etcd.
 */
export type EtcdErrorCode =
	| "ETCD_UNREACHABLE"
	| "ETCD_NO_SPACE"
	| "ETCD_BUSY"
	| "ETCD_REFUSED"
	| "ETCD_COMPACTED"
	| "ETCD_INVALID";

const retryableCodes: ReadonlySet<EtcdErrorCode> = new Set([
	"ETCD_UNREACHABLE",
	"ETCD_NO_SPACE",
	"ETCD_BUSY",
	"ETCD_COMPACTED",
]);

export function etcdError(code: EtcdErrorCode, message: string, cause?: unknown): DiscoError {
	return new DiscoError(code, message, {
		retryable: retryableCodes.has(code),
		...(cause === undefined ? {} : { cause }),
	});
}
