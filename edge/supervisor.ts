import { Backoff } from "../lib/async/backoff.ts";
import { keepRunning } from "../lib/async/restart-loop.ts";
import { type Clock, pause } from "../lib/env/index.ts";
import { errorMessage } from "../lib/errors.ts";

/** A program of an image. */
export interface Program {
	readonly name: string;
	/** Runs the program, and resolves with the reason why it exited. It must exit soon after `stop` is aborted. */
	run(stop: AbortSignal): Promise<string>;
}

/** Returns why a part of the image is unhealthy, or undefined if it is healthy. */
export type Probe = () => Promise<string | undefined>;

/**
 * The abort reason of `stop` when another container takes over, so that the machine continues to serve. The programs
 * then deregister nothing, and stay in the cluster and in DNS.
 */
export const handoverReason = "handover";

export interface Programs {
	readonly agent: Program;
	/** The other programs, such as the registrator and the balancer. They are stopped before the agent. */
	readonly tools: readonly Program[];
}

/** The programs of an image, and what its health check tests besides whether they are running. */
export interface Image extends Programs {
	/** The socket for Docker's health check. The Dockerfile uses the same path. */
	readonly healthSocket: string;
	readonly probes: readonly Probe[];
}

interface Dependencies {
	readonly clock: Clock;
	readonly log: (line: string) => void;
	readonly stop: AbortSignal;
	/** The supervisor stores the exit reason of each program that is down here, by program name, for the health check. */
	readonly failures: Map<string, string>;
}

/** A program counts as recovered only after running this long, so that a crash loop does not look healthy. */
const recoveredMs = 3_000;
const restartDelay = { firstMs: 500, maxMs: 15_000 };

/**
 * Runs the programs of an image until `stop` is aborted, and restarts each one when it exits. The agent is stopped
 * last, so that the tools can deregister.
 */
export async function supervise(
	{ agent, tools }: Programs,
	{ clock, log, stop, failures }: Dependencies,
): Promise<void> {
	const superviseProgram = (program: Program, programStop: AbortSignal) => {
		const backoff = new Backoff(restartDelay);
		// Skip the shortest delay. The backoff returns to it only after a program has been running stably.
		backoff.nextMs();

		const onFailure = (reason: string, delayMs: number) => {
			failures.set(program.name, reason);
			log(`${program.name} exited (${reason}); restarting in ${delayMs / 1000} s`);
		};
		const recovery = { afterMs: recoveredMs, onRecovered: () => failures.delete(program.name) };

		const run = () => program.run(programStop).catch(errorMessage);
		return keepRunning({ run, onFailure, backoff, stableMs: restartDelay.maxMs, recovery }, clock, stop);
	};

	const agentStop = new AbortController();
	const agentStopped = superviseProgram(agent, agentStop.signal);
	await Promise.all(tools.map((tool) => superviseProgram(tool, stop)));
	agentStop.abort(stop.reason);
	await agentStopped;
}

/** Returns a program that starts only when `isReady` returns true. */
export function whenReady(program: Program, isReady: (waitedMs: number) => Promise<boolean>, clock: Clock): Program {
	return {
		name: program.name,
		async run(stop) {
			const startedAtMs = clock.monotonicMs();
			const canStart = await waitFor(() => isReady(clock.monotonicMs() - startedAtMs), clock, stop);
			return canStart ? program.run(stop) : "stopped";
		},
	};
}

/** Polls at growing intervals until the result is truthy, and returns it. Returns undefined if `stop` is aborted. */
export async function waitFor<Value>(
	poll: () => Promise<Value>,
	clock: Clock,
	stop: AbortSignal,
): Promise<Value | undefined> {
	for (let pauseMs = 50; !stop.aborted; pauseMs = Math.min(pauseMs * 1.1, 1_000)) {
		const result = await poll();
		if (result && !stop.aborted) return result;
		await pause(pauseMs, clock, stop);
	}
	return undefined;
}
