import { EventEmitter, once } from "node:events";
import { closeSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { type Clock, pause } from "../../lib/env/index.ts";
import { DiscoError, errorMessage } from "../../lib/errors.ts";
import { tryFlock } from "../../lib/process/flock.ts";
import type { HaproxyProcesses } from "../haproxy/processes.ts";
import { handoverReason } from "../supervisor.ts";
import { type Peer, receiveVisitors, visit } from "./channel.ts";
import { History } from "./history.ts";

const pollMs = 100;
/** A replaced container leaves a free volume to the newer one for this long. */
const yieldMs = 3_000;
/** `docker stop` may follow `docker run` before the new container has connected. */
const successorMs = 1_000;
const responseMs = 5_000;

/** The time in which a container holds the volume. */
export interface Turn {
	/** Its reason is `handoverReason` if another container continues. */
	readonly stop: AbortSignal;
	/** Whether this container replaces another one, which continues if `serve` fails. */
	readonly isTrial: boolean;
	/** Called when this container's HAProxy listens. Resolves when the former ones do not. */
	readonly onListening: () => Promise<void>;
}

export interface Container {
	readonly id: string;
	/** Identifies its network namespace. */
	readonly network: string;
	/** The folder in the volume where containers meet. */
	readonly dir: string;
	readonly haproxies: Pick<HaproxyProcesses, "isListening" | "stopListening">;
	/** Fails if the container's options are wrong. `previous` is the ID of the last holder. Changes no data. */
	readonly check: (previous: string) => Promise<void>;
	/** Runs the programs, and leaves HAProxy to `haproxies`. */
	readonly serve: (turn: Turn) => Promise<void>;
	readonly clock: Clock;
	readonly log: (line: string) => void;
	readonly stop: AbortSignal;
}

/** Lets the containers of one volume take turns. Only the holder of its lock runs programs (docs/internals/handover.md). */
export class Turns {
	/** Whether a newer container serves. */
	isIdle = false;
	readonly #container: Container;
	readonly #history: History;
	readonly #socket: string;
	readonly #events = new EventEmitter();
	readonly #changed = () => void this.#events.emit("change");
	#isChecked = false;
	#yieldsUntilMs = 0;

	constructor(container: Container) {
		this.#container = container;
		this.#history = new History(container.dir, container.id);
		this.#socket = join(container.dir, "holder.sock");
		container.stop.addEventListener("abort", this.#changed);
	}

	/** Resolves after `stop`, when no other container needs this one's listeners. Errors: `HANDOVER_FAILED`, and those of `serve`. */
	async run(): Promise<void> {
		const { dir, clock, stop } = this.#container;
		mkdirSync(dir, { recursive: true, mode: 0o700 });
		if (this.#history.isOnTrial) this.#yield(2 * yieldMs);
		else if (this.#history.isReplaced) this.#yield(yieldMs);
		while (!this.#isDone()) {
			const holder = visit(this.#socket, this.#changed);
			await this.#meet(holder).finally(() => holder.close());
			if (clock.monotonicMs() >= this.#yieldsUntilMs) {
				if (stop.aborted) return;
				await this.#serveIfFree();
			}
			if (!this.#isDone()) await pause(pollMs, clock);
		}
	}

	/** Resolves when no other container holds the volume. */
	async #meet(holder: Peer): Promise<void> {
		const { log, stop } = this.#container;
		const hasAnswered = () => holder.heard("holder") !== undefined || !holder.isOpen || this.#isDone();
		if (!(await this.#until(hasAnswered, responseMs))) {
			log("another container has the volume and does not answer; waiting until it answers or is stopped");
			await this.#until(hasAnswered);
		}
		const [other, network] = holder.heard("holder") ?? [];
		if (other === undefined) return;
		if (this.#history.isNewerThan(other) && !stop.aborted) await this.#replace(holder, other, network);
		else await this.#standBy(holder, other);
	}

	async #replace(holder: Peer, other: string, itsNetwork: string | undefined): Promise<void> {
		const { network, log, stop } = this.#container;
		// Docker restarts a container that has failed, and each further attempt would restart the other one's programs.
		if (this.#history.failure !== "") throw failed(this.#history.failure);
		this.#history.recordTrial();
		if (network !== itsNetwork) throw failed(`container ${other} is in another network, and both need --network host`);
		holder.say("successor");
		await this.#check();
		if (stop.aborted) return;
		log(`taking over from container ${other}`);
		holder.say("release");
		await this.#until(() => !holder.isOpen || stop.aborted);
		this.#yield(0);
	}

	async #standBy(holder: Peer, other: string): Promise<void> {
		const { haproxies, log } = this.#container;
		const isOver = () => !holder.isOpen || this.#isDone();
		await this.#until(() => isOver() || holder.heard("listening") !== undefined);
		if (!isOver()) {
			await haproxies.stopListening();
			holder.say("stopped");
			log(`container ${other} serves now; this one is idle and can be removed`);
			this.isIdle = true;
			await this.#until(isOver);
			this.isIdle = false;
		}
		this.#yield(haproxies.isListening ? 0 : yieldMs);
	}

	async #check(): Promise<void> {
		if (this.#isChecked) return;
		await this.#container.check(this.#history.lastHolder).catch((error: unknown) => {
			throw failed(errorMessage(error));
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
			if (history.isReplaced && !history.isOnTrial) log("no newer container runs, so this one serves again");
			await history.recordHolder();
			await this.#hold();
		} catch (error) {
			if (!history.isOnTrial) throw error;
			history.recordTrial(errorMessage(error));
			throw failed(errorMessage(error));
		} finally {
			if (lock !== undefined) closeSync(lock);
		}
	}

	async #hold(): Promise<void> {
		const { id, network, haproxies, serve, log, stop } = this.#container;
		let isListening = false;
		const greet = (visitor: Peer) => {
			visitor.say("holder", id, network);
			if (isListening) visitor.say("listening");
		};
		const visitors = await receiveVisitors(this.#socket, greet, this.#changed);
		const hasSuccessor = () => visitors.all().some((visitor) => visitor.heard("successor"));
		const isAsked = () => visitors.all().some((visitor) => visitor.heard("release"));
		const end = new AbortController();
		const endWhenDue = async () => {
			await this.#until(() => isAsked() || stop.aborted);
			await this.#until(hasSuccessor, successorMs);
			await this.#until(() => isAsked() || !hasSuccessor(), responseMs);
			if (hasSuccessor()) log("handing over to a new container");
			end.abort(hasSuccessor() || !stop.aborted || this.#history.isOnTrial ? handoverReason : undefined);
		};
		const onListening = async () => {
			isListening = true;
			this.#history.endTrial();
			for (const visitor of visitors.all()) visitor.say("listening");
			await haproxies.stopListening();
			await this.#until(
				() => visitors.all().every((each) => each.heard("stopped") ?? each.heard("successor")),
				responseMs,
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

	#yield(forMs: number): void {
		this.#yieldsUntilMs = this.#container.clock.monotonicMs() + forMs;
	}

	/** Returns false if the condition is not met within the limit. */
	async #until(isMet: () => boolean, limitMs?: number): Promise<boolean> {
		const limit = { isReached: false };
		const expire = () => {
			limit.isReached = true;
			this.#changed();
		};
		const timer = limitMs === undefined ? undefined : this.#container.clock.after(limitMs, expire);
		while (!isMet() && !limit.isReached) await once(this.#events, "change");
		timer?.cancel();
		return isMet();
	}
}

function failed(reason: string): DiscoError {
	return new DiscoError(
		"HANDOVER_FAILED",
		`failed to take over: ${reason}. The old container continues; remove this one, and start a corrected one`,
	);
}
