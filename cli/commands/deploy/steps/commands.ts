/** Checks containers by running commands inside them. */

import type { Clock } from "../../../../lib/env/index.ts";
import { DiscoError } from "../../../../lib/errors.ts";
import type { Engine } from "../adapters/engine.ts";
import { type Context, pollTicks } from "../context.ts";
import type { Container } from "../plan/container.ts";

const intervalMs = 1_000;
/** Docker's default for the `timeout` of a health check. */
const timeoutMsDefault = 30_000;
const singleRunMsMax = 3_000;

/**
 * A command that exits with 0 if the container listens on any TCP port on all addresses. It matches a socket with a
 * local address of all zeros in state 0A (LISTEN). The result must be an exit code, because we do not attach to the
 * command's output.
 */
export const listensCommand = listensOnCommand();

/** Returns the same command for one port, if given. */
export function listensOnCommand(port?: number): readonly string[] {
	const pattern = port?.toString(16).toUpperCase().padStart(4, "0") ?? "[0-9A-F]{4}";
	return ["grep", "-qsE", ` 0+:${pattern} 0+:0000 0A `, "/proc/net/tcp", "/proc/net/tcp6"];
}

/** grep exits with 1 or 2 if it finds nothing. Any other failure means that the image has no grep. */
export const notListeningCodes: readonly unknown[] = [1, 2];

/** Returns whether a running container listens on a TCP port, or undefined if that cannot be checked. */
export async function isListening(
	engine: Engine,
	container: Container,
	context: Context,
): Promise<boolean | undefined> {
	const exitCode = await runOnce(engine, container, listensCommand, context);
	if (exitCode === 0) return true;
	return notListeningCodes.includes(exitCode) ? false : undefined;
}

/** Runs a command in a container. Returns its exit code, or undefined if it takes too long. */
export async function runOnce(
	engine: Engine,
	container: Container,
	words: readonly string[],
	context: Context,
): Promise<number | undefined> {
	const command = new RepeatedCommand(engine, container, words, context.clock);
	for await (const elapsedMs of pollTicks(context)) {
		await command.hasSucceeded();
		if (command.exitCode !== undefined || elapsedMs > singleRunMsMax) break;
	}
	return command.exitCode;
}

/** Returns the command of a container's health check; undefined if it has none. */
export function healthCommand({ Config }: Container): readonly string[] | undefined {
	const [kind, ...words] = Config.Healthcheck?.Test ?? [];
	if (kind === "CMD-SHELL") return [...(Config.Shell ?? ["/bin/sh", "-c"]), ...words];
	return kind === "CMD" ? words : undefined;
}

/**
 * Runs a command in a container once a second, without overlapping runs, until it succeeds. It has no timer: each call
 * of `hasSucceeded` starts or checks an attempt, and returns without waiting for that attempt.
 */
export class RepeatedCommand {
	/** The exit code of the last attempt, or -1 if Docker could not run the command. */
	exitCode: number | undefined;
	readonly #engine: Engine;
	readonly #container: Container;
	readonly #command: readonly string[];
	readonly #clock: Clock;
	#readExitCode: (() => Promise<number | null>) | undefined;
	#startMs = Number.NEGATIVE_INFINITY;

	constructor(engine: Engine, container: Container, command: readonly string[], clock: Clock) {
		this.#engine = engine;
		this.#container = container;
		this.#command = command;
		this.#clock = clock;
	}

	async hasSucceeded(): Promise<boolean> {
		if (this.exitCode === 0) return true;

		try {
			await this.#advance();
		} catch (error) {
			// Docker fails if the container has stopped in the meantime. The caller will see that in the container's state.
			if (!(error instanceof DiscoError && error.code.startsWith("DOCKER_"))) throw error;
			this.#readExitCode = undefined;
			this.exitCode = -1;
		}
		return this.exitCode === 0;
	}

	async #advance(): Promise<void> {
		const elapsedMs = this.#clock.monotonicMs() - this.#startMs;
		// Docker reports the timeout in nanoseconds.
		const timeoutMs = (this.#container.Config.Healthcheck?.Timeout ?? 0) / 1e6 || timeoutMsDefault;

		if (this.#readExitCode !== undefined) {
			const code = await this.#readExitCode();
			if (code !== null) this.exitCode = code;
			if (code !== null || elapsedMs > timeoutMs) this.#readExitCode = undefined;
		} else if (elapsedMs >= intervalMs) {
			this.#startMs = this.#clock.monotonicMs();
			this.#readExitCode = await this.#engine.startCommand(this.#container.Id, { command: this.#command });
		}
	}
}
