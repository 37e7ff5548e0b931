import { DiscoError } from "../../../../lib/errors.ts";
import { showInvisible } from "../../../../lib/text/index.ts";

/** An authority, for as long as this balancer holds the lock. Its methods fail with an `AcmeError`. */
export interface Ca {
	/** Creates an order and a private key for it. `replaces` is the renewal ID of the present certificate. */
	order(host: string, replaces: string | undefined): Promise<StartedOrder>;
	/** Continues an order from whichever state it has, until the certificate is issued. `serve` gives an HTTP-01 token to the balancers. */
	finish(host: string, order: StartedOrder, serve?: ServeToken): Promise<IssuedCertificate>;
	/** Returns when a certificate should be renewed; undefined if the authority offers no such information. */
	renewalWindow(renewalId: string): Promise<RenewalWindow | undefined>;
}

export type ServeToken = (token: string) => Promise<void>;

export type Challenge = "dns-01" | "http-01";

export interface StartedOrder {
	/** Default: DNS for wildcards, and HTTP for others. */
	readonly challenge?: Challenge | undefined;
	readonly url: string;
	readonly privateKey: string;
}

export interface IssuedCertificate {
	readonly pem: string;
	readonly notBeforeMs: number;
	readonly notAfterMs: number;
	readonly renewalId: string | undefined;
}

export interface RenewalWindow {
	readonly startMs: number;
	readonly endMs: number;
	/** When to ask again. */
	readonly retryAtMs: number | undefined;
}

/**
 * Whom a failure concerns. `authority`: every host, because the authority is down or refuses the account. `domain`: new certificates
 * below the host's registered domain. `host`: this order has failed. `pending`: this order takes longer.
 */
export type FailureScope = "authority" | "domain" | "host" | "pending";

const messageLengthMax = 400;

export class AcmeError extends DiscoError {
	readonly scope: FailureScope;
	/** The last part of the problem's type, such as `badNonce`; `notFound` for the status 404. */
	readonly type: string | undefined;
	/** From the header `Retry-After`. */
	readonly retryAtMs: number | undefined;

	constructor(
		scope: FailureScope,
		message: string,
		more: { readonly type?: string | undefined; readonly retryAtMs?: number | undefined } = {},
	) {
		super("ACME_FAILED", showInvisible(message.replace(/\s+/g, " ").slice(0, messageLengthMax)));
		this.scope = scope;
		this.type = more.type;
		this.retryAtMs = more.retryAtMs;
	}
}
