import { type Clock, pause } from "../lib/env/index.ts";
import type { SelfRestart } from "../registrator/outage/index.ts";
import type { HaproxyProcesses } from "./haproxy/processes.ts";
import { type Program, waitFor } from "./supervisor.ts";

/**
 * Maximum wait for the programs and the requests to finish. It is short because the ports are closed meanwhile, and
 * because Docker enforces no timeout in this case.
 */
const restartTimeoutMs = 5_000;

const stopOrder = ["balancer", "agent"] as const;
type ProgramName = (typeof stopOrder)[number];

interface Dependencies {
	readonly clock: Clock;
	readonly haproxies: Pick<HaproxyProcesses, "drain" | "removeSockets">;
	readonly exit: (code: number) => void;
	readonly log: (line: string) => void;
	/** Aborted by `docker stop` or a handover, either of which takes the place of the restart. */
	readonly stop: AbortSignal;
}

/**
 * Restarts the container by exiting with an error, so that Docker mounts its new socket.
 *
 * It stops the balancer and the agent, and lets the requests finish. Docker may stop or `docker kill` may arrive in
 * those seconds, and nothing would then start the container again. So it exits only if the restart is confirmed at the
 * last moment, and otherwise starts the programs again. The registrator keeps running throughout, because it could not
 * list the containers again through the dead socket.
 */
export class SelfRestarter {
	readonly #dependencies: Dependencies;
	readonly #interruptions = { agent: new AbortController(), balancer: new AbortController() };
	/** The latest run of each program. */
	readonly #runs = new Map<ProgramName, Promise<string>>();

	constructor(dependencies: Dependencies) {
		this.#dependencies = dependencies;
	}

	/** Wraps a program, so that a restart stops it, and a cancelled restart starts it again. */
	interruptible(name: ProgramName, program: Program): Program {
		const mayRun = async () => !this.#interruptions[name].signal.aborted;

		const run = async (stop: AbortSignal) => {
			while (await waitFor(mayRun, this.#dependencies.clock, stop)) {
				const interrupted = this.#interruptions[name].signal;
				const running = program.run(AbortSignal.any([stop, interrupted]));
				this.#runs.set(name, running);

				const reason = await running;
				if (!interrupted.aborted) return reason;
			}
			return "stopped";
		};
		return { name: program.name, run };
	}

	readonly restart: SelfRestart = (reason, confirm) => {
		if (this.#dependencies.stop.aborted) return;
		this.#dependencies.log(reason.message);
		void this.#restart(confirm);
	};

	async #restart(confirm: () => boolean): Promise<void> {
		const { clock, haproxies, exit, log, stop } = this.#dependencies;

		const over = new AbortController();
		const giveUp = AbortSignal.any([over.signal, stop]);
		await Promise.race([this.#finishWork(giveUp), pause(restartTimeoutMs, clock, giveUp)]);
		over.abort();
		if (stop.aborted) return;

		if (confirm()) {
			haproxies.removeSockets();
			return exit(1);
		}

		log("cancelled the restart, because Docker has stopped again or this container has received a signal");
		for (const name of stopOrder) {
			if (this.#interruptions[name].signal.aborted) this.#interruptions[name] = new AbortController();
		}
	}

	/** Stops the programs in the same order as `docker stop`, and waits for the requests in progress. */
	async #finishWork(giveUp: AbortSignal): Promise<void> {
		for (const name of stopOrder) {
			this.#interruptions[name].abort();
			// The supervisor reports a program that fails.
			await Promise.allSettled([this.#runs.get(name)]);
			if (giveUp.aborted) return;
		}

		await this.#dependencies.haproxies.drain(giveUp);
	}
}
