import { constants } from "node:os";
import type { ToolProblem } from "../../client/index.ts";
import { BoundedMap } from "../../lib/collections/bounded-map.ts";
import { type Container, ranOutOfMemory, restartState, restartsAfterFailure, signalNumber } from "./container.ts";
import type { DockerListing } from "./docker.ts";

const { SIGINT, SIGKILL, SIGQUIT, SIGTERM } = constants.signals;
const terminatingSignals: readonly number[] = [SIGINT, SIGQUIT, SIGKILL, SIGTERM];
/** A container that is killed by a signal exits with this code plus the signal's number. */
const signalBase = 128;
/** Docker assigns this exit code to containers that were running when the daemon or the machine went down. */
const lostExitCode = 255;
/** Any other signal, such as SIGHUP, counts as the cause of an exit only for this long after it was sent. */
const signalEffectMs = 5_000;
const containersMax = 10_000;
const problemsMax = 10;

type Instances = NonNullable<ToolProblem["Instances"]>;

/**
 * Maps the number of each signal that was sent to a container through Docker to when it was last sent, by Docker's
 * clock.
 */
type Signals = ReadonlyMap<number, number>;

/** The last run of a container that has exited. */
interface Exit {
	readonly name: string;
	readonly instances: Instances;
	readonly exitCode: number;
	readonly startedAtMs: number;
	readonly finishedAtMs: number;
	readonly stopSignal: number | undefined;
	readonly isOutOfMemory: boolean;
	/** Whether its restart policy would have restarted it after a crash. */
	readonly hasRestartsLeft: boolean;
	/** Whether the event stream was open when it exited, so that a request to stop it would have been seen. */
	readonly wasWatched: boolean;
}

/** Finds containers that have services, exited with an error without being asked to stop, and stay down. */
export class Crashes {
	readonly #exits = new Map<string, Exit>();
	readonly #signals = new BoundedMap<string, Signals>({ entriesMax: containersMax });
	readonly #instances = new BoundedMap<string, Instances>({ entriesMax: containersMax });
	/** The containers that have been seen running since the event stream was opened. */
	readonly #watched = new Set<string>();

	streamOpened(): void {
		this.#watched.clear();
	}

	started(id: string): void {
		this.#exits.delete(id);
		this.#watched.add(id);
	}

	/**
	 * Records the services of a running container. They cannot be derived after it exits, because it then loses its
	 * networks.
	 */
	running(id: string, instances: Instances): void {
		this.started(id);
		this.#instances.set(id, instances);
	}

	/** Records a signal that was sent to a container. Podman's events omit the signal, so SIGTERM is assumed. */
	signalled(id: string, signal: number | undefined, timeMs: number): void {
		this.#signals.set(id, new Map(this.#signals.get(id)).set(signal ?? SIGTERM, timeMs));
	}

	forget(id: string): void {
		for (const known of [this.#exits, this.#signals, this.#instances, this.#watched]) known.delete(id);
	}

	/**
	 * Processes a listing of all containers, and returns the IDs of the failed ones that have yet to be passed to
	 * `ended`.
	 */
	listed(listing: readonly DockerListing[]): readonly string[] {
		const failed = new Set(listing.flatMap(({ id, running, exitCode }) => (!running && exitCode ? id : [])));
		for (const id of this.#exits.keys()) if (!failed.has(id)) this.#exits.delete(id);

		return [...failed].filter((id) => !this.#exits.has(id));
	}

	/**
	 * Records the exit of a container. `presumed` lists the services that it would have, in case it was never seen
	 * running.
	 */
	ended(container: Container, presumed: Instances): void {
		const { id, name, startedAtMs } = container;
		const { exitCode, finishedAtMs } = restartState(container);

		this.#exits.set(id, {
			name,
			instances: this.#instances.get(id) ?? presumed,
			exitCode,
			startedAtMs,
			finishedAtMs,
			stopSignal: signalNumber(container.stopSignal),
			isOutOfMemory: ranOutOfMemory(container),
			hasRestartsLeft: restartsAfterFailure(container),
			wasWatched: this.#watched.has(id),
		});
	}

	problems(): readonly ToolProblem[] {
		// Signals are compared only now, because their events can arrive after the listing.
		const crashes = [...this.#exits].flatMap(([id, exit]) =>
			exit.instances.length > 0 && isCrash(exit) && !wasStopped(exit, this.#signals.get(id)) ? exit : [],
		);

		const newest = crashes.sort((a, b) => b.finishedAtMs - a.finishedAtMs).slice(0, problemsMax);
		return newest.map(({ name, exitCode, isOutOfMemory, instances }) => ({
			Code: "container-crashed",
			Text: `container ${name} ${isOutOfMemory ? "ran out of memory" : "has crashed"} (exit code ${exitCode})`,
			Advice: `docker logs ${name}; then start or remove the container`,
			Container: name,
			Instances: instances,
		}));
	}
}

function isCrash({ exitCode, stopSignal, isOutOfMemory, hasRestartsLeft, wasWatched }: Exit): boolean {
	if (exitCode === 0 || hasRestartsLeft) return false;
	if (isOutOfMemory) return true;

	const signal = exitCode - signalBase;
	if (signal === SIGKILL || exitCode === lostExitCode) return wasWatched;
	return signal !== SIGTERM && signal !== SIGINT && signal !== stopSignal;
}

function wasStopped({ startedAtMs, finishedAtMs, stopSignal }: Exit, signals: Signals = new Map()): boolean {
	return [...signals].some(([signal, timeMs]) => {
		const isStopRequest = signal === stopSignal || terminatingSignals.includes(signal);
		return timeMs >= startedAtMs && (isStopRequest || finishedAtMs - timeMs < signalEffectMs);
	});
}
