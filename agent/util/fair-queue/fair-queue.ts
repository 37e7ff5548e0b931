import type { Clock } from "../../../lib/env/index.ts";
import { Fifo } from "./fifo.ts";
import { Lane } from "./lane.ts";

/**
 * Time for which requests may use the event loop. Then timers and other connections get a turn: gossip, Raft, and new connections, of which
 * Node accepts only one in each turn.
 */
const turnMsMax = 4;
/** Number of requests that can run in a turn. */
const runsPerTurnMax = 64;
/** Processor time that each client gets before the next one. */
const shareMs = 1;
/** Longer use of the processor is not held against a client. */
const debtMsMax = 50;
/** Size of all waiting requests. */
const waitingBytesMax = 64 * 1024 * 1024;
/** Minimum number of clients at which those without waiting requests are forgotten. */
const clientsMax = 4_096;
/** Among the requests of a client, this many that go first can run before one of the others. */
const firstInRowMax = 3;

/** A connection is busy if its last request ran within this time. */
const busyMs = 1_000;

/** A request that can wait. A connection can be used again and again, because it has only one request at a time. */
export interface QueuedRequest {
	/** The address of the client. */
	readonly client: string;
	/** Must not change while the request waits. */
	readonly sizeBytes: number;
	/** Whether the request is refused only if the memory for waiting requests is full. */
	readonly isVital: boolean;
	/** When a request of this connection last ran after it had waited. Set by the queue. */
	ranMs: number;
	run(): void;
	/** Called instead of `run`, before `enter` returns. */
	refuse(): void;
}

/** The requests of one address. */
class Client {
	/** Vital requests, and those of connections that are not busy. */
	readonly first = new Lane<QueuedRequest>();
	readonly others = new Lane<QueuedRequest>();
	#firstInRow = 0;
	/** Processor time that this client may use before the next one has its turn. */
	creditMs = 0;
	readonly address: string;

	constructor(address: string) {
		this.address = address;
	}

	get isEmpty(): boolean {
		return this.first.length === 0 && this.others.length === 0;
	}

	next(usedMs: number): QueuedRequest | undefined {
		const isFirst = this.first.length > 0 && (this.others.length === 0 || this.#firstInRow < firstInRowMax);
		this.#firstInRow = isFirst ? this.#firstInRow + 1 : 0;
		return (isFirst ? this.first : this.others).shift(usedMs);
	}
}

/**
 * Decides when requests run, so that a process with more requests than it can answer still does everything else in time. Requests run
 * immediately while there are few. Otherwise they wait, and the clients take turns: each gets the same processor time. Requests that would wait
 * too long are refused.
 */
export class FairQueue {
	readonly #clock: Clock;
	readonly #onRefused: (client: string) => void;
	readonly #refusesSlow: boolean;
	readonly #usedMs: () => number;
	readonly #clients = new Map<string, Client>();
	/** Number of clients at which those without waiting requests are forgotten next. */
	#forgetAt = clientsMax;
	/** The clients with waiting requests, in the order of their turns. */
	readonly #turns = new Fifo<Client>();
	#count = 0;
	#bytes = 0;
	/** When the event loop last did something else. */
	#freeMs = Number.NEGATIVE_INFINITY;
	/** Since when requests run in this turn of the event loop; undefined if that is not measured. */
	#busySinceMs: number | undefined;
	/** Number of scheduled calls of `#step`. */
	#steps = 0;
	#isNewTurn = false;
	#running: { readonly client: Client; readonly startMs: number } | undefined;

	/** `onRefused` gets the address of each client whose request is refused. */
	constructor(
		clock: Clock,
		options: {
			readonly onRefused?: (client: string) => void;
			/** Whether to refuse requests that would wait too long (default: true). */
			readonly refusesSlow?: boolean;
			/** Returns the processor time that this process has used (default: the time of the clock). */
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

	/** Returns whether a request may run immediately. Otherwise, call `enter`. */
	isFree(): boolean {
		if (this.#count > 0) return false;
		const nowMs = this.#clock.monotonicMs();
		if (this.#busySinceMs !== undefined) return nowMs - this.#busySinceMs < turnMsMax;
		// Only long turns are measured, because this costs as much as a part of a small request.
		if (nowMs - this.#freeMs >= turnMsMax) {
			this.#busySinceMs = nowMs;
			this.#clock.after(0, this.#onFree);
		}
		return true;
	}

	/** Lets a request wait for its turn, or refuses it. */
	enter(request: QueuedRequest): void {
		const nowMs = this.#clock.monotonicMs();
		const client = this.#clientOf(request.client);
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
		if (this.#steps === 0) this.#schedule();
	}

	readonly #onFree = (): void => {
		this.#busySinceMs = undefined;
		this.#freeMs = this.#clock.monotonicMs();
	};

	#clientOf(address: string): Client {
		let client = this.#clients.get(address);
		if (client === undefined) {
			if (this.#clients.size >= this.#forgetAt) this.#forgetIdle();
			client = new Client(address);
			this.#clients.set(address, client);
		}
		return client;
	}

	#forgetIdle(): void {
		for (const [address, client] of this.#clients) if (client.isEmpty) this.#clients.delete(address);
		// If most clients have waiting requests, looking for others each time would take too long.
		this.#forgetAt = Math.max(clientsMax, 2 * this.#clients.size);
	}

	/** Schedules the next turn. Each request runs in a call of its own, so that its promises settle before the next one. */
	#schedule(): void {
		// The last call only measures the request before it.
		this.#steps = Math.min(this.#count, runsPerTurnMax) + 1;
		this.#isNewTurn = true;
		for (let count = 0; count < this.#steps; count++) this.#clock.after(0, this.#step);
	}

	readonly #step = (): void => {
		const nowMs = this.#clock.monotonicMs();
		if (this.#isNewTurn) this.#freeMs = nowMs;
		this.#isNewTurn = false;
		this.#charge(nowMs);
		this.#steps--;
		if (this.#steps > 0 && nowMs - this.#freeMs < turnMsMax) this.#runNext(nowMs);
		if (this.#steps > 0) return;
		if (this.#count > 0) this.#schedule();
		else this.#clients.clear();
	};

	/** Counts the time of the request that ran last. */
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
