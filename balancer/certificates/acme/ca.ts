import { DiscoError } from "../../../lib/errors.ts";
import { showInvisible } from "../../../lib/text/index.ts";

/**
 * A client for an ACME CA. It can be used for as long as this balancer holds the lock for ordering certificates. Its
 * methods fail with an `AcmeError`.
 */
export interface Ca {
	/**
	 * Creates an order and a private key for it. For a renewal, `replaces` is the `renewalId` of the current certificate.
	 */
	order(host: string, replaces: string | undefined): Promise<StartedOrder>;
	/**
	 * Continues an order from whatever state it is in, until the certificate is issued. For an HTTP-01 challenge, it
	 * calls `serve` to make all balancers respond to the token.
	 */
	finish(host: string, order: StartedOrder, serve?: ServeToken): Promise<IssuedCertificate>;
	/** Returns when a certificate should be renewed, or undefined if the CA does not offer renewal information. */
	renewalWindow(renewalId: string): Promise<RenewalWindow | undefined>;
}

export type ServeToken = (token: string) => Promise<void>;

export type Challenge = "dns-01" | "http-01";

export interface StartedOrder {
	/** Defaults to DNS for wildcards and to HTTP for other hosts. */
	readonly challenge?: Challenge | undefined;
	readonly url: string;
	readonly privateKey: string;
}

export interface IssuedCertificate {
	readonly pem: string;
	readonly notBeforeMs: number;
	readonly notAfterMs: number;
	/** The certificate's ID for ACME Renewal Information (RFC 9773). */
	readonly renewalId: string | undefined;
}

/** The period in which the CA suggests renewing a certificate. */
export interface RenewalWindow {
	readonly startMs: number;
	readonly endMs: number;
	/** When to request the window again. */
	readonly retryAtMs: number | undefined;
}

/**
 * What a failure affects.
 *
 * - `ca`: every host, because the CA is down or rejects the account.
 * - `domain`: new certificates under the host's registered domain.
 * - `host`: only this order, which has failed.
 * - `pending`: only this order, which has not failed but needs more time.
 */
export type FailureScope = "ca" | "domain" | "host" | "pending";

const messageLengthMax = 400;

export class AcmeError extends DiscoError {
	readonly scope: FailureScope;
	/** The last part of the ACME problem type, such as `badNonce`, or `notFound` for status 404. */
	readonly type: string | undefined;
	/** The HTTP status, if the CA has rejected a request. */
	readonly status: number | undefined;
	/** Taken from the `Retry-After` header. */
	readonly retryAtMs: number | undefined;

	constructor(
		scope: FailureScope,
		message: string,
		details: {
			readonly type?: string | undefined;
			readonly status?: number | undefined;
			readonly retryAtMs?: number | undefined;
		} = {},
	) {
		super("ACME_FAILED", showInvisible(message.replace(/\s+/g, " ").slice(0, messageLengthMax)));
		this.scope = scope;
		this.type = details.type;
		this.status = details.status;
		this.retryAtMs = details.retryAtMs;
	}
}
