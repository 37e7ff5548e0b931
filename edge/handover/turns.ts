import { EventEmitter, once } from "node:events";
import { join } from "node:path";
import { type Clock, pause } from "../../lib/env/index.ts";
import { DiscoError, errorMessage } from "../../lib/errors.ts";
import type { Files } from "../files.ts";
import type { HaproxyProcesses } from "../haproxy/processes.ts";
import { handoverReason } from "../supervisor.ts";
import { acceptPeers, connectToHolder, type Peer } from "./channel.ts";
import { HolderHistory } from "./history.ts";
import type { LineSockets } from "./line-sockets.ts";

const pollMs = 100;
/**
 * A replaced container waits this long before it takes a free volume, so that the newer container can take it first.
 */
const deferMs = 3_000;
/**
 * How long a stopping holder waits for a successor to announce itself, because `docker stop` may follow `docker run`
 * before the new container has connected.
 */
const successorWaitMs = 1_000;
const replyTimeoutMs = 5_000;

/** The period during which a container holds the volume. */
export interface Turn {
	/** Aborted when the turn ends. The reason is `handoverReason` if another container takes over. */
	readonly stop: AbortSignal;
	/** Whether this container is taking over from another one. If `serve` fails, the other container resumes. */
	readonly isTrial: boolean;
	/** Called when this container's HAProxy is listening. Resolves once the previous ones have stopped listening. */
	readonly onListening: () => Promise<void>;
}

/** The container in which this process runs, and the operations that `Turns` needs from it. */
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
	/** Runs the programs until the turn ends. It leaves HAProxy running, under the control of `haproxies`. */
	readonly serve: (turn: Turn) => Promise<void>;
	readonly clock: Clock;
	readonly files: Files;
	readonly sockets: LineSockets;
	readonly log: (line: string) => void;
	readonly stop: AbortSignal;
}

/**
 * Lets the containers that share a volume take turns (docs/internals/handover.md). Only the holder of the volume's lock
 * runs programs.
 *
 * A newer container checks its options, and then asks the holder to release the volume. The previous holder stops its
 * programs, but its HAProxy keeps serving until the new one is listening. It then stands by, and takes the volume back
 * if the newer container exits.
 */
export class Turns {
	/** Whether this container is idle because a newer one is serving. */
	isIdle = false;
	readonly #container: Container;
	readonly #history: HolderHistory;
	readonly #holderSocket: string;
	readonly #events = new EventEmitter();
	readonly #emitChange = () => void this.#events.emit("change");
	#areOptionsChecked = false;
	// Until this time, the container does not take the volume even if it is free.
	#deferUntilMs = 0;

	constructor(container: Container) {
		this.#container = container;
		this.#history = new HolderHistory(container.files, container.dir, container.id);
		this.#holderSocket = join(container.dir, "holder.sock");
		container.stop.addEventListener("abort", this.#emitChange);
	}

	/**
	 * Resolves after `stop`, once this container's HAProxy has stopped listening. Errors: `HANDOVER_FAILED`, and those of
	 * `serve`.
	 */
	async run(): Promise<void> {
		const { dir, clock, files, sockets, stop } = this.#container;
		files.makeDir(dir);

		// A container whose takeover did not complete waits longest, so that the one that served before gets the volume
		// first.
		if (this.#history.isOnTrial) this.#deferToOthers(2 * deferMs);
		else if (this.#history.isReplaced) this.#deferToOthers(deferMs);

		while (!this.#isDone()) {
			const holder = connectToHolder(sockets, this.#holderSocket, this.#emitChange);
			await this.#negotiate(holder).finally(() => holder.close());

			if (clock.monotonicMs() >= this.#deferUntilMs) {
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

		const [holderId, network] = holder.received("holder") ?? [];
		if (holderId === undefined) return;
		if (this.#history.isNewerThan(holderId) && !stop.aborted) await this.#takeOverFrom(holder, holderId, network);
		else await this.#standBy(holder, holderId);
	}

	/** Announces this container as the successor, checks its options, and asks the holder to release the volume. */
	async #takeOverFrom(holder: Peer, holderId: string, holderNetwork: string | undefined): Promise<void> {
		const { network, log, stop } = this.#container;
		// Do not try again after a failure. Docker restarts a failed container, and every new attempt would restart the
		// other container's programs.
		if (this.#history.failure !== "") throw handoverError(this.#history.failure);
		this.#history.recordTrial();
		if (network !== holderNetwork)
			throw handoverError(`container ${holderId} is in a different network; both containers need --network host`);

		holder.send("successor");
		await this.#checkOptionsOnce();
		if (stop.aborted) return;

		log(`taking over from container ${holderId}`);
		holder.send("release");
		await this.#waitUntil(() => !holder.isOpen || stop.aborted);
		this.#deferToOthers(0);
	}

	/** Waits while a newer container holds the volume. Our HAProxy keeps serving until the holder's is listening. */
	async #standBy(holder: Peer, holderId: string): Promise<void> {
		const { haproxies, log } = this.#container;
		const isOver = () => !holder.isOpen || this.#isDone();
		await this.#waitUntil(() => isOver() || holder.received("listening") !== undefined);

		if (!isOver()) {
			await haproxies.stopListening();
			holder.send("stopped");
			log(`container ${holderId} is now serving; this container is idle and can be removed`);
			this.isIdle = true;
			await this.#waitUntil(isOver);
			this.isIdle = false;
		}

		// If our HAProxy is still serving, the holder has failed to start, so take the volume back immediately.
		this.#deferToOthers(haproxies.isListening ? 0 : deferMs);
	}

	/** Checks this container's options, unless they have already passed. */
	async #checkOptionsOnce(): Promise<void> {
		if (this.#areOptionsChecked) return;
		await this.#container.check(this.#history.lastHolder).catch((error: unknown) => {
			throw handoverError(errorMessage(error));
		});
		this.#areOptionsChecked = true;
	}

	/** Takes the volume's lock and serves. Returns immediately if another container holds the lock. */
	async #serveIfFree(): Promise<void> {
		const { dir, files, log } = this.#container;
		const history = this.#history;
		if (history.isOnTrial) await this.#checkOptionsOnce();

		const lock = await files.tryLock(dir);
		if (lock === "taken") return;
		try {
			if (history.isReplaced && !history.isOnTrial)
				log("no newer container is running, so this container is serving again");
			await history.recordHolder();
			await this.#serveTurn();
		} catch (error) {
			if (!history.isOnTrial) throw error;
			history.recordTrial(errorMessage(error));
			throw handoverError(errorMessage(error));
		} finally {
			lock?.release();
		}
	}

	/** Runs this container's turn: serves until it is stopped or another container asks it to release the volume. */
	async #serveTurn(): Promise<void> {
		const { id, network, haproxies, serve, sockets, log, stop } = this.#container;

		let isListening = false;
		const greet = (peer: Peer) => {
			peer.send("holder", id, network);
			if (isListening) peer.send("listening");
		};
		const peers = await acceptPeers(sockets, this.#holderSocket, greet, this.#emitChange);

		const hasSuccessor = () => peers.all().some((peer) => peer.received("successor"));
		const isReleaseRequested = () => peers.all().some((peer) => peer.received("release"));

		const end = new AbortController();
		const endWhenDue = async () => {
			// After a stop signal, give a successor time to connect, and then to finish its checks and request the release.
			await this.#waitUntil(() => isReleaseRequested() || stop.aborted);
			await this.#waitUntil(hasSuccessor, successorWaitMs);
			await this.#waitUntil(() => isReleaseRequested() || !hasSuccessor(), replyTimeoutMs);
			if (hasSuccessor()) log("handing over to a new container");

			// It is also a handover if the successor has disconnected after its request, or if our own takeover is
			// incomplete. In both cases, a container is expected to continue serving.
			const isHandover = hasSuccessor() || !stop.aborted || this.#history.isOnTrial;
			end.abort(isHandover ? handoverReason : undefined);
		};

		const onListening = async () => {
			isListening = true;
			this.#history.endTrial();
			for (const peer of peers.all()) peer.send("listening");
			await haproxies.stopListening();
			// Wait until the older containers have closed their listeners. A successor has none to close.
			await this.#waitUntil(
				() => peers.all().every((each) => each.received("stopped") ?? each.received("successor")),
				replyTimeoutMs,
			);
		};

		try {
			await Promise.all([endWhenDue(), serve({ stop: end.signal, isTrial: this.#history.isOnTrial, onListening })]);
			if (hasSuccessor()) this.#deferToOthers(deferMs);
			else if (stop.aborted) await haproxies.stopListening();
		} finally {
			peers.close();
		}
	}

	/** Returns whether the container was told to stop, and its HAProxy is no longer listening. */
	#isDone(): boolean {
		return this.#container.stop.aborted && !this.#container.haproxies.isListening;
	}

	/** Leaves a free volume to other containers for this long. */
	#deferToOthers(forMs: number): void {
		this.#deferUntilMs = this.#container.clock.monotonicMs() + forMs;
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
		`failed to take over: ${reason}. The old container keeps serving; remove this container, fix the problem, and start a new one`,
	);
}
