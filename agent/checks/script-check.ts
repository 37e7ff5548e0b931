import { formatDuration } from "../../lib/duration.ts";
import { errorCode, errorMessage } from "../../lib/errors.ts";
import { signalGroup } from "../../lib/process/group.ts";
import { processStartQueue } from "../../lib/process/start-queue.ts";
import { startScript } from "../../lib/process/start-script.ts";
import { type Outcome, outputSizeBytesDefault, type Probe, type ProbePlan } from "./plan.ts";
import { createTailBuffer, formatCapturedOutput } from "./tail-buffer.ts";

/** As in Consul, scripts get a longer default timeout than other checks. */
const scriptTimeoutMsDefault = 30_000;

/**
 * After this much output, reading is throttled to about 10 MB/s, so that a script that writes endlessly does not keep
 * the agent busy.
 */
const throttleAfterBytes = 1024 * 1024;
const throttlePauseMs = 5;

const spawnErrorMessages: Readonly<Record<string, string>> = {
	ENOENT: "no such file or directory",
	// Node's own message would show the argument, which may be a secret.
	ERR_INVALID_ARG_VALUE: "invalid argument: an element of Args contains a NUL byte",
};

/**
 * Runs a command without a shell. Exit code 0 is passing, 1 is warning, anything else is critical. The command runs in
 * its own process group, and the whole group is killed on timeout, so that no child process is left behind.
 */
export const scriptCheck: Probe = async (plan, signal) => {
	const [command, ...args] = plan.args ?? [];
	if (command === undefined) return { status: "critical", output: "the check has no command" };
	if (command === "") return { status: "critical", output: "exec: no command; the first element of Args is empty" };

	const release = await processStartQueue.acquire();
	try {
		return signal.aborted ? { status: "critical", output: "" } : await runScript(plan, command, args, signal);
	} catch (error) {
		const reason = spawnErrorMessages[errorCode(error) ?? ""] ?? errorMessage(error);
		return { status: "critical", output: `fork/exec ${command}: ${reason}` };
	} finally {
		release();
	}
};

async function runScript(
	plan: ProbePlan,
	command: string,
	args: readonly string[],
	signal: AbortSignal,
): Promise<Outcome> {
	const timeoutMs = plan.timeoutMs || scriptTimeoutMsDefault;
	const output = createTailBuffer(plan.outputSizeBytesMax || outputSizeBytesDefault);
	const { child, outputs, closed } = await startScript(command, args);

	return new Promise((resolve) => {
		const killGroup = () => {
			if (child.pid !== undefined) signalGroup(child.pid, "SIGKILL");
		};
		const finish = (outcome: Outcome) => {
			clearTimeout(timer);
			signal.removeEventListener("abort", abort);
			resolve(outcome);
		};

		const timer = setTimeout(() => {
			killGroup();
			const captured = output.text();
			const text = `Timed out (${formatDuration(timeoutMs)}) running check`;
			finish({ status: "critical", output: captured === "" ? text : `${text}\n\n${captured}` });
		}, timeoutMs);

		const abort = () => {
			killGroup();
			finish({ status: "critical", output: "" });
		};
		signal.addEventListener("abort", abort, { once: true });
		if (signal.aborted) abort();

		for (const stream of outputs) {
			stream.on("data", (chunk: Buffer) => {
				output.write(chunk);
				if (output.writtenBytes <= throttleAfterBytes) return;
				stream.pause();
				setTimeout(() => stream.resume(), throttlePauseMs);
			});
		}

		void closed.then(({ code }) => {
			const status = code === 0 ? "passing" : code === 1 ? "warning" : "critical";
			finish({ status, output: formatCapturedOutput(output) });
		});
	});
}
