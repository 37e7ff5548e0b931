import { backoffMs } from "../async/backoff.ts";
import type { Clock, Timer } from "../env/index.ts";
import { hasStatus, requestMsMax } from "./api.ts";

/**
 * The lifetime of a token or a secret. Vault grants it for a limited duration, and each renewal is a new grant. Times
 * are monotonic.
 */
export interface Lease {
	/** When the last grant was requested from Vault, and when that grant expires. */
	readonly grantedAtMs: number;
	readonly endMs: number;
	/** The duration of the longest grant so far. Grants become shorter as the lease approaches its maximum lifetime. */
	readonly longestGrantMs: number;
	readonly renewable: boolean;
	/** For a lease that cannot be renewed: the fraction of its lifetime after which the secret is replaced. */
	readonly replaceAfterFraction: number;
	/** The number of consecutive failed renewals, and the time of the last one. */
	readonly failed?: { readonly count: number; readonly atMs: number } | undefined;
}

/**
 * The next action for a lease, and when it is due. `renew` extends the lease, and `replace` obtains a new secret or
 * token.
 */
export interface Step {
	readonly action: "renew" | "replace";
	readonly atMs: number;
}

const retryDelay = { firstMs: 250, maxMs: 60_000 };

/**
 * Returns the next step for a lease. A lease is renewed after two thirds of each grant, and failed renewals are
 * retried. It is replaced when its remaining time falls to a fifth of the longest grant. If it cannot be replaced,
 * failed renewals are retried until it expires.
 */
export function nextStep(lease: Lease, canReplace: boolean): Step {
	const { grantedAtMs, endMs, longestGrantMs, failed } = lease;
	if (!lease.renewable)
		return { action: "replace", atMs: grantedAtMs + (endMs - grantedAtMs) * lease.replaceAfterFraction };

	const replaceAtMs = failed !== undefined && !canReplace ? endMs : endMs - longestGrantMs / 5;
	let renewAtMs = grantedAtMs + ((endMs - grantedAtMs) * 2) / 3;
	if (failed !== undefined) {
		// Shorten the backoff as the replacement approaches, so that there is time for more attempts.
		const pauseMs = Math.min(backoffMs(retryDelay, failed.count), (replaceAtMs - failed.atMs) / 2);
		renewAtMs = failed.atMs + Math.max(pauseMs, retryDelay.firstMs);
	}

	return renewAtMs < replaceAtMs ? { action: "renew", atMs: renewAtMs } : { action: "replace", atMs: replaceAtMs };
}

/** Vault's response to a renewal. */
export interface Grant {
	readonly seconds: number;
	readonly renewable: boolean;
}

export function createLease({ seconds, renewable }: Grant, grantedAtMs: number, replaceAfterFraction: number): Lease {
	return {
		grantedAtMs,
		endMs: grantedAtMs + seconds * 1000,
		longestGrantMs: seconds * 1000,
		renewable,
		replaceAfterFraction,
	};
}

export interface KeeperOptions {
	readonly clock: Clock;
	readonly canReplace: boolean;
	readonly renew: (lease: Lease, timeoutMs: number) => Promise<Grant>;
	/** Called after each renewal, with the error if it failed. */
	readonly onRenewal: (error?: unknown) => void;
	/** Called once, when the lease must be replaced. */
	readonly onExpiring: () => void;
}

/** Keeps renewing one lease until it must be replaced. */
export class LeaseKeeper {
	#lease: Lease;
	#timer: Timer | undefined;
	#isStopped = false;
	readonly #options: KeeperOptions;

	constructor(lease: Lease, options: KeeperOptions) {
		this.#lease = lease;
		this.#options = options;
		this.#scheduleNextStep();
	}

	get endMs(): number {
		return this.#lease.endMs;
	}

	stop(): void {
		this.#isStopped = true;
		this.#timer?.cancel();
	}

	#scheduleNextStep(): void {
		const { clock, canReplace, onExpiring } = this.#options;
		const { action, atMs } = nextStep(this.#lease, canReplace);
		const act = action === "renew" ? () => void this.#renew() : onExpiring;
		this.#timer = clock.after(Math.max(0, atMs - clock.monotonicMs()), act);
	}

	async #renew(): Promise<void> {
		const { clock, renew, onRenewal } = this.#options;
		const lease = this.#lease;
		const requestedAtMs = clock.monotonicMs();

		let failure: unknown;
		try {
			// Limit the timeout so that there is still time to replace the lease if Vault hangs.
			const timeoutMs = Math.min(requestMsMax, Math.max(1_000, (lease.endMs - requestedAtMs) / 3));
			const grant = await renew(lease, timeoutMs);
			const next = createLease(grant, requestedAtMs, lease.replaceAfterFraction);
			this.#lease = { ...next, longestGrantMs: Math.max(lease.longestGrantMs, next.longestGrantMs) };
		} catch (error) {
			failure = error;
			const failed = { count: (lease.failed?.count ?? 0) + 1, atMs: clock.monotonicMs() };
			// If the lease no longer exists, mark it as expired, so that the next step replaces it immediately.
			this.#lease = isGoneError(error) ? { ...lease, endMs: requestedAtMs, renewable: false } : { ...lease, failed };
		}

		if (this.#isStopped) return;
		this.#scheduleNextStep();
		onRenewal(failure);
	}
}

/** Returns whether Vault reports that a lease or token no longer exists. */
export function isGoneError(error: unknown): boolean {
	return (
		hasStatus(error, 400, 403, 404) &&
		/lease (?:not found|expired)|invalid (?:lease|token)|token not found/i.test(error.reason)
	);
}
