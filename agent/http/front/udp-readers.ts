import type { Clock, Timer } from "../../../lib/env/index.ts";
import type { UdpReader } from "./udp-reader.ts";

/** How often the main thread looks for packets while a front thread is the first reader, because that thread could hang. */
const lookMs = 100;

export type Reader = Pick<UdpReader, "setFirst" | "help">;

/** Decides in the main thread which threads read the shared UDP sockets. It uses as few as the load allows, so that an answer costs the same with any number of them. */
export class UdpReaders {
	readonly #main: Reader;
	readonly #clock: Clock;
	/** The front threads, in the order in which they are asked. */
	#threads: readonly Reader[] = [];
	#timer: Timer | undefined;

	constructor(main: Reader, clock: Clock) {
		this.#main = main;
		this.#clock = clock;
		main.setFirst(true);
	}

	/** Sets the front threads that can answer packets now. Without any, the main thread reads all packets. */
	setThreads(threads: readonly Reader[]): void {
		const [before] = this.#threads;
		const [first] = threads;
		this.#threads = threads;
		if (first === before) return;
		(first ?? this.#main).setFirst(true);
		(before ?? this.#main).setFirst(false);
		this.#timer?.cancel();
		if (first !== undefined) this.#lookLater();
	}

	/** Lets the next thread help one that is busy. The main thread is the last one, because it also has to run Raft and gossip. */
	helpThread(busy: Reader): void {
		const at = this.#threads.indexOf(busy);
		if (at >= 0) (this.#threads[at + 1] ?? this.#main).help();
	}

	#lookLater(): void {
		this.#timer = this.#clock.after(lookMs, () => {
			this.#main.help();
			this.#lookLater();
		});
	}
}
