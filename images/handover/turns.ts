import { EventEmitter, once } from "node:events";
import { closeSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { type Clock, pause } from "../../lib/env/index.ts";
import { DiscoError, errorMessage } from "../../lib/errors.ts";
import { tryFlock } from "../../lib/process/flock.ts";
import type { HaproxyProcesses } from "../haproxy/processes.ts";
import { handoverReason } from "../supervisor.ts";
import { acceptVisitors, connectToHolder, type Peer } from "./channel.ts";
import { History } from "./history.ts";

const pollMs = 100;
/** A replaced container waits this long before it takes a free volume, to give the newer container the first chance. */
const yieldMs = 3_000;
/**
 * How long to wait for a successor, because `docker stop` may follow `docker run` before the new container has
 * connected.
 */
const successorWaitMs = 1_000;
const replyTimeoutMs = 5_000;

/** The period during which a container holds the volume. */
export interface Turn {
	/** Aborted when the turn ends. The reason is `handoverReason` if another container takes over. */
	readonly stop: AbortSignal;
	/** Whether this container is replacing another one, which resumes if `serve` fails. */
	readonly isTrial: boolean;
	/** Called when this container's HAProxy is listening. Resolves once the previous ones have stopped listening. */
	readonly onListening: () => Promise<void>;
}

export interface Container {
	readonly id: string;
	/** Identifies the container's network namespace. */
	readonly network: string;
	/** The directory in the volume through which the containers coordinate. */
	readonly dir: string;
	readonly haproxies: Pick<HaproxyProcesses, "isListening" | "stopListening">;
	/**
	 * Fails if the container's options are invalid. `previous` is the ID of the last holder. Does not change any data.
	 */
	readonly check: (previous: string) => Promise<void>;
	/** Runs the programs. It leaves HAProxy running, under the control of `haproxies`. */
	readonly serve: (turn: Turn) => Promise<void>;
	readonly clock: Clock;
	readonly log: (line: string) => void;
	readonly stop: AbortSignal;
}

/**
 * Lets the containers that share a volume take turns. Only the holder of the volume's lock runs programs
 * (docs/internals/handover.md).
 */
export class Turns {
	/** Whether a newer container is serving. */
	isIdle = false;
	readonly #container: Container;
	readonly #history: History;
	readonly #socket: string;
	readonly #events = new EventEmitter();
	readonly #emitChange = () => void this.#events.emit("change");
	#isChecked = false;
	#yieldsUntilMs = 0;

	constructor(container: Container) {
		this.#container = container;
		this.#history = new History(container.dir, container.id);
		this.#socket = join(container.dir, "holder.sock");
		container.stop.addEventListener("abort", this.#emitChange);
	}

	/**
	 * Resolves after `stop`, when no other container needs this one's listeners. Errors: `HANDOVER_FAILED`, and those of
	 * `serve`.
	 */
	async run(): Promise<void> {
		const { dir, clock, stop } = this.#container;
		mkdirSync(dir, { recursive: true, mode: 0o700 });

		if (this.#history.isOnTrial) this.#yield(2 * yieldMs);
		else if (this.#history.isReplaced) this.#yield(yieldMs);

		while (!this.#isDone()) {
			const holder = connectToHolder(this.#socket, this.#emitChange);
			await this.#negotiate(holder).finally(() => holder.close());

			if (clock.monotonicMs() >= this.#yieldsUntilMs) {
				if (stop.aborted) return;
				await this.#serveIfFree();
			}
			if (!this.#isDone()) await pause(pollMs, clock);
		}
	}

	/**
	 * Negotiates with the current holder, either replacing it or standing by. Resolves when no other container holds the
	 * volume.
	 */
	async #negotiate(holder: Peer): Promise<void> {
		const { log, stop } = this.#container;
		const hasReplied = () => holder.received("holder") !== undefined || !holder.isOpen || this.#isDone();
		if (!(await this.#waitUntil(hasReplied, replyTimeoutMs))) {
			log("another container holds the volume and is not responding; waiting until it responds or is stopped");
			await this.#waitUntil(hasReplied);
		}

		const [other, network] = holder.received("holder") ?? [];
		if (other === undefined) return;
		if (this.#history.isNewerThan(other) && !stop.aborted) await this.#replace(holder, other, network);
		else await this.#standBy(holder, other);
	}

	async #replace(holder: Peer, other: string, otherNetwork: string | undefined): Promise<void> {
		const { network, log, stop } = this.#container;
		// Do not try again after a failure. Docker restarts a failed container, and every new attempt would restart the
		// other container's programs.
		if (this.#history.failure !== "") throw handoverError(this.#history.failure);
		this.#history.recordTrial();
		if (network !== otherNetwork)
			throw handoverError(`container ${other} is in a different network; both containers need --network host`);

		holder.send("successor");
		await this.#check();
		if (stop.aborted) return;

		log(`taking over from container ${other}`);
		holder.send("release");
		await this.#waitUntil(() => !holder.isOpen || stop.aborted);
		this.#yield(0);
	}

	async #standBy(holder: Peer, other: string): Promise<void> {
		const { haproxies, log } = this.#container;
		const isOver = () => !holder.isOpen || this.#isDone();
		await this.#waitUntil(() => isOver() || holder.received("listening") !== undefined);

		if (!isOver()) {
			await haproxies.stopListening();
			holder.send("stopped");
			log(`container ${other} is now serving; this one is idle and can be removed`);
			this.isIdle = true;
			await this.#waitUntil(isOver);
			this.isIdle = false;
		}

		this.#yield(haproxies.isListening ? 0 : yieldMs);
	}

	async #check(): Promise<void> {
		if (this.#isChecked) return;
		await this.#container.check(this.#history.lastHolder).catch((error: unknown) => {
			throw handoverError(errorMessage(error));
		});
		this.#isChecked = true;
	}

	async #serveIfFree(): Promise<void> {
		const { dir, log } = this.#container;
		const history = this.#history;
		if (history.isOnTrial) await this.#check();

		const lock = await tryFlock(dir);
		if (lock === "taken") return;
		try {
			if (history.isReplaced && !history.isOnTrial) log("no newer container is running, so this one is serving again");
			await history.recordHolder();
			await this.#hold();
		} catch (error) {
			if (!history.isOnTrial) throw error;
			history.recordTrial(errorMessage(error));
			throw handoverError(errorMessage(error));
		} finally {
			if (lock !== undefined) closeSync(lock);
		}
	}

	/** Runs this container's turn: serves until it is stopped or another container asks it to release the volume. */
	async #hold(): Promise<void> {
		const { id, network, haproxies, serve, log, stop } = this.#container;

		let isListening = false;
		const greet = (visitor: Peer) => {
			visitor.send("holder", id, network);
			if (isListening) visitor.send("listening");
		};
		const visitors = await acceptVisitors(this.#socket, greet, this.#emitChange);

		const hasSuccessor = () => visitors.all().some((visitor) => visitor.received("successor"));
		const isReleaseRequested = () => visitors.all().some((visitor) => visitor.received("release"));

		const end = new AbortController();
		const endWhenDue = async () => {
			await this.#waitUntil(() => isReleaseRequested() || stop.aborted);
			await this.#waitUntil(hasSuccessor, successorWaitMs);
			await this.#waitUntil(() => isReleaseRequested() || !hasSuccessor(), replyTimeoutMs);
			if (hasSuccessor()) log("handing over to a new container");

			const isHandover = hasSuccessor() || !stop.aborted || this.#history.isOnTrial;
			end.abort(isHandover ? handoverReason : undefined);
		};

		const onListening = async () => {
			isListening = true;
			this.#history.endTrial();
			for (const visitor of visitors.all()) visitor.send("listening");
			await haproxies.stopListening();
			await this.#waitUntil(
				() => visitors.all().every((each) => each.received("stopped") ?? each.received("successor")),
				replyTimeoutMs,
			);
		};

		try {
			await Promise.all([endWhenDue(), serve({ stop: end.signal, isTrial: this.#history.isOnTrial, onListening })]);
			if (hasSuccessor()) this.#yield(yieldMs);
			else if (stop.aborted) await haproxies.stopListening();
		} finally {
			visitors.close();
		}
	}

	#isDone(): boolean {
		return this.#container.stop.aborted && !this.#container.haproxies.isListening;
	}

	/** Leaves a free volume to other containers for this long. */
	#yield(forMs: number): void {
		this.#yieldsUntilMs = this.#container.clock.monotonicMs() + forMs;
	}

	/** Waits for a condition. Returns false if it is not met within the limit. */
	async #waitUntil(isMet: () => boolean, limitMs?: number): Promise<boolean> {
		const limit = { isReached: false };
		const expire = () => {
			limit.isReached = true;
			this.#emitChange();
		};
		const timer = limitMs === undefined ? undefined : this.#container.clock.after(limitMs, expire);

		while (!isMet() && !limit.isReached) await once(this.#events, "change");
		timer?.cancel();
		return isMet();
	}
}

function handoverError(reason: string): DiscoError {
	return new DiscoError(
		"HANDOVER_FAILED",
		`failed to take over: ${reason}. The old container keeps serving; remove this one, and start a new one with the problem fixed`,
	);
}
