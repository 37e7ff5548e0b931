import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import { execa } from "execa";
import { errorCode } from "../../../../lib/errors.ts";
import { signalGroup } from "../../../../lib/process/group.ts";
import type { CommandIo } from "../../../command.ts";
import { deployError } from "../errors.ts";
import { withSharedSsh } from "./shared-ssh.ts";

const errorLengthMax = 4_000;
const notInstalled = "docker is not on the PATH";

/**
 * Runs the `docker` CLI, which supports contexts, TLS and `ssh://`. Each child runs in its own process group, so that
 * Ctrl-C neither interrupts Compose between two steps nor cuts the connections that the rollback needs.
 */
export class DockerCli {
	readonly #env: CommandIo["env"];
	readonly #lost = new AbortController();

	constructor(host: string | undefined, env: CommandIo["env"]) {
		this.#env = withSharedSsh(host === undefined ? env : { ...env, DOCKER_HOST: host, DOCKER_CONTEXT: undefined });
	}

	/** Aborts when the host stops responding. */
	get lost(): AbortSignal {
		return this.#lost.signal;
	}

	/**
	 * Runs a command to completion. It has no standard input by default, so that Compose's prompt to delete a changed
	 * volume is declined.
	 */
	async run(
		args: readonly string[],
		signal?: AbortSignal,
		input?: string,
	): Promise<{ stdout: string; stderr: string }> {
		const cancelSignal = AbortSignal.any([this.#lost.signal, ...(signal ? [signal] : [])]);
		const child = execa("docker", args, {
			// The default attestation contains the build time, so an unchanged image would get a new ID.
			env: { BUILDX_NO_DEFAULT_ATTESTATIONS: "1", ...this.#env, COMPOSE_REMOVE_ORPHANS: "false" },
			extendEnv: false,
			...(input === undefined ? { stdin: "ignore" } : { input }),
			detached: true,
			reject: false,
			cancelSignal,
		});

		// Kill the whole group, because Compose would wait for a dead SSH connection to close its streams, and would keep
		// ours open meanwhile.
		const killGroup = () => child.pid !== undefined && signalGroup(child.pid, "SIGKILL");
		this.#lost.signal.addEventListener("abort", killGroup);
		const result = await child;
		this.#lost.signal.removeEventListener("abort", killGroup);

		cancelSignal.throwIfAborted();
		if (!result.failed) return result;
		if (result.code === "ENOENT") throw deployError(notInstalled);

		const lastLines = result.stderr.trim().split("\n").slice(-30).join("\n");
		throw deployError(lastLines || `docker terminated with ${result.signal ?? `exit code ${result.exitCode}`}`);
	}

	/** Aborts all commands, because they have no timeout of their own. */
	markHostLost(): void {
		this.#lost.abort(deployError("the host is not responding"));
	}

	/** Starts a command that runs until its input is closed. When it exits, `onEnd` is called with the reason. */
	open(args: readonly string[], onEnd: (reason: string) => void): ChildProcessWithoutNullStreams {
		const child = spawn("docker", args, { env: this.#env, detached: true });

		let reason = "";
		child.stderr.setEncoding("utf8").on("data", (text: string) => {
			reason = (reason + text).slice(0, errorLengthMax);
		});

		child.stdin.on("error", () => child.stdin.destroy());
		child.on("error", (error) => onEnd(errorCode(error) === "ENOENT" ? notInstalled : error.message));
		child.on("close", () => onEnd(reason.trim() || "the connection was closed"));
		return child;
	}
}
