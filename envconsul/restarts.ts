import { createClient } from "../client/index.ts";
import { type Clock, pause } from "../lib/env/index.ts";
import { errorMessage } from "../lib/errors.ts";
import type { Logger } from "../lib/log/index.ts";
import type { Child } from "./child.ts";
import type { Config } from "./config.ts";
import { untilReady } from "./ready.ts";
import { takeTurn } from "./rolling.ts";

/** The period in which this program may restart its child, while other programs wait. */
export interface RestartTurn {
	stopped(version: string): Promise<boolean>;
	/** Waits until the application is ready. If it does not become ready, this is recorded for the other programs. */
	settled(version: string, child: Child | undefined): Promise<void>;
	/** Records for the other programs that the command of `-on-change` has failed. */
	failed(version: string): Promise<void>;
	end(): Promise<void>;
}

/** Coordinates restarts with other programs, if this is configured. */
export interface Restarts {
	/** Waits for this program's turn; without a lock it returns immediately. It stops waiting when `due` is aborted. */
	turn(config: Config, due: AbortSignal): Promise<RestartTurn>;
	/** Resolves when the result of a restart in progress was recorded for the other programs. */
	settling(): Promise<void>;
	/** Stops waiting and gives up the turn; takes at most `closeMs`. Can be called several times. */
	close(): Promise<void>;
}

const closeMs = 3_000;
const always: RestartTurn = {
	stopped: async () => false,
	settled: async () => {},
	failed: async () => {},
	end: async () => {},
};

export function createRestarts(clock: Clock, logger: Logger): Restarts {
	const closing = new AbortController();
	let current: Promise<void> = Promise.resolve();
	let settled: Promise<void> = Promise.resolve();

	const rollingTurn = async (
		config: Config,
		rolling: NonNullable<Config["rolling"]>,
		due: AbortSignal,
	): Promise<RestartTurn> => {
		let over: () => void = () => {};
		current = new Promise((resolve) => {
			over = resolve;
		});
		const client = createClient({ ...config.client, timeoutMs: 10_000 });
		const waiting = new AbortController();
		const stopWaiting = () => waiting.abort();
		for (const signal of [closing.signal, due]) {
			if (signal.aborted) stopWaiting();
			signal.addEventListener("abort", stopWaiting);
		}
		const turn = await takeTurn({ client, config: rolling, clock, logger, signal: waiting.signal });
		due.removeEventListener("abort", stopWaiting);
		closing.signal.removeEventListener("abort", stopWaiting);
		if (turn === undefined && due.aborted) {
			logger.warn(`restart-lock ${rolling.lock}: restarting without the lock, because a secret is about to end`);
		}
		const recordFailure = async (version: string, what: string) => {
			if (turn === undefined) return;
			try {
				const failed = await turn.failed(version);
				const stops = failed >= rolling.abortAfter ? "; no other program is restarted with them" : "";
				logger.error(`${what} (failed restarts with these variables: ${failed})${stops}`);
			} catch (error) {
				logger.error(`${what}, and failed to record this for the other programs: ${errorMessage(error)}`);
			}
		};
		const wait = async (version: string, child: Child | undefined) => {
			const probe = rolling.ready;
			if (turn === undefined || probe === undefined) return;
			const ended = new AbortController();
			const abort = () => ended.abort();
			void child?.ended.then(abort);
			closing.signal.addEventListener("abort", abort, { once: true });
			const signal = ended.signal;
			const isReady = await untilReady(probe, { timeoutMs: rolling.readyTimeoutMs, clock, signal });
			closing.signal.removeEventListener("abort", abort);
			if (!isReady && !closing.signal.aborted) await recordFailure(version, "not ready after the restart");
		};
		return {
			stopped: async (version) => {
				try {
					return (await turn?.stopped(version)) ?? false;
				} catch (error) {
					logger.warn(`restart-lock ${rolling.lock}: ${errorMessage(error)}`);
					return false;
				}
			},
			settled(version, child) {
				settled = wait(version, child);
				return settled;
			},
			failed: (version) => recordFailure(version, "the -on-change command has failed"),
			async end() {
				await turn?.end();
				client.close();
				over();
			},
		};
	};

	return {
		turn: async ({ rolling, ...config }, due) =>
			rolling === undefined ? always : rollingTurn({ ...config, rolling }, rolling, due),
		settling: () => settled,
		async close() {
			closing.abort();
			const over = new AbortController();
			await Promise.race([current, pause(closeMs, clock, over.signal)]);
			over.abort();
		},
	};
}
