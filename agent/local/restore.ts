import type { Clock } from "../../lib/env/index.ts";
import type { Logger } from "../../lib/log/index.ts";
import { runsCommand } from "../registration/index.ts";
import type { LocalCheck } from "./local-agent.ts";
import type { RegistrationDependencies } from "./registrations.ts";

/** Loads the registrations from disk after a restart, and starts their checks. Fails with `LOCAL_STATE_CORRUPT`. */
export async function restoreRegistrations(
	{ table, store, health, scriptChecks }: Omit<RegistrationDependencies, "sync"> & { readonly scriptChecks: boolean },
	{ clock, logger }: { readonly clock: Clock; readonly logger: Logger },
): Promise<void> {
	const stored = await store.load();
	for (const service of stored.services) table.setService(service);

	const ttlStates = new Map(stored.ttlStates.map((state) => [state.checkId, state]));
	for (const check of stored.checks) {
		const { checkId, serviceId } = check.current;
		if (serviceId !== "" && !table.services.has(serviceId)) {
			// The agent crashed after removing the service, but before removing the service's checks.
			await Promise.all([store.removeCheck(checkId), store.removeTtlState(checkId)]);
			continue;
		}

		if (!scriptChecks && runsCommand(check.registered)) {
			logger.warn("not starting a check because it runs a command and enable_script_checks is disabled", {
				check: checkId,
			});
			table.setCheck(markDisabled(check));
			continue;
		}

		const ttlState = ttlStates.get(checkId);
		// A machine without a battery-backed clock may boot in 1970, which puts the stored expiry decades into the future.
		// The remaining time is therefore capped at the TTL.
		const leftMs = ttlState === undefined ? 0 : Math.min(check.registered.ttlMs, ttlState.expiresAtMs - clock.nowMs());
		if (ttlState === undefined || leftMs <= 0) {
			health.add(check, { restored: true });
			continue;
		}

		// The TTL has not expired yet, so the check resumes with its last reported status.
		const { status, output } = ttlState;
		health.add({ ...check, current: Object.freeze({ ...check.current, status, output }) }, { restored: true });
		health.restoreTtl(ttlState, leftMs);
	}
}

/**
 * Marks a check that the configuration no longer allows as critical, because its service must not look healthy while
 * the check is not running.
 */
function markDisabled(check: LocalCheck): LocalCheck {
	const output = "this check is not running because it runs a command and enable_script_checks is disabled";
	return { ...check, current: Object.freeze({ ...check.current, status: "critical" as const, output }) };
}
