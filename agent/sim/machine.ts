import type { Address, Clock, Connection, Disk, Network, Random } from "../../lib/env/index.ts";

/** The environment of a simulated program. It stops working when the program's machine crashes. */
export interface MachineEnvironment {
	readonly clock: Clock;
	readonly random: Random;
	readonly network: Network;
	readonly disk: Disk;
}

/**
 * Maximum number of datagram bytes that are buffered for a paused or jammed machine (Linux's default receive buffer).
 * Additional datagrams are dropped.
 */
const heldPacketBytesMax = 212_992;

/**
 * A simulated machine, from boot to crash.
 *
 * While it is paused (like a suspended or swapping VM, or a long garbage collection), its program does not run. Due
 * timers and streams are held back, and so are datagrams, up to the size of the kernel's buffer.
 *
 * While it is jammed, its program runs, but everything that it sends or receives is held back. Its messages are then
 * late while its timers fire on time, which is the anomaly described in the Lifeguard paper (Dadgar et al. 2018,
 * section V.B).
 */
export class Machine {
	readonly #heldTimers: (() => void)[] = [];
	readonly #heldArrivals: (() => void)[] = [];
	readonly #heldDepartures: (() => void)[] = [];
	#heldPacketBytes = 0;
	#running = true;
	#paused = false;
	#jammed = false;
	#clockOffsetMs = 0;
	readonly #clockRate: number;
	/** Number of datagrams sent. */
	packetCount = 0;
	packetBytes = 0;

	/** `clockRate` is the speed of the machine's clocks: 1.01 means that they gain 10 ms every second. */
	constructor({ clockRate = 1 }: { readonly clockRate?: number } = {}) {
		this.#clockRate = clockRate;
	}

	get isPaused(): boolean {
		return this.#paused;
	}

	get isRunning(): boolean {
		return this.#running;
	}

	/** Stops the machine. Its timers and all held messages are lost. */
	stop(): void {
		this.#running = false;
		this.#heldTimers.length = 0;
		this.#heldArrivals.length = 0;
		this.#heldDepartures.length = 0;
	}

	pause(): void {
		this.#paused = true;
	}

	/**
	 * Resumes the program. As in an event loop, the held timers fire first, and then the held messages arrive, both in
	 * their original order.
	 */
	resume(): void {
		this.#paused = false;
		this.#releaseHeld();
	}

	jam(): void {
		this.#jammed = true;
	}

	/** Sends the held outgoing messages, then delivers the held incoming ones, both in their original order. */
	unjam(): void {
		this.#jammed = false;
		this.#releaseHeld();
	}

	#releaseHeld(): void {
		while (this.#heldTimers.length > 0 && !this.#paused) this.#heldTimers.shift()?.();
		while (this.#heldDepartures.length > 0 && !this.#jammed) this.#heldDepartures.shift()?.();
		if (!this.#holdsArrivals) this.#heldPacketBytes = 0;
		while (this.#heldArrivals.length > 0 && !this.#holdsArrivals) this.#heldArrivals.shift()?.();
	}

	/** Changes the wall clock but not the monotonic clock. */
	jumpClock(ms: number): void {
		this.#clockOffsetMs += ms;
	}

	/** Wraps the simulation's clock so that it follows this machine's drift, clock jumps, pauses and crash. */
	clock(clock: Clock): Clock {
		const rate = this.#clockRate;
		return {
			nowMs: () => clock.nowMs() + clock.monotonicMs() * (rate - 1) + this.#clockOffsetMs,
			monotonicMs: () => clock.monotonicMs() * rate,
			after: (delayMs, callback) => {
				let cancelled = false;
				const timer = clock.after(delayMs / rate, () =>
					this.#runOrHold(this.#paused, this.#heldTimers, () => {
						if (!cancelled) callback();
					}),
				);

				return {
					cancel: () => {
						cancelled = true;
						timer.cancel();
					},
				};
			},
		};
	}

	/** Wraps the simulation's network so that traffic is held back while this machine is paused or jammed. */
	network(network: Network): Network {
		return {
			bindDatagram: async (local, onPacket) => {
				const socket = await network.bindDatagram(local, (packet, from) => this.#receive(packet, from, onPacket));
				return {
					local: socket.local,
					send: (packet, to) => {
						this.packetCount++;
						this.packetBytes += packet.length;
						this.#runOrHold(this.#jammed, this.#heldDepartures, () => socket.send(packet, to));
					},
					close: () => socket.close(),
				};
			},
			listen: (local, onConnection) =>
				network.listen(local, (connection) =>
					this.#runOrHold(this.#holdsArrivals, this.#heldArrivals, () =>
						onConnection(this.#wrapConnection(connection)),
					),
				),
			connect: async (to, options) => {
				const connection = await network.connect(to, options);
				await this.#waitWhileHeld();
				return this.#wrapConnection(connection);
			},
		};
	}

	/** Delivers a datagram, or holds it back. It is dropped if the receive buffer is full. */
	#receive(packet: Uint8Array, from: Address, onPacket: (packet: Uint8Array, from: Address) => void): void {
		if (this.#holdsArrivals) {
			if (this.#heldPacketBytes + packet.length > heldPacketBytesMax) return;
			this.#heldPacketBytes += packet.length;
		}
		this.#runOrHold(this.#holdsArrivals, this.#heldArrivals, () => onPacket(packet, from));
	}

	get #holdsArrivals(): boolean {
		return this.#paused || this.#jammed;
	}

	#wrapConnection(connection: Connection): Connection {
		const waitWhileHeld = () => this.#waitWhileHeld();
		async function* incoming(): AsyncGenerator<Uint8Array> {
			for await (const chunk of connection.incoming) {
				await waitWhileHeld();
				yield chunk;
			}
		}

		return {
			remote: connection.remote,
			write: (bytes) => connection.write(bytes),
			incoming: incoming(),
			close: () => connection.close(),
		};
	}

	async #waitWhileHeld(): Promise<void> {
		if (this.#holdsArrivals) await new Promise<void>((resolve) => this.#heldArrivals.push(resolve));
	}

	/**
	 * Runs the callback, or appends it to the `held` queue. It is also queued if earlier callbacks are still waiting, so
	 * that the order is preserved.
	 */
	#runOrHold(mustWait: boolean, held: (() => void)[], callback: () => void): void {
		if (!this.#running) return;
		if (mustWait || held.length > 0) held.push(callback);
		else callback();
	}
}
