import { backoffMs } from "../async/backoff.ts";
import type { Clock, Timer } from "../env/index.ts";
import { hasStatus, requestMsMax } from "./api.ts";

/** The lifetime of a token or a secret. Times are monotonic. */
export interface Lease {
	/** When Vault was asked for the last grant, and when that grant ends. */
	readonly grantedAtMs: number;
	readonly endMs: number;
	/** The longest grant so far. Grants become shorter near the maximum lifetime. */
	readonly fullMs: number;
	readonly renewable: boolean;
	/** The share of a lifetime that cannot be renewed after which the secret is replaced. */
	readonly share: number;
	/** The renewals that have failed in a row. */
	readonly failed?: { readonly count: number; readonly atMs: number } | undefined;
}

export interface Step {
	readonly action: "renew" | "replace";
	readonly atMs: number;
}

const retryDelay = { firstMs: 250, maxMs: 60_000 };

/**
 * Returns the next step of a lease. It is renewed after two thirds of each grant, and failed renewals are repeated. It is replaced
 * when only a fifth of a full grant is left. If nothing can replace it, failed renewals are repeated until its end.
 */
export function nextStep(lease: Lease, canReplace: boolean): Step {
	const { grantedAtMs, endMs, fullMs, failed } = lease;
	if (!lease.renewable) return { action: "replace", atMs: grantedAtMs + (endMs - grantedAtMs) * lease.share };
	const replaceAtMs = failed !== undefined && !canReplace ? endMs : endMs - fullMs / 5;
	let renewAtMs = grantedAtMs + ((endMs - grantedAtMs) * 2) / 3;
	if (failed !== undefined) {
		const pauseMs = Math.min(backoffMs(retryDelay, failed.count), (replaceAtMs - failed.atMs) / 2);
		renewAtMs = failed.atMs + Math.max(pauseMs, retryDelay.firstMs);
	}
	return renewAtMs < replaceAtMs ? { action: "renew", atMs: renewAtMs } : { action: "replace", atMs: replaceAtMs };
}

/** Vault's answer to a renewal. */
export interface Grant {
	readonly seconds: number;
	readonly renewable: boolean;
}

export function leaseOf({ seconds, renewable }: Grant, grantedAtMs: number, share: number): Lease {
	return { grantedAtMs, endMs: grantedAtMs + seconds * 1000, fullMs: seconds * 1000, renewable, share };
}

export interface KeeperOptions {
	readonly clock: Clock;
	readonly canReplace: boolean;
	readonly renew: (lease: Lease, timeoutMs: number) => Promise<Grant>;
	/** Called after each renewal, with its error if it has failed. */
	readonly onRenewal: (error?: unknown) => void;
	/** Called once, when the lease must be replaced. */
	readonly onEnding: () => void;
}

/** Takes the steps of one lease until it must be replaced. */
export class LeaseKeeper {
	#lease: Lease;
	#timer: Timer | undefined;
	#isStopped = false;
	readonly #options: KeeperOptions;

	constructor(lease: Lease, options: KeeperOptions) {
		this.#lease = lease;
		this.#options = options;
		this.#plan();
	}

	get endMs(): number {
		return this.#lease.endMs;
	}

	stop(): void {
		this.#isStopped = true;
		this.#timer?.cancel();
	}

	#plan(): void {
		const { clock, canReplace, onEnding } = this.#options;
		const { action, atMs } = nextStep(this.#lease, canReplace);
		const act = action === "renew" ? () => void this.#renew() : onEnding;
		this.#timer = clock.after(Math.max(0, atMs - clock.monotonicMs()), act);
	}

	async #renew(): Promise<void> {
		const { clock, renew, onRenewal } = this.#options;
		const lease = this.#lease;
		const askedAtMs = clock.monotonicMs();
		let failure: unknown;
		try {
			// A Vault that hangs must leave time for the replacement.
			const grant = await renew(lease, Math.min(requestMsMax, Math.max(1_000, (lease.endMs - askedAtMs) / 3)));
			const next = leaseOf(grant, askedAtMs, lease.share);
			this.#lease = { ...next, fullMs: Math.max(lease.fullMs, next.fullMs) };
		} catch (error) {
			failure = error;
			const failed = { count: (lease.failed?.count ?? 0) + 1, atMs: clock.monotonicMs() };
			this.#lease = isGone(error) ? { ...lease, endMs: askedAtMs, renewable: false } : { ...lease, failed };
		}
		if (this.#isStopped) return;
		this.#plan();
		onRenewal(failure);
	}
}

/** Returns whether Vault says that a lease or a token no longer exists. */
export function isGone(error: unknown): boolean {
	return (
		hasStatus(error, 400, 403, 404) &&
		/lease (?:not found|expired)|invalid (?:lease|token)|token not found/i.test(error.reason)
	);
}
