import { constants } from "node:os";
import type { ToolProblem } from "../../client/index.ts";
import { BoundedMap } from "../../lib/collections/bounded-map.ts";
import { type Container, ranOutOfMemory, restartState, restartsAfterFailure, signalNumber } from "./container.ts";
import type { DockerListing } from "./docker.ts";

const { SIGINT, SIGKILL, SIGQUIT, SIGTERM } = constants.signals;
const endingSignals: readonly number[] = [SIGINT, SIGQUIT, SIGKILL, SIGTERM];
/** A container that a signal has ended exits with this code plus the signal's number. */
const signalBase = 128;
/** Docker gives this exit code to the containers that ran when it or the machine went down. */
const lostExitCode = 255;
/** Another signal, such as SIGHUP, explains an exit only for this long. */
const signalEffectMs = 5_000;
const containersMax = 10_000;
const problemsMax = 10;

type Instances = NonNullable<ToolProblem["Instances"]>;

/** The last signals that were sent to a container through Docker, by their number, with Docker's time. */
type Signals = ReadonlyMap<number, number>;

/** The last run of a container that has ended. */
interface Exit {
	readonly name: string;
	readonly instances: Instances;
	readonly exitCode: number;
	readonly startedAtMs: number;
	readonly finishedAtMs: number;
	readonly stopSignal: number | undefined;
	readonly isOutOfMemory: boolean;
	/** Its restart policy would have restarted it after a crash. */
	readonly hasRestartsLeft: boolean;
	/** Docker's events were followed when it ended, so a request to stop it would be known. */
	readonly wasWatched: boolean;
}

/** Finds the containers with services that have ended with an error without being stopped, and that stay down. */
export class Crashes {
	readonly #exits = new Map<string, Exit>();
	readonly #signals = new BoundedMap<string, Signals>({ entriesMax: containersMax });
	readonly #instances = new BoundedMap<string, Instances>({ entriesMax: containersMax });
	/** The containers that were seen running since the event stream was opened. */
	readonly #watched = new Set<string>();

	streamOpened(): void {
		this.#watched.clear();
	}

	started(id: string): void {
		this.#exits.delete(id);
		this.#watched.add(id);
	}

	/** Records the services of a running container, because an ended one has lost its networks. */
	running(id: string, instances: Instances): void {
		this.started(id);
		this.#instances.set(id, instances);
	}

	/** Podman's events do not name the signal. */
	signalled(id: string, signal: number | undefined, timeMs: number): void {
		this.#signals.set(id, new Map(this.#signals.get(id)).set(signal ?? SIGTERM, timeMs));
	}

	forget(id: string): void {
		for (const known of [this.#exits, this.#signals, this.#instances, this.#watched]) known.delete(id);
	}

	/** Takes a listing of all containers, and returns the failed ones that still have to be passed to `ended`. */
	listed(listing: readonly DockerListing[]): readonly string[] {
		const failed = new Set(listing.flatMap(({ id, running, exitCode }) => (!running && exitCode ? id : [])));
		for (const id of this.#exits.keys()) if (!failed.has(id)) this.#exits.delete(id);

		return [...failed].filter((id) => !this.#exits.has(id));
	}

	/** `presumed` has the services that the container would have, for the case that it was never seen running. */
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
		const asksToEnd = signal === stopSignal || endingSignals.includes(signal);
		return timeMs >= startedAtMs && (asksToEnd || finishedAtMs - timeMs < signalEffectMs);
	});
}
