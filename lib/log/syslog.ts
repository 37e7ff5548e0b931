import { spawn } from "node:child_process";
import { DiscoError } from "../errors.ts";
import { utilityVariables } from "../secret-variables.ts";

/** The facility numbers of RFC 5424, by the names that `syslog_facility` accepts. */
const facilities: Readonly<Record<string, number>> = {
	KERN: 0,
	USER: 1,
	MAIL: 2,
	DAEMON: 3,
	AUTH: 4,
	SYSLOG: 5,
	LPR: 6,
	NEWS: 7,
	UUCP: 8,
	CRON: 9,
	AUTHPRIV: 10,
	FTP: 11,
	LOCAL0: 16,
	LOCAL1: 17,
	LOCAL2: 18,
	LOCAL3: 19,
	LOCAL4: 20,
	LOCAL5: 21,
	LOCAL6: 22,
	LOCAL7: 23,
};

const severities: Readonly<Record<string, number>> = { ERROR: 3, WARN: 4, INFO: 6, DEBUG: 7, TRACE: 7 };

/**
 * Limits the bytes queued for syslog. Additional lines are dropped, so that a slow syslog does not delay the program.
 */
const queuedBytesMax = 1024 * 1024;

/** Returns a facility's number, or throws `CONFIG_INVALID`. `key` is the configuration key to name in the error. */
function parseFacility(facility: string, key: string): number {
	const number = facilities[facility.toUpperCase()];
	if (number !== undefined) return number;
	throw new DiscoError("CONFIG_INVALID", `${key}: "${facility}" is not one of ${Object.keys(facilities).join(", ")}`);
}

export interface SyslogConfig {
	readonly facility: string;
	readonly name: string;
}

/**
 * Returns the settings of a tool's `syslog` block, or undefined if syslog is off. Unless `enabled` is set, specifying a
 * facility or a name turns syslog on. Fails with `CONFIG_INVALID`.
 */
export function syslogConfig(
	block: { readonly enabled?: boolean; readonly facility?: string; readonly name?: string } | undefined,
	program: string,
): SyslogConfig | undefined {
	const isEnabled = block?.enabled ?? Boolean(block?.facility || block?.name);
	if (!isEnabled) return undefined;

	const facility = block?.facility || "LOCAL0";
	// This call only validates the facility.
	parseFacility(facility, "syslog.facility");
	return { facility, name: block?.name || program };
}

export interface Syslog {
	write(line: string): void;
	close(): void;
}

/**
 * Writes log lines to the machine's syslog. Node cannot write to syslog's datagram socket, so all lines are piped
 * through a single `logger` process. Fails with `CONFIG_INVALID` for an unknown facility. If that process fails later,
 * `onProblem` is called once, and all following lines are dropped.
 */
export function openSyslog(facility: string, onProblem: (text: string) => void, name = "disco"): Syslog {
	const number = parseFacility(facility, "syslog_facility");
	const child = spawn("logger", ["--tag", name, "--prio-prefix"], {
		env: utilityVariables(),
		stdio: ["pipe", "ignore", "ignore"],
	});

	let isStopped = false;
	const fail = (reason: string) => {
		if (!isStopped)
			onProblem(`cannot write to syslog: ${reason}; install the logger program (package bsdutils or util-linux)`);
		isStopped = true;
	};
	child.on("error", (error) => fail(error.message));
	child.on("exit", (code) => fail(`logger exited with ${code}`));
	child.stdin.on("error", () => {});

	return {
		write(line) {
			if (isStopped || child.stdin.writableLength > queuedBytesMax) return;

			// `logger --prio-prefix` reads each line's priority from this prefix (RFC 5424, section 6.2.1).
			const priority = number * 8 + parseSeverity(line);
			child.stdin.write(`<${priority}>${line}`);
		},
		close() {
			isStopped = true;
			child.stdin.end();
		},
	};
}

/** Returns the syslog severity of a line in any log format. A line without a recognizable level counts as INFO. */
function parseSeverity(line: string): number {
	const match = /^\S+ \[([A-Z]+)\]|"@?level":"([a-z]+)"/.exec(line);
	const level = match?.[1] ?? match?.[2] ?? "info";
	return severities[level.toUpperCase()] ?? 6;
}
