/** The time from sending a request to receiving its response. The request took effect at some point in between. */
export interface Period {
	readonly beganMs: number;
	readonly endedMs: number;
}

/**
 * Time after which a request that got no response can no longer take effect. It is longer than any pause or partition.
 */
const lateMsMax = 20_000;

/** Records when a permission was granted, revoked and used. */
export class PermissionHistory {
	readonly #changes = { granted: [] as Period[], revoked: [] as Period[] };
	readonly #uses: Period[] = [];

	/**
	 * Records a grant or a revocation. `endedMs` is undefined if it got no response, in which case it may take effect
	 * later or not at all.
	 */
	recordChange(
		state: "granted" | "revoked",
		{ beganMs, endedMs }: Omit<Period, "endedMs"> & { readonly endedMs: number | undefined },
	): void {
		// An unacknowledged revocation may never have taken effect, so it does not rule out any later use.
		if (endedMs === undefined && state === "revoked") return;
		this.#changes[state].push({ beganMs, endedMs: endedMs ?? beganMs + lateMsMax });
	}

	/** Records a request that was allowed. */
	recordUse(period: Period): void {
		this.#uses.push(period);
	}

	/** Returns whether every use could have happened after the permission was granted and before it was revoked. */
	wereAllUsesPermitted(): boolean {
		const { granted, revoked } = this.#changes;
		const isRevokedBetween = (grant: Period, use: Period) =>
			revoked.some((revocation) => revocation.beganMs > grant.endedMs && revocation.endedMs < use.beganMs);

		return this.#uses.every((use) =>
			granted.some((grant) => grant.beganMs <= use.endedMs && !isRevokedBetween(grant, use)),
		);
	}
}
