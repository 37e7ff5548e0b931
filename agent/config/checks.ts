import { DiscoError } from "../../lib/errors.ts";
import { outputSizeBytesDefault } from "../util/probe-plan.ts";
import type { Fragment } from "./keys.ts";
import type { RuntimeConfig } from "./runtime-config.ts";

type CheckSettings = Pick<
	RuntimeConfig,
	| "agentTlsForChecks"
	| "scriptChecks"
	| "checkOutputSizeBytesMax"
	| "discardCheckOutput"
	| "deregisterAfterMsMin"
	| "checkUpdateIntervalMs"
>;

/** Returns the settings for all checks of this agent. */
export function checkSettings(fragment: Fragment): CheckSettings {
	const allowsAllScripts = fragment.enable_script_checks ?? false;
	return {
		agentTlsForChecks: fragment.enable_agent_tls_for_checks ?? false,
		scriptChecks: { api: allowsAllScripts, file: allowsAllScripts || (fragment.enable_local_script_checks ?? false) },
		checkOutputSizeBytesMax: fragment.check_output_max_size ?? outputSizeBytesDefault,
		discardCheckOutput: fragment.discard_check_output ?? false,
		deregisterAfterMsMin: fragment.check_deregister_interval_min ?? 60_000,
		checkUpdateIntervalMs: fragment.check_update_interval ?? 5 * 60_000,
	};
}

/**
 * Warns about each check that uses the deprecated `script` key, and shows the equivalent `args`. With `-compat`, fails
 * with `CONFIG_INVALID` instead, because Consul 1.14 rejects the key.
 */
export function checkDeprecatedScripts(fragment: Fragment, compat: boolean, warn: (text: string) => void): void {
	const services = [...(fragment.service ?? []), ...(fragment.services ?? [])];
	const checks = [
		...(fragment.check ?? []),
		...(fragment.checks ?? []),
		...services.flatMap(({ check, checks: more }) => [...(check ?? []), ...(more ?? [])]),
	];

	for (const { name, id, script } of checks) {
		if (script === undefined) continue;

		const args = `args = ["/bin/sh", "-c", ${JSON.stringify(script)}]`;
		// A check inside a service may have neither a name nor an ID. The message then begins with "check of a service".
		const label = name ?? id ?? "of a service";
		if (compat) throw new DiscoError("CONFIG_INVALID", `check ${label}: invalid config key script; use ${args}`);
		warn(`check ${label}: the "script" field is deprecated; use ${args}`);
	}
}
