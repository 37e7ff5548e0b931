import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import { execa } from "execa";
import { errorCode } from "../../lib/errors.ts";
import { signalGroup } from "../../lib/process/group.ts";
import type { CommandIo } from "../../lib/terminal/command-io.ts";
import { deployError } from "../errors.ts";
import { withSharedSsh } from "./shared-ssh.ts";

const errorLengthMax = 4_000;
const notInstalled = "docker is not on the PATH";

/**
 * Runs the `docker` CLI, which supports contexts, TLS and `ssh://`. Each child runs in its own process group, so that
 * Ctrl-C neither interrupts Compose between two steps nor cuts the connections that the rollback needs.
 */
export class DockerCli {
	readonly env: CommandIo["env"];
	readonly #hostLost = new AbortController();

	constructor(host: string | undefined, env: CommandIo["env"]) {
		this.env = withSharedSsh(host === undefined ? env : { ...env, DOCKER_HOST: host, DOCKER_CONTEXT: undefined });
	}

	/** A signal that is aborted when the host stops responding. */
	get hostLost(): AbortSignal {
		return this.#hostLost.signal;
	}

	/**
	 * Runs a command to completion. Unless `input` is passed, the command has no standard input, so that Compose's prompt
	 * to delete a changed volume is declined.
	 */
	async run(
		args: readonly string[],
		signal?: AbortSignal,
		input?: string,
	): Promise<{ stdout: string; stderr: string }> {
		const cancelSignal = AbortSignal.any([this.#hostLost.signal, ...(signal ? [signal] : [])]);
		const child = execa("docker", args, {
			// Disable buildx's default attestation, because it contains the build time and would give an unchanged image a
			// new ID.
			env: { BUILDX_NO_DEFAULT_ATTESTATIONS: "1", ...this.env, COMPOSE_REMOVE_ORPHANS: "false" },
			extendEnv: false,
			...(input === undefined ? { stdin: "ignore" } : { input }),
			detached: true,
			reject: false,
			cancelSignal,
		});

		// If the host is lost, kill the whole process group. Otherwise, Compose would wait for its dead SSH connection and
		// keep its output streams open, so this call would not return.
		const killGroup = () => child.pid !== undefined && signalGroup(child.pid, "SIGKILL");
		this.#hostLost.signal.addEventListener("abort", killGroup);
		const result = await child;
		this.#hostLost.signal.removeEventListener("abort", killGroup);

		cancelSignal.throwIfAborted();
		if (!result.failed) return result;
		if (result.code === "ENOENT") throw deployError(notInstalled);

		const lastLines = result.stderr.trim().split("\n").slice(-30).join("\n");
		throw deployError(lastLines || `docker terminated with ${result.signal ?? `exit code ${result.exitCode}`}`);
	}

	/** Aborts all running commands. They have no timeout, so they would otherwise wait for the host forever. */
	markHostLost(): void {
		this.#hostLost.abort(deployError("the host is not responding"));
	}

	/** Starts a command that runs until its input is closed. When it exits, `onEnd` is called with the reason. */
	open(args: readonly string[], onEnd: (reason: string) => void): ChildProcessWithoutNullStreams {
		const child = spawn("docker", args, { env: this.env, detached: true });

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
