import { isUnderNohup } from "./nohup.ts";
import { isMainProcess } from "./process-one.ts";
import { hasTerminal } from "./terminal-signals.ts";

/** Node does not support SIGPROF and similar signals, and SIGCHLD and SIGURG only concern this process. */
const alwaysForwarded: readonly NodeJS.Signals[] = [
	"SIGTERM",
	"SIGINT",
	"SIGHUP",
	"SIGQUIT",
	"SIGUSR1",
	"SIGUSR2",
	"SIGWINCH",
	"SIGCONT",
	"SIGALRM",
	"SIGIO",
	"SIGPWR",
];

/**
 * Returns the signals that a tool forwards to its supervised program, unless it handles them itself.
 *
 * Servers such as gunicorn and Sidekiq use SIGTTIN, SIGTTOU and SIGTSTP as commands, but a terminal suspends a job with
 * them. A tool that caught them there would keep running, and the shell would not notice that the program is suspended.
 * `isUnattended` means that the program never uses the terminal as a background job, which leaves only Ctrl-Z.
 */
export function forwardedSignals(
	situation = { hasTerminal: hasTerminal(), isUnattended: isMainProcess() || isUnderNohup() },
): readonly NodeJS.Signals[] {
	if (!situation.hasTerminal) return [...alwaysForwarded, "SIGTTIN", "SIGTTOU", "SIGTSTP"];
	return situation.isUnattended ? [...alwaysForwarded, "SIGTTIN", "SIGTTOU"] : alwaysForwarded;
}
