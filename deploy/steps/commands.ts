/** Checks containers by running commands inside them. */

import type { Clock } from "../../lib/env/index.ts";
import { DiscoError } from "../../lib/errors.ts";
import type { Engine } from "../adapters/engine.ts";
import { type Context, pollTicks } from "../context.ts";
import type { Container } from "../plan/container.ts";

const intervalMs = 1_000;
/** Docker's default for the `timeout` of a health check. */
const timeoutMsDefault = 30_000;
const listenCheckMsMax = 3_000;

/**
 * Matches any port except 33060, which is 8124 in hexadecimal. MySQL's X plugin opens that port before the server has
 * converted its data.
 */
const portPattern = "([^8]...|8[^1]..|81[^2].|812[^4])";

/**
 * A command that exits with 0 if the container listens on a TCP port on all addresses. It matches a socket with a
 * local address of all zeros in state 0A (LISTEN). The result must be an exit code, because we do not attach to the
 * command's output.
 */
export const listensCommand = ["grep", "-qsE", ` 0+:${portPattern} 0+:0000 0A `, "/proc/net/tcp", "/proc/net/tcp6"];

/** grep exits with 1 or 2 if it finds nothing. Any other failure means that the image has no grep. */
export const notListeningCodes: readonly unknown[] = [1, 2];

/** Returns whether a running container listens on a TCP port, or undefined if that cannot be checked. */
export function isListening(engine: Engine, container: Container, context: Context): Promise<boolean | undefined> {
	return findSocket(engine, container, listensCommand, context);
}

/** Returns whether a container has an established connection on one of its ports, or undefined if that is unknown. */
export async function hasConnections(
	engine: Engine,
	container: Container,
	ports: readonly number[],
	context: Context,
): Promise<boolean | undefined> {
	if (ports.length === 0) return undefined;

	const hexPorts = ports.map((port) => port.toString(16).toUpperCase().padStart(4, "0"));
	const pattern = `:(${hexPorts.join("|")}) [0-9A-F]+:[0-9A-F]+ 01 `;
	return findSocket(engine, container, ["grep", "-qsE", pattern, "/proc/net/tcp", "/proc/net/tcp6"], context);
}

async function findSocket(engine: Engine, container: Container, words: readonly string[], context: Context) {
	const command = new RepeatedCommand(engine, container, words, context.clock);
	for await (const elapsedMs of pollTicks(context)) {
		if (await command.hasSucceeded()) return true;
		if (command.exitCode !== undefined || elapsedMs > listenCheckMsMax) break;
	}
	return notListeningCodes.includes(command.exitCode) ? false : undefined;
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
