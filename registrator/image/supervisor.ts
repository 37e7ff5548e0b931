import { type Clock, pause } from "../../lib/env/index.ts";
import { errorMessage } from "../../lib/errors.ts";

/** A program of an image. */
export interface Program {
	readonly name: string;
	/** Runs the program, and resolves with the reason why it has ended. It must end soon after `stop` is aborted. */
	run(stop: AbortSignal): Promise<string>;
}

const firstPauseMs = 500;
const pauseMaxMs = 15_000;

/**
 * Runs the programs of an image until `stop` is aborted, and starts each one again when it ends. The agent is stopped last, so that the tools can
 * deregister.
 */
export async function supervise(
	{ agent, tools }: { readonly agent: Program; readonly tools: readonly Program[] },
	{ clock, log, stop }: { readonly clock: Clock; readonly log: (line: string) => void; readonly stop: AbortSignal },
): Promise<void> {
	const keep = async (program: Program, end: AbortSignal) => {
		let pauseMs = firstPauseMs;
		while (!stop.aborted) {
			const startedMs = clock.monotonicMs();
			const reason = await program.run(end).catch(errorMessage);
			if (stop.aborted) return;
			pauseMs = clock.monotonicMs() - startedMs > pauseMaxMs ? firstPauseMs : Math.min(pauseMs * 2, pauseMaxMs);
			log(`${program.name} ended (${reason}); it starts again in ${pauseMs / 1000} s`);
			await pause(pauseMs, clock, stop);
		}
	};
	const agentEnd = new AbortController();
	const agentEnded = keep(agent, agentEnd.signal);
	await Promise.all(tools.map((tool) => keep(tool, stop)));
	agentEnd.abort();
	await agentEnded;
}

/** Returns a program that starts only when `isReady` returns true. */
export function whenReady(program: Program, isReady: () => Promise<boolean>, clock: Clock): Program {
	return {
		name: program.name,
		async run(stop) {
			for (let pauseMs = 50; !stop.aborted; pauseMs = Math.min(pauseMs * 1.1, 1_000)) {
				if ((await isReady()) && !stop.aborted) return program.run(stop);
				await pause(pauseMs, clock, stop);
			}
			return "stopped";
		},
	};
}
