import { execFile } from "node:child_process";
import { errorCode } from "../../lib/errors.ts";
import { processStartQueue } from "../../lib/process/start-queue.ts";
import { type Outcome, type Probe, timeoutMsDefault } from "./plan.ts";

/**
 * Queries this machine's service manager with `systemctl is-active NAME`, or with `service NAME status` if systemd is
 * not running. The check is passing if the service is running; otherwise it is critical and shows the service manager's
 * output. Consul supports this kind of check only on Windows.
 */
export const osServiceCheck: Probe = async (plan, signal) => {
	const name = plan.target ?? "";
	if (!/^[\w@.:\\-]+$/.test(name) || name.startsWith("-")) {
		return { status: "critical", output: `${JSON.stringify(name)} is not a valid service name` };
	}

	const timeoutMs = plan.timeoutMs || timeoutMsDefault;
	const systemd = await runCommand("systemctl", ["is-active", name], timeoutMs, signal);
	if (systemd.exitCode === 0) return { status: "passing", output: `service ${name}: ${systemd.text}` };

	// If systemctl printed the state of the unit (such as "inactive" or "failed"), the service is not running. Any other
	// output means that systemctl itself failed, so try `service` instead.
	const isUnitState = /^(?:in)?active|^failed|^(?:de)?activating|^reloading|^maintenance|^unknown/.test(systemd.text);
	if (isUnitState && systemd.exitCode !== undefined) {
		return { status: "critical", output: `service ${name}: ${systemd.text}` };
	}

	const sysv = await runCommand("service", [name, "status"], timeoutMs, signal);
	if (sysv.exitCode === 0) return { status: "passing", output: `service ${name}: ${sysv.text || "running"}` };
	const reason =
		sysv.exitCode === undefined ? `no service manager responded: ${systemd.text}; ${sysv.text}` : sysv.text;
	return critical(`service ${name}: ${reason || `exit code ${sysv.exitCode}`}`);
};

interface CommandResult {
	/** Undefined if the program was not found, was killed, or took too long. */
	readonly exitCode: number | undefined;
	readonly text: string;
}

async function runCommand(
	program: string,
	args: readonly string[],
	timeoutMs: number,
	signal: AbortSignal,
): Promise<CommandResult> {
	// Wait in the queue that limits how many processes the agent starts at the same time.
	const release = await processStartQueue.acquire();

	return new Promise<CommandResult>((resolve) => {
		execFile(
			program,
			args,
			{ timeout: timeoutMs, killSignal: "SIGKILL", signal, maxBuffer: 64 * 1024 },
			(error, stdout, stderr) => {
				const text = (stdout.trim() || stderr.trim()).slice(0, 1_000);
				if (error === null) resolve({ exitCode: 0, text });
				else if (typeof error.code === "number") resolve({ exitCode: error.code, text });
				else {
					const reason = errorCode(error) === "ENOENT" ? `${program} is not installed` : `${program} did not respond`;
					resolve({ exitCode: undefined, text: reason });
				}
			},
		);
	}).finally(release);
}

function critical(output: string): Outcome {
	return { status: "critical", output };
}
