import { DiscoError } from "../../lib/errors.ts";
import type { CheckPlan } from "./check-plan.ts";

/**
 * Where a registration comes from: the API, or the configuration. Registrations from the configuration are not stored
 * on disk, and a reload removes them if the configuration no longer has them.
 */
export type Source = "api" | "file";

/** The rules for a registration, which depend on where it comes from. */
export interface RegistrationRules {
	readonly source: Source;
	/**
	 * Whether to accept three forms that Consul rejects: a `{"service": ...}` envelope (as in a configuration file), a
	 * single check instead of a list, and `script`.
	 */
	readonly lenient: boolean;
	/** Whether checks may run commands. */
	readonly scriptChecks: boolean;
	/** Whether this caller may not register commands, even if `scriptChecks` is on. */
	readonly isCallerUntrusted?: boolean;
}

/** Returns whether a check runs a command on this machine or in a container. */
export function runsCommand({ kind, args }: Pick<CheckPlan, "kind" | "args">): boolean {
	return kind === "script" || (kind === "docker" && args !== undefined);
}

/**
 * Fails with `SCRIPT_CHECKS_OFF` for a check that runs a command, unless the rules allow it. The restriction exists
 * because any client that may register such checks can run arbitrary commands on this machine.
 */
export function assertScriptsAllowed(plan: CheckPlan, rules: RegistrationRules): void {
	if (!runsCommand(plan)) return;
	if (!rules.scriptChecks) throw new DiscoError("SCRIPT_CHECKS_OFF", scriptsOffText[rules.source]);
	if (rules.isCallerUntrusted) throw new DiscoError("SCRIPT_CHECKS_OFF", untrustedCallerText);
}

const untrustedCallerText =
	"Scripts are disabled on this agent from remote calls, because ACLs do not deny by default; register the check from the agent's machine over loopback or a Unix socket, or turn on access control";

const scriptsOffText: Readonly<Record<Source, string>> = {
	api: "Scripts are disabled on this agent from remote calls; to enable, configure 'enable_script_checks' to true",
	file: "checks that run a command are disabled on this agent; set enable_local_script_checks (for checks in files) or enable_script_checks to true",
};
