import type { Clock } from "../../../lib/env/index.ts";
import { Fifo } from "./fifo.ts";
import { Lane } from "./lane.ts";

/**
 * How long requests may occupy the event loop before it moves on to timers and other connections: gossip, Raft, and new
 * connections, of which Node accepts only one per turn.
 */
const turnMsMax = 4;
/** Maximum number of requests that run in one turn. */
const runsPerTurnMax = 64;
/** The CPU time that each client gets before the next client's turn. */
const shareMs = 1;
/** CPU time beyond this is not charged to a client. */
const debtMsMax = 50;
/** Maximum total size of all waiting requests. */
const waitingBytesMax = 64 * 1024 * 1024;
/** Clients without waiting requests are evicted only when there are at least this many clients. */
const clientsMax = 4_096;
/** Maximum number of a client's priority requests that run in a row while its other requests wait. */
const priorityStreakMax = 3;

/** A connection is busy if its last request ran within this time. */
const busyMs = 1_000;

/**
 * A request that can be queued. A connection can serve as this object for all its requests, because it handles only one
 * at a time.
 */
export interface QueuedRequest {
	/** The address of the client. */
	readonly client: string;
	/** Must not change while the request waits. */
	readonly sizeBytes: number;
	/** Whether the request is rejected only when the memory for waiting requests is full. */
	readonly isVital: boolean;
	/** When a queued request of this connection last ran. The queue sets this. */
	ranMs: number;
	run(): void;
	/** Rejects the request. It is called instead of `run`, before `enter` returns. */
	refuse(): void;
}

/** The waiting requests from one address. */
class Client {
	/** The priority lane, for vital requests and requests from connections that are not busy. */
	readonly first = new Lane<QueuedRequest>();
	readonly others = new Lane<QueuedRequest>();
	#priorityStreak = 0;
	/** The CPU time that this client may use before the next client's turn. */
	creditMs = 0;
	readonly address: string;

	constructor(address: string) {
		this.address = address;
	}

	get isEmpty(): boolean {
		return this.first.length === 0 && this.others.length === 0;
	}

	next(usedMs: number): QueuedRequest | undefined {
		const isPriority = this.first.length > 0 && (this.others.length === 0 || this.#priorityStreak < priorityStreakMax);
		this.#priorityStreak = isPriority ? this.#priorityStreak + 1 : 0;
		return (isPriority ? this.first : this.others).shift(usedMs);
	}
}

/**
 * Decides when requests run, so that an overloaded process still does its other work on time. Under light load,
 * requests run immediately. Otherwise, they wait and the clients take turns, each getting the same CPU time. Requests
 * that would wait too long are rejected.
 */
export class FairQueue {
	readonly #clock: Clock;
	readonly #onRefused: (client: string) => void;
	readonly #refusesSlow: boolean;
	readonly #usedMs: () => number;
	readonly #clients = new Map<string, Client>();
	/** The number of clients at which the idle ones are next evicted. */
	#evictAt = clientsMax;
	/** The clients with waiting requests, in the order of their turns. */
	readonly #turns = new Fifo<Client>();
	#count = 0;
	#bytes = 0;
	/** When the event loop last did something else. */
	#freeMs = Number.NEGATIVE_INFINITY;
	/** When requests began to run in this turn of the event loop, or undefined if the turn is not being measured. */
	#busySinceMs: number | undefined;
	/** Number of scheduled calls of `#step`. */
	#pendingSteps = 0;
	#isNewTurn = false;
	#running: { readonly client: Client; readonly startMs: number } | undefined;

	/** `onRefused` is called with the client's address for each rejected request. */
	constructor(
		clock: Clock,
		options: {
			readonly onRefused?: (client: string) => void;
			/** Whether to reject requests that would wait too long (default: true). */
			readonly refusesSlow?: boolean;
			/** Returns the CPU time that this process has used (default: the clock's time). */
			readonly usedMs?: () => number;
		} = {},
	) {
		this.#clock = clock;
		this.#onRefused = options.onRefused ?? (() => {});
		this.#refusesSlow = options.refusesSlow ?? true;
		this.#usedMs = options.usedMs ?? (() => clock.monotonicMs());
	}

	/** Number of waiting requests. */
	get length(): number {
		return this.#count;
	}

	/** Returns whether a request may run immediately. If not, call `enter`. */
	isFree(): boolean {
		if (this.#count > 0) return false;

		const nowMs = this.#clock.monotonicMs();
		if (this.#busySinceMs !== undefined) return nowMs - this.#busySinceMs < turnMsMax;

		// Only long turns are measured, because measuring adds noticeably to the cost of a small request.
		if (nowMs - this.#freeMs >= turnMsMax) {
			this.#busySinceMs = nowMs;
			this.#clock.after(0, this.#onFree);
		}
		return true;
	}

	/** Queues a request for its turn, or rejects it. */
	enter(request: QueuedRequest): void {
		const nowMs = this.#clock.monotonicMs();
		const client = this.#getOrCreateClient(request.client);
		const lane = request.isVital || nowMs - request.ranMs > busyMs ? client.first : client.others;

		const usedMs = this.#usedMs();
		const isFull = this.#bytes + request.sizeBytes > waitingBytesMax;
		if (isFull || (this.#refusesSlow && !request.isVital && lane.isOverloaded(usedMs))) {
			this.#onRefused(request.client);
			request.refuse();
			return;
		}

		if (client.isEmpty) this.#turns.push(client);
		lane.push(request, usedMs);
		this.#count++;
		this.#bytes += request.sizeBytes;
		if (this.#pendingSteps === 0) this.#schedule();
	}

	readonly #onFree = (): void => {
		this.#busySinceMs = undefined;
		this.#freeMs = this.#clock.monotonicMs();
	};

	#getOrCreateClient(address: string): Client {
		let client = this.#clients.get(address);
		if (client === undefined) {
			if (this.#clients.size >= this.#evictAt) this.#evictIdleClients();
			client = new Client(address);
			this.#clients.set(address, client);
		}
		return client;
	}

	#evictIdleClients(): void {
		for (const [address, client] of this.#clients) if (client.isEmpty) this.#clients.delete(address);
		// Raise the threshold, because a scan for every new client would be too slow when most clients have waiting
		// requests.
		this.#evictAt = Math.max(clientsMax, 2 * this.#clients.size);
	}

	/**
	 * Schedules the next turn. Each request runs in its own callback, so that its promises settle before the next request
	 * runs.
	 */
	#schedule(): void {
		// The extra call at the end only measures the last request.
		this.#pendingSteps = Math.min(this.#count, runsPerTurnMax) + 1;
		this.#isNewTurn = true;
		for (let count = 0; count < this.#pendingSteps; count++) this.#clock.after(0, this.#step);
	}

	readonly #step = (): void => {
		const nowMs = this.#clock.monotonicMs();
		if (this.#isNewTurn) this.#freeMs = nowMs;
		this.#isNewTurn = false;

		this.#charge(nowMs);
		this.#pendingSteps--;
		if (this.#pendingSteps > 0 && nowMs - this.#freeMs < turnMsMax) this.#runNext(nowMs);

		if (this.#pendingSteps > 0) return;
		if (this.#count > 0) this.#schedule();
		else this.#clients.clear();
	};

	/** Charges the client for the time that its last request took. */
	#charge(nowMs: number): void {
		if (this.#running === undefined) return;
		const { client, startMs } = this.#running;
		client.creditMs = Math.max(-debtMsMax, client.creditMs - (nowMs - startMs));
		this.#running = undefined;
	}

	#runNext(nowMs: number): void {
		let client = this.#turns.first;
		while (client !== undefined && client.creditMs <= 0) {
			client.creditMs += shareMs;
			this.#turns.shift();
			this.#turns.push(client);
			client = this.#turns.first;
		}

		const request = client?.next(this.#usedMs());
		if (client === undefined || request === undefined) return;

		if (client.isEmpty) this.#turns.shift();
		this.#count--;
		this.#bytes -= request.sizeBytes;

		this.#running = { client, startMs: nowMs };
		request.ranMs = nowMs;
		request.run();
	}
}
