/** A thread that has read this many packets without a pause asks for help. */
const busyPackets = 512;

/** A thread's descriptor of a UDP socket that several threads share. */
export interface SharedSocket {
	/** Starts or stops reading. Packets wait in the system's buffer until a thread reads them. */
	setReading(isReading: boolean): void;
	onPacket(listener: () => void): void;
}

interface UdpReaderParts {
	/** Called when packets arrive faster than this thread can answer them. */
	readonly onBusy: () => void;
	/** Returns how long this thread has waited for work since its start. */
	readonly idleMs: () => number;
	/** Calls `act` at the end of this turn of the event loop, or of the next one if this one is ending (`setImmediate`). */
	readonly afterTurn: (act: () => void) => void;
}

/**
 * Decides when a thread reads the shared UDP sockets. The system wakes every thread that waits for a socket, although only one gets the packet. So only the first
 * reader waits, and the others help until they find no packet (`udp-readers.ts`).
 */
export class UdpReader {
	readonly #parts: UdpReaderParts;
	readonly #sockets: SharedSocket[] = [];
	#isFirst = false;
	#isHelping = false;
	#isHeld = false;
	#isReading = false;
	#packets = 0;
	#lastIdleMs: number;

	constructor(parts: UdpReaderParts) {
		this.#parts = parts;
		this.#lastIdleMs = parts.idleMs();
	}

	add(socket: SharedSocket): void {
		this.#sockets.push(socket);
		socket.onPacket(() => this.#count());
		socket.setReading(this.#isReading);
	}

	/** Sets whether this thread waits for packets. */
	setFirst(isFirst: boolean): void {
		this.#isFirst = isFirst;
		this.#apply();
	}

	/** Sets whether this thread must not read, because it cannot pass on further packets. */
	setHeld(isHeld: boolean): void {
		this.#isHeld = isHeld;
		this.#apply();
	}

	/** Reads until a whole turn of the event loop brings no packet. */
	help(): void {
		if (this.#isHelping) return;
		this.#isHelping = true;
		this.#apply();
		// This turn may already have looked for packets.
		this.#parts.afterTurn(() => this.#helpForATurn());
	}

	#helpForATurn(): void {
		const before = this.#packets;
		this.#parts.afterTurn(() => {
			this.#isHelping = this.#packets > before;
			if (this.#isHelping) this.#helpForATurn();
			else this.#apply();
		});
	}

	#count(): void {
		if (++this.#packets % busyPackets !== 0) return;
		const idleMs = this.#parts.idleMs();
		if (idleMs === this.#lastIdleMs) this.#parts.onBusy();
		this.#lastIdleMs = idleMs;
	}

	#apply(): void {
		const isReading = (this.#isFirst || this.#isHelping) && !this.#isHeld;
		if (isReading === this.#isReading) return;
		this.#isReading = isReading;
		for (const socket of this.#sockets) socket.setReading(isReading);
	}
}
