import type { Clock } from "../../../lib/env/index.ts";
import { Fifo } from "./fifo.ts";
import { Lane } from "./lane.ts";

/**
 * How long requests may occupy one turn (iteration) of the event loop. After that, the loop must get to its other work:
 * timers, gossip, Raft, and new connections, of which Node accepts only one per turn.
 */
const turnMsMax = 4;
/** Maximum number of requests that run in one turn of the event loop. */
const runsPerTurnMax = 64;
/** Maximum number of turns in a row that run no request, because new connections are arriving. */
const acceptingTurnsMax = 15;
/** The CPU time that each client is credited with in each round. */
const quantumMs = 1;
/**
 * The limit for a client's negative credit, so that one very slow request does not block the client for too many
 * rounds.
 */
const debtMsMax = 50;
/** Maximum total size of all waiting requests. */
const waitingBytesMax = 64 * 1024 * 1024;
/** Clients without waiting requests are evicted only when there are at least this many clients. */
const clientsMax = 4_096;
/** Maximum number of a client's priority requests that run in a row while its other requests wait. */
const priorityStreakMax = 3;

/**
 * A connection counts as busy if its last queued request ran within this time. Requests from other connections get
 * priority.
 */
const busyWindowMs = 1_000;

/**
 * A request that can be queued. A connection handles only one request at a time, so it can implement this interface
 * itself instead of allocating an object for each request.
 */
export interface QueuedRequest {
	/** The address of the client. */
	readonly client: string;
	/** Must not change while the request waits. */
	readonly sizeBytes: number;
	/**
	 * Whether the request must be served even under overload. A vital request gets priority, and is rejected only if the
	 * memory for waiting requests is full.
	 */
	readonly isVital: boolean;
	/** When a queued request of this connection last ran. The queue sets this. */
	lastRunAtMs: number;
	run(): void;
	/** Rejects the request. It is called instead of `run`, before `enqueue` returns. */
	reject(): void;
}

/** The waiting requests from one address. */
class Client {
	/** The priority lane, for vital requests and requests from connections that are not busy. */
	readonly priorityLane = new Lane<QueuedRequest>();
	readonly normalLane = new Lane<QueuedRequest>();
	/** Number of priority requests that have run in a row. */
	#priorityStreak = 0;
	/**
	 * The CPU time that this client may still use before the next client is served. It is negative if the client has used
	 * more than its share.
	 */
	creditMs = 0;
	readonly address: string;

	constructor(address: string) {
		this.address = address;
	}

	get isEmpty(): boolean {
		return this.priorityLane.length === 0 && this.normalLane.length === 0;
	}

	/** Removes the next request to run. Priority requests go first, but not so many in a row that the others starve. */
	takeNext(cpuTimeMs: number): QueuedRequest | undefined {
		const mayUsePriority = this.normalLane.length === 0 || this.#priorityStreak < priorityStreakMax;
		const isPriority = this.priorityLane.length > 0 && mayUsePriority;

		this.#priorityStreak = isPriority ? this.#priorityStreak + 1 : 0;
		return (isPriority ? this.priorityLane : this.normalLane).shift(cpuTimeMs);
	}
}

/**
 * Decides when requests run, so that an overloaded process still does its other work on time. Under light load,
 * requests run immediately. Otherwise, they are queued, and the clients are served by deficit round robin, so that each
 * gets the same CPU time. Requests that would wait too long are rejected.
 *
 * A "turn" in this file is one iteration of the event loop.
 */
export class FairQueue {
	readonly #clock: Clock;
	readonly #onRejected: (client: string) => void;
	readonly #shedsLoad: boolean;
	readonly #cpuTimeMs: () => number;
	readonly #clients = new Map<string, Client>();
	/** The number of clients at which the idle ones are next evicted. */
	#evictAt = clientsMax;
	/** The clients with waiting requests, in the order in which they are served. */
	readonly #rotation = new Fifo<Client>();
	#waitingCount = 0;
	#waitingBytes = 0;
	/** When the event loop was last known to be free for work other than requests. */
	#lastYieldAtMs = Number.NEGATIVE_INFINITY;
	/** When requests began to run in this turn of the event loop, or undefined if the turn is not being measured. */
	#busySinceMs: number | undefined;
	/** Number of scheduled calls of `#step`. */
	#pendingSteps = 0;
	/** Whether the next call of `#step` is the first of its turn. */
	#isNewTurn = false;
	/** Whether a connection was accepted since the last turn began. */
	#hasAccepted = false;
	/** Number of turns in a row, including this one, that were left to new connections. */
	#acceptingTurns = 0;
	/** The request that ran last, until its time has been charged to its client. */
	#running: { readonly client: Client; readonly startMs: number } | undefined;

	/** `onRejected` is called with the client's address for each rejected request. */
	constructor(
		clock: Clock,
		options: {
			readonly onRejected?: (client: string) => void;
			/** Whether to reject requests that would wait too long (default: true). */
			readonly shedsLoad?: boolean;
			/** Returns the CPU time that this process has used (default: the clock's time). */
			readonly cpuTimeMs?: () => number;
		} = {},
	) {
		this.#clock = clock;
		this.#onRejected = options.onRejected ?? (() => {});
		this.#shedsLoad = options.shedsLoad ?? true;
		this.#cpuTimeMs = options.cpuTimeMs ?? (() => clock.monotonicMs());
	}

	/** Number of waiting requests. */
	get length(): number {
		return this.#waitingCount;
	}

	/**
	 * Returns whether a request may run immediately, which requires an empty queue and time left in this turn. If not,
	 * call `enqueue`.
	 */
	canRunNow(): boolean {
		if (this.#waitingCount > 0) return false;

		const nowMs = this.#clock.monotonicMs();
		if (this.#busySinceMs !== undefined) return nowMs - this.#busySinceMs < turnMsMax;

		// Start measuring this turn only if the event loop has not been seen to yield recently. Measuring needs a timer,
		// which would add noticeably to the cost of a small request if it were done in every turn.
		if (nowMs - this.#lastYieldAtMs >= turnMsMax) {
			this.#busySinceMs = nowMs;
			this.#clock.after(0, this.#onYield);
		}
		return true;
	}

	/** Queues a request, or rejects it if the queue is full or the request would wait too long. */
	enqueue(request: QueuedRequest): void {
		const nowMs = this.#clock.monotonicMs();
		const client = this.#getOrCreateClient(request.client);
		const isPriority = request.isVital || nowMs - request.lastRunAtMs > busyWindowMs;
		const lane = isPriority ? client.priorityLane : client.normalLane;

		const cpuTimeMs = this.#cpuTimeMs();
		const isFull = this.#waitingBytes + request.sizeBytes > waitingBytesMax;
		if (isFull || (this.#shedsLoad && !request.isVital && lane.isOverloaded(cpuTimeMs))) {
			this.#onRejected(request.client);
			request.reject();
			return;
		}

		if (client.isEmpty) this.#rotation.push(client);
		lane.push(request, cpuTimeMs);
		this.#waitingCount++;
		this.#waitingBytes += request.sizeBytes;
		if (this.#pendingSteps === 0) this.#schedule();
	}

	/**
	 * Call this for each new connection. Node accepts only one in each turn, and a busy agent manages a few hundred turns
	 * per second, but thousands of clients connect at the same time after a restart. So the next turn runs no queued
	 * request, which makes it short.
	 */
	makeRoomForConnections(): void {
		this.#hasAccepted = true;
	}

	readonly #onYield = (): void => {
		this.#busySinceMs = undefined;
		this.#lastYieldAtMs = this.#clock.monotonicMs();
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
	 * Schedules the requests for the next turn. Each request runs in its own callback, so that its promises settle before
	 * the next request runs.
	 */
	#schedule(): void {
		// Each step charges the previous request's time to its client, so one extra step is needed after the last request.
		this.#pendingSteps = Math.min(this.#waitingCount, runsPerTurnMax) + 1;
		this.#isNewTurn = true;
		for (let count = 0; count < this.#pendingSteps; count++) this.#clock.after(0, this.#step);
	}

	/** Runs one queued request, unless the turn's time is up. The last step of a turn schedules the next turn. */
	readonly #step = (): void => {
		const nowMs = this.#clock.monotonicMs();
		if (this.#isNewTurn) this.#beginTurn(nowMs);

		this.#charge(nowMs);
		this.#pendingSteps--;
		const hasTime = this.#acceptingTurns === 0 && nowMs - this.#lastYieldAtMs < turnMsMax;
		if (this.#pendingSteps > 0 && hasTime) this.#runNext(nowMs);

		if (this.#pendingSteps > 0) return;
		if (this.#waitingCount > 0) this.#schedule();
		else this.#clients.clear();
	};

	#beginTurn(nowMs: number): void {
		this.#isNewTurn = false;
		this.#lastYieldAtMs = nowMs;
		this.#acceptingTurns = this.#hasAccepted && this.#acceptingTurns < acceptingTurnsMax ? this.#acceptingTurns + 1 : 0;
		this.#hasAccepted = false;
	}

	/** Subtracts the time that the last request took from its client's credit. */
	#charge(nowMs: number): void {
		if (this.#running === undefined) return;
		const { client, startMs } = this.#running;
		client.creditMs = Math.max(-debtMsMax, client.creditMs - (nowMs - startMs));
		this.#running = undefined;
	}

	#runNext(nowMs: number): void {
		// Skip the clients that have used up their credit. Each gets new credit and moves to the back, so the loop always
		// ends.
		let client = this.#rotation.first;
		while (client !== undefined && client.creditMs <= 0) {
			client.creditMs += quantumMs;
			this.#rotation.shift();
			this.#rotation.push(client);
			client = this.#rotation.first;
		}

		const request = client?.takeNext(this.#cpuTimeMs());
		if (client === undefined || request === undefined) return;

		if (client.isEmpty) this.#rotation.shift();
		this.#waitingCount--;
		this.#waitingBytes -= request.sizeBytes;

		this.#running = { client, startMs: nowMs };
		request.lastRunAtMs = nowMs;
		request.run();
	}
}
