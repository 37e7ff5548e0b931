import type { ToolProblem } from "../../client/index.ts";
import { BoundedMap } from "../../lib/collections/bounded-map.ts";
import type { Clock } from "../../lib/env/index.ts";
import { type Container, restartState } from "./container.ts";

/** The number of consecutive crashes that counts as a crash loop. */
const crashesMin = 3;
/** A run that lasts longer than this ends a series of crashes. */
const runMsMax = 300_000;
/**
 * Some workers exit with 0 in order to be restarted. Such an exit counts as a crash only if the run was shorter than
 * this.
 */
const cleanExitRunMsMin = 10_000;
/** A container has recovered once it has been running for this long, and for twice as long as its previous run. */
const recoveredMs = 15_000;
/** Docker waits at most a minute before a restart, so a container that stays down for longer must have been stopped. */
const stoppedMs = 70_000;
const containersMax = 1_000;
const problemsMax = 10;

type Instances = NonNullable<ToolProblem["Instances"]>;

interface RestartHistory {
	readonly name: string;
	/** Docker's count of restarts by the restart policy. */
	readonly restarts: number;
	/** The number of consecutive crashes. */
	readonly crashes: number;
	readonly instances: Instances;
	/** The start time according to Docker's clock. */
	readonly startedAtMs: number;
	/** The last run that has ended, if its end was observed. */
	readonly lastRun: { readonly exitCode: number; readonly lengthMs: number } | undefined;
	readonly isRunning: boolean;
	/** When the container was last seen to start or stop, by our monotonic clock. */
	readonly changedAtMs: number;
}

/** Finds the containers that Docker's restart policy keeps restarting. */
export class CrashLoops {
	readonly #clock: Clock;
	readonly #containers = new BoundedMap<string, RestartHistory>({ entriesMax: containersMax });

	constructor(clock: Clock) {
		this.#clock = clock;
	}

	/** Records the state of a container, running or not. `instances` are the services that it has while it runs. */
	recordInspection(container: Container, instances: Instances): void {
		const { id, name, startedAtMs, running: isRunning } = container;
		const { restarts, exitCode, finishedAtMs } = restartState(container);
		// Docker resets the restart count when a user starts the container, so any earlier crashes no longer matter.
		if (restarts === 0) {
			this.forget(id);
			return;
		}

		const history = this.#containers.get(id);
		const lastRun = isRunning ? history?.lastRun : { exitCode, lengthMs: finishedAtMs - startedAtMs };
		// If a container is running when it is first seen, its restarts may have happened long ago, so count only one.
		const newRestarts = history === undefined && isRunning ? 1 : restarts - (history?.restarts ?? 0);
		const continuesSeries = lastRun === undefined || isCrash(lastRun);
		const crashes = continuesSeries ? (history?.crashes ?? 0) + newRestarts : 0;

		const isSameState = history?.startedAtMs === startedAtMs && history.isRunning === isRunning;
		const changedAtMs = isSameState ? history.changedAtMs : this.#clock.monotonicMs();
		// A stopped container has no services, so keep the last known ones.
		const services = instances.length > 0 ? instances : (history?.instances ?? []);
		this.#containers.set(id, {
			name,
			restarts,
			crashes,
			instances: services,
			startedAtMs,
			lastRun,
			isRunning,
			changedAtMs,
		});
	}

	/** Records a `die` event. An event from before the container's latest start is outdated, and is ignored. */
	recordDeath(id: string, exitCode: number, timeMs: number): void {
		const history = this.#containers.get(id);
		if (history === undefined || timeMs < history.startedAtMs) return;

		const lastRun = { exitCode, lengthMs: timeMs - history.startedAtMs };
		const crashes = isCrash(lastRun) ? history.crashes : 0;
		this.#containers.set(id, {
			...history,
			crashes,
			lastRun,
			isRunning: false,
			changedAtMs: this.#clock.monotonicMs(),
		});
	}

	forget(id: string): void {
		this.#containers.delete(id);
	}

	/** Returns a problem for each container that is currently in a crash loop. */
	problems(): readonly ToolProblem[] {
		const nowMs = this.#clock.monotonicMs();

		const problems = [...this.#containers.values()].flatMap((container): readonly ToolProblem[] => {
			const { name, restarts, crashes, lastRun, isRunning, changedAtMs, instances } = container;
			if (crashes < crashesMin || lastRun === undefined) return [];

			// The loop is over if the container has stayed up, or stayed down, for long enough.
			const unchangedMsMax = isRunning ? Math.max(recoveredMs, 2 * lastRun.lengthMs) : stoppedMs;
			if (nowMs - changedAtMs > unchangedMsMax) return [];

			const Text = `container ${name} keeps crashing with exit code ${lastRun.exitCode} (${restarts} restarts)`;
			return [{ Code: "crash-loop", Text, Advice: `docker logs ${name}`, Container: name, Instances: instances }];
		});
		return problems.sort((a, b) => (a.Text < b.Text ? -1 : 1)).slice(0, problemsMax);
	}
}

function isCrash({ exitCode, lengthMs }: NonNullable<RestartHistory["lastRun"]>): boolean {
	return lengthMs < (exitCode === 0 ? cleanExitRunMsMin : runMsMax);
}
