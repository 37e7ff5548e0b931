import type { Clock } from "../../lib/env/index.ts";
import type { Logger } from "../../lib/log/index.ts";
import { runsCommand } from "../registration/index.ts";
import type { CheckHealth } from "./check-health.ts";
import type { LocalCheck } from "./local-agent.ts";
import type { RegistrationDependencies } from "./registrations.ts";
import { createCheckResumer, type PreviousRun } from "./resume-checks.ts";

interface RestoreOptions {
	readonly previousRun?: PreviousRun | undefined;
	readonly clock: Clock;
	readonly logger: Logger;
}

/**
 * Loads the registrations from disk after a restart, and starts their checks. Returns the function that resumes a
 * check, for the checks of the configuration. Fails with `LOCAL_STATE_CORRUPT`.
 */
export async function restoreRegistrations(
	{
		table,
		store,
		health,
		overrides,
		scriptChecks,
	}: Omit<RegistrationDependencies, "sync"> & { readonly scriptChecks: boolean },
	{ previousRun, clock, logger }: RestoreOptions,
): Promise<CheckHealth["add"]> {
	const stored = await store.load();
	for (const service of stored.services) table.setService(service);
	overrides.restore(stored.overrides);

	const resumeCheck = createCheckResumer({ health, ttlStates: stored.ttlStates, previousRun, clock });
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

		resumeCheck(check, { restored: true });
	}

	return resumeCheck;
}

/**
 * Marks a check that the configuration no longer allows as critical, because its service must not look healthy while
 * the check is not running.
 */
function markDisabled(check: LocalCheck): LocalCheck {
	const output = "this check is not running because it runs a command and enable_script_checks is disabled";
	return { ...check, current: Object.freeze({ ...check.current, status: "critical" as const, output }) };
}
