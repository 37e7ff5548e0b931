import type { Clock } from "../../lib/env/index.ts";
import type { CheckStatus } from "../../protocol/api/index.ts";
import type { CheckHealth } from "./check-health.ts";
import type { LocalCheck } from "./local-agent.ts";
import type { TtlState } from "./stored-records.ts";

/** The state of the checks when the agent last stopped, by check ID. It is used only after a quick restart. */
export interface PreviousRun {
	readonly statuses: ReadonlyMap<string, CheckStatus>;
	/** The times at which TTL checks expire. They can be later than the stored ones, which skip repeated updates. */
	readonly ttlExpiries: ReadonlyMap<string, number>;
}

interface Dependencies {
	readonly health: Pick<CheckHealth, "add" | "restoreTtl">;
	readonly ttlStates: readonly TtlState[];
	readonly previousRun: PreviousRun | undefined;
	readonly clock: Clock;
}

/**
 * Returns the function that adds checks while the agent starts, whether they come from disk or from the configuration.
 * A check continues with its last status if that is still valid, and otherwise begins with its initial status.
 */
export function createCheckResumer({ health, ttlStates, previousRun, clock }: Dependencies): CheckHealth["add"] {
	const ttlStatesById = new Map(ttlStates.map((state) => [state.checkId, state]));

	const resumeTtlCheck: CheckHealth["add"] = (check, options) => {
		const { checkId } = check.current;
		const state = ttlStatesById.get(checkId);
		if (state === undefined) return health.add(check, options);

		// A machine without a battery-backed clock may boot in 1970, which puts the stored expiry decades into the future.
		// The remaining time is therefore capped at the TTL.
		const expiresAtMs = Math.max(state.expiresAtMs, previousRun?.ttlExpiries.get(checkId) ?? 0);
		const leftMs = Math.min(check.registered.ttlMs, expiresAtMs - clock.nowMs());
		// An expired TTL is a result, too.
		const resumed = { ...options, hasResult: true };
		if (leftMs <= 0) return health.add(check, resumed);

		health.add(withResult(check, state.status, state.output), resumed);
		health.restoreTtl(state, leftMs);
	};

	return (check, options) => {
		if (check.registered.kind === "ttl") return resumeTtlCheck(check, options);

		const status = previousRun?.statuses.get(check.current.checkId);
		if (status === undefined) return health.add(check, options);

		// The service may have failed while the agent was down, so probe it immediately, like a new check.
		health.add(withResult(check, status, check.current.output), { restored: false, hasResult: true });
	};
}

function withResult(check: LocalCheck, status: CheckStatus, output: string): LocalCheck {
	return { ...check, current: Object.freeze({ ...check.current, status, output }) };
}
