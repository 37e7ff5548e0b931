import grpc from "@grpc/grpc-js";
import type { DiscoError } from "../../../lib/errors.ts";
import { type EtcdErrorCode, etcdError } from "./errors.ts";
import { readableDetails } from "./readable-details.ts";

const { status } = grpc;

/** Matches the Node and OpenSSL error messages for a rejected TLS connection. */
const tlsErrorPattern =
	/certificate|altnames|self[- ]signed|wrong version number|SSL routines|ERR_TLS|ERR_SSL|EPROTO|tlsv1|handshake/i;

/**
 * Matches the errors that a new login can fix: the token has expired, a user or role has changed, or etcd has started
 * requiring logins. They are matched by text because their status codes vary.
 */
const tokenErrorPattern = /invalid auth token|revision of auth store is old|user name is empty/;
const authDisabledText = "authentication is not enabled";
/**
 * A learner (a new member that is still catching up) rejects calls with this text. The status is `Unavailable` up to
 * etcd 3.5, and `FailedPrecondition` after that.
 */
const learnerText = "not supported for learner";

/** Returns whether etcd rejected the auth token, so that a new login can help. */
export function isTokenRejected(error: unknown): boolean {
	const { code, details } = parseGrpcError(error);
	return code === status.UNAUTHENTICATED || tokenErrorPattern.test(details);
}

/** Returns whether etcd rejected a login because authentication is disabled. */
export function isAuthDisabled(error: unknown): boolean {
	return parseGrpcError(error).details.includes(authDisabledText);
}

/**
 * Returns whether the error suggests a problem with this particular member, so that the client should switch to the
 * next.
 */
export function isMemberFailure(error: unknown): boolean {
	const { code, details } = parseGrpcError(error);
	return (
		details.includes(learnerText) ||
		code === status.UNAVAILABLE ||
		code === status.DEADLINE_EXCEEDED ||
		code === undefined
	);
}

/** Converts a grpc-js error to one of those in `errors.ts`. `endpoint` is the member that was called. */
export function fromGrpcError(error: unknown, endpoint: string): DiscoError {
	const { code, details } = parseGrpcError(error);
	const toErrorCode = code === undefined ? undefined : codeByStatus[code];
	const errorCode = toErrorCode?.(details) ?? "ETCD_UNREACHABLE";
	return etcdError(errorCode, `etcd at ${endpoint}: ${readableDetails(details)}`, error);
}

/**
 * Maps each gRPC status to an error code. For a status that is not listed, the outcome of the call is unknown, so it
 * becomes `ETCD_UNREACHABLE`.
 */
const codeByStatus: Readonly<Record<number, (details: string) => EtcdErrorCode>> = {
	[status.RESOURCE_EXHAUSTED]: (details) => (details.includes("space exceeded") ? "ETCD_NO_SPACE" : "ETCD_BUSY"),
	[status.UNAUTHENTICATED]: () => "ETCD_REFUSED",
	[status.PERMISSION_DENIED]: () => "ETCD_REFUSED",
	[status.INVALID_ARGUMENT]: (details) =>
		/authentication failed|user name is empty/.test(details) ? "ETCD_REFUSED" : "ETCD_INVALID",
	[status.OUT_OF_RANGE]: () => "ETCD_COMPACTED",
	[status.NOT_FOUND]: () => "ETCD_INVALID",
	[status.FAILED_PRECONDITION]: (details) => (details.includes(learnerText) ? "ETCD_UNREACHABLE" : "ETCD_INVALID"),
	[status.UNIMPLEMENTED]: () => "ETCD_INVALID",
	[status.UNAVAILABLE]: (details) => (tlsErrorPattern.test(details) ? "ETCD_REFUSED" : "ETCD_UNREACHABLE"),
};

function parseGrpcError(error: unknown): { readonly code: number | undefined; readonly details: string } {
	if (!(error instanceof Error)) return { code: undefined, details: String(error) };
	const { code, details } = error as Partial<grpc.ServiceError>;
	return { code: typeof code === "number" ? code : undefined, details: details ?? error.message };
}
