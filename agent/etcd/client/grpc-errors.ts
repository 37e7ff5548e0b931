import grpc from "@grpc/grpc-js";
import type { DiscoError } from "../../../lib/errors.ts";
import { type EtcdErrorCode, etcdError } from "./errors.ts";
import { readableDetails } from "./readable-details.ts";

const { status } = grpc;

/** What the causes of a refused TLS connection look like in the texts of Node and OpenSSL. */
const tlsRefusal =
	/certificate|altnames|self[- ]signed|wrong version number|SSL routines|ERR_TLS|ERR_SSL|EPROTO|tlsv1|handshake/i;

/**
 * Refusals with different codes that a new login can change: the token is old, a user or a role has changed, or etcd has begun to require
 * logins.
 */
const tokenRefusal = /invalid auth token|revision of auth store is old|user name is empty/;
const noLogins = "authentication is not enabled";
/** A member that is still catching up refuses calls with this text: as `Unavailable` until etcd 3.5, later as `FailedPrecondition`. */
const learner = "not supported for learner";

/** Returns whether a new login can help. */
export function isTokenRefused(error: unknown): boolean {
	const { code, details } = partsOf(error);
	return code === status.UNAUTHENTICATED || tokenRefusal.test(details);
}

/** Returns whether etcd refused a login because it requires none. */
export function isLoginUnneeded(error: unknown): boolean {
	return partsOf(error).details.includes(noLogins);
}

/** Returns whether the connection should be replaced by one to the next member. */
export function isMemberFailure(error: unknown): boolean {
	const { code, details } = partsOf(error);
	return (
		details.includes(learner) || code === status.UNAVAILABLE || code === status.DEADLINE_EXCEEDED || code === undefined
	);
}

/** Turns an error of grpc-js into one of `errors.ts`. `endpoint` is the member that was asked. */
export function errorOf(error: unknown, endpoint: string): DiscoError {
	const { code, details } = partsOf(error);
	return etcdError(
		meanings[code ?? -1]?.(details) ?? "ETCD_UNREACHABLE",
		`etcd at ${endpoint}: ${readableDetails(details)}`,
		error,
	);
}

/** The meaning of each status. A missing one says nothing about the outcome. */
const meanings: Readonly<Record<number, (details: string) => EtcdErrorCode>> = {
	[status.RESOURCE_EXHAUSTED]: (details) => (details.includes("space exceeded") ? "ETCD_NO_SPACE" : "ETCD_BUSY"),
	[status.UNAUTHENTICATED]: () => "ETCD_REFUSED",
	[status.PERMISSION_DENIED]: () => "ETCD_REFUSED",
	[status.INVALID_ARGUMENT]: (details) =>
		/authentication failed|user name is empty/.test(details) ? "ETCD_REFUSED" : "ETCD_INVALID",
	[status.OUT_OF_RANGE]: () => "ETCD_COMPACTED",
	[status.NOT_FOUND]: () => "ETCD_INVALID",
	[status.FAILED_PRECONDITION]: (details) => (details.includes(learner) ? "ETCD_UNREACHABLE" : "ETCD_INVALID"),
	[status.UNIMPLEMENTED]: () => "ETCD_INVALID",
	[status.UNAVAILABLE]: (details) => (tlsRefusal.test(details) ? "ETCD_REFUSED" : "ETCD_UNREACHABLE"),
};

function partsOf(error: unknown): { readonly code: number | undefined; readonly details: string } {
	if (!(error instanceof Error)) return { code: undefined, details: String(error) };
	const { code, details } = error as Partial<grpc.ServiceError>;
	return { code: typeof code === "number" ? code : undefined, details: details ?? error.message };
}
