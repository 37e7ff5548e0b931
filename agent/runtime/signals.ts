import { errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { RuntimeConfig } from "../config/index.ts";
import type { RunningAgent } from "./start-agent.ts";

/** The longest time to wait for the agent to leave the pool. */
const leaveMsMax = 15_000;

/**
 * Waits until the agent is stopped by a signal or leaves the gossip pool, and returns the exit code. SIGHUP reloads the
 * configuration. A second SIGINT or SIGTERM stops the agent immediately.
 *
 * The exit code is 0 after leaving the pool. It is also 0 after SIGTERM, because service managers report any other code
 * as a failure. It is 1 if SIGINT stops the agent without leaving the pool. With `-compat`, it is 1 whenever the agent
 * stops without leaving, as in Consul.
 */
export async function runUntilStopped(
	agent: RunningAgent,
	config: RuntimeConfig,
	logger: Logger,
	signals: SignalQueue,
): Promise<number> {
	const reload = () => {
		agent.reload().catch((error: unknown) => {
			logger.error("the new configuration is invalid; the agent keeps the old one", { error: errorMessage(error) });
		});
	};
	process.on("SIGHUP", reload);

	// The agent must keep running if the program that reads its log exits.
	const ignore = () => {};
	process.on("SIGPIPE", ignore);

	try {
		const trigger = await Promise.race([
			signals.next(),
			agent.left.then(() => "left" as const),
			agent.gaveUp.then(() => "gave up" as const),
		]);
		if (trigger === "left") return 0;
		// The agent cannot continue, for example because it failed to join the pool.
		if (trigger === "gave up") {
			await agent.close();
			return 1;
		}

		const shouldLeave = trigger === "SIGINT" ? !config.skipLeaveOnInterrupt : config.leaveOnTerminate;
		logger.info(shouldLeave ? `received ${trigger}; leaving the pool and stopping` : `received ${trigger}; stopping`);
		if (!shouldLeave) {
			const outcome = await Promise.race([agent.close().then(() => "closed" as const), signals.next()]);
			const isCleanTermination = trigger === "SIGTERM" && outcome === "closed";
			return isCleanTermination && !config.compat ? 0 : 1;
		}

		let timer: NodeJS.Timeout | undefined;
		const timeout = new Promise<"timeout">((resolve) => {
			timer = setTimeout(() => resolve("timeout"), leaveMsMax);
		});
		const outcome = await Promise.race([agent.leave().then(() => "left"), signals.next(), timeout]);
		clearTimeout(timer);
		return outcome === "left" ? 0 : 1;
	} finally {
		signals.close();
		process.off("SIGHUP", reload);
		process.off("SIGPIPE", ignore);
	}
}

/** Queues SIGINT and SIGTERM in the order in which they arrive. */
export interface SignalQueue {
	next(): Promise<NodeJS.Signals>;
	/** Resolves with the first signal. `next` also returns that signal. */
	readonly first: Promise<NodeJS.Signals>;
	close(): void;
}

/**
 * Starts collecting signals. Call this before starting the agent, because another program may send a signal as soon as
 * the agent responds to requests, which is before startup has finished. That signal is handled after startup. A second
 * signal during startup terminates the process immediately.
 */
export function catchSignals(): SignalQueue {
	const pending: NodeJS.Signals[] = [];
	let wake: (() => void) | undefined;
	let resolveFirst: (signal: NodeJS.Signals) => void = () => {};
	const first = new Promise<NodeJS.Signals>((resolve) => {
		resolveFirst = resolve;
	});

	const onSignal = (signal: NodeJS.Signals) => {
		pending.push(signal);
		resolveFirst(signal);
		// `wake` is undefined until `next` first waits, that is, during startup.
		if (wake !== undefined) wake();
		else if (pending.length > 1) process.exit(1);
	};
	process.on("SIGINT", onSignal);
	process.on("SIGTERM", onSignal);

	return {
		first,
		async next() {
			while (pending.length === 0) {
				await new Promise<void>((resolve) => {
					wake = resolve;
				});
			}
			return pending.shift() ?? "SIGTERM";
		},
		close() {
			process.off("SIGINT", onSignal);
			process.off("SIGTERM", onSignal);
		},
	};
}
