import type Docker from "dockerode";
import { createTimeoutSignal } from "../../lib/async/timeout-signal.ts";
import { untilAborted } from "../../lib/async/until-aborted.ts";
import { formatDuration } from "../../lib/duration.ts";
import { errorMessage } from "../../lib/errors.ts";
import { createExecOutputDecoder } from "./docker-output.ts";
import { type Outcome, outputSizeBytesDefault, type Probe, type ProbePlan, timeoutMsDefault } from "./plan.ts";
import { createTailBuffer, formatCapturedOutput } from "./tail-buffer.ts";

/**
 * Checks a container.
 *
 * With `args`, runs the command in the container: exit code 0 is passing, 1 is warning, anything else is critical. The
 * output is what the command wrote to standard output. Without `args`, reads the status of the container's own
 * HEALTHCHECK: healthy is passing, starting is warning, anything else is critical.
 *
 * Connects to the Docker engine at `DOCKER_HOST`, or to the local one by default.
 */
export const dockerCheck: Probe = async (plan, signal) => {
	const containerId = plan.docker?.containerId ?? "";
	const timeoutMs = plan.timeoutMs || timeoutMsDefault;
	const { signal: timeoutSignal, end } = createTimeoutSignal(signal, timeoutMs);

	try {
		const engine = await createDockerClient();
		const container = engine.getContainer(containerId);
		const outcome =
			plan.args === undefined
				? readContainerHealth(container, timeoutSignal)
				: runInContainer(plan, plan.args, engine, container, timeoutSignal);
		return await untilAborted(outcome, timeoutSignal);
	} catch (error) {
		if (timeoutSignal.aborted) return critical(`Timed out (${formatDuration(timeoutMs)}) running check`);
		const { statusCode } = error as { readonly statusCode?: number };
		if (statusCode === 404) return critical(`create exec failed for unknown container ${containerId}`);
		return critical(`failed to query Docker for container ${containerId}: ${errorMessage(error)}`);
	} finally {
		end();
	}
};

/**
 * Creates a Docker client. Each probe gets a new one, which is cheap because a client holds no connection. dockerode is
 * imported lazily because it is large.
 */
async function createDockerClient(): Promise<Docker> {
	const { default: Dockerode } = await import("dockerode");
	return new Dockerode();
}

async function runInContainer(
	plan: ProbePlan,
	args: readonly string[],
	engine: Docker,
	container: Docker.Container,
	timeoutSignal: AbortSignal,
): Promise<Outcome> {
	const exec = await container.exec({
		Cmd: [...args],
		AttachStdout: true,
		AttachStderr: true,
		abortSignal: timeoutSignal,
	});

	// With `hijack`, the engine uses the connection as a raw stream and closes it when the command exits.
	const stream = await exec.start({ hijack: true, stdin: false, abortSignal: timeoutSignal });
	// An error after the last read would have no other listener and would crash the process.
	stream.on("error", () => {});

	const tail = createTailBuffer(plan.outputSizeBytesMax || outputSizeBytesDefault);
	const output = createExecOutputDecoder((chunk) => tail.write(chunk));
	const stop = () => stream.destroy();
	timeoutSignal.addEventListener("abort", stop, { once: true });

	try {
		for await (const chunk of stream) output.write(chunk as Buffer);
	} finally {
		timeoutSignal.removeEventListener("abort", stop);
		stream.destroy();
	}
	timeoutSignal.throwIfAborted();

	const { ExitCode: exitCode } = await engine.getExec(exec.id).inspect({ abortSignal: timeoutSignal });
	return {
		status: exitCode === 0 ? "passing" : exitCode === 1 ? "warning" : "critical",
		output: formatCapturedOutput(tail),
	};
}

/** Reads the result of Docker's most recent health check, without running a new one. */
async function readContainerHealth(container: Docker.Container, timeoutSignal: AbortSignal): Promise<Outcome> {
	const { State: state } = await container.inspect({ abortSignal: timeoutSignal });
	if (!state.Running) return critical(`the container is not running: ${state.Status}`);

	const health = state.Health;
	if (health === undefined || health.Status === "none") {
		return critical("the container has no HEALTHCHECK; set Args to run a command in the container");
	}

	const lastOutput = health.Log?.at(-1)?.Output.trim() ?? "";
	const output = `${health.Status}: ${lastOutput}`.replace(/: $/, "").slice(0, outputSizeBytesDefault);
	return {
		status: health.Status === "healthy" ? "passing" : health.Status === "starting" ? "warning" : "critical",
		output,
	};
}

function critical(output: string): Outcome {
	return { status: "critical", output };
}
