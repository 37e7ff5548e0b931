import type { Clock } from "../../../lib/env/index.ts";
import type { FrontPart } from "../handler/front-part.ts";
import type { GiveAway } from "../quick/quick-connections.ts";
import type { FrontLink } from "./front-link.ts";
import { chooseThread, reliefs, withFewest } from "./thread-choice.ts";
import { createUdpReader, sharedSocket } from "./udp-handles.ts";
import { UdpReaders } from "./udp-readers.ts";

interface WorkSharingParts {
	/** Returns the threads that are ready and have answered the last check, the oldest one first. */
	readonly threads: () => readonly FrontLink[];
	readonly parts: readonly FrontPart[];
	readonly cores: number;
	/** See `connectionsBeforeNext`. */
	readonly sizeMax: number;
	readonly clock: Clock;
}

/** Distributes connections and UDP packets over as few front threads as the load needs. */
export class WorkSharing {
	readonly #parts: WorkSharingParts;
	/** Present since the first thread was ready. */
	#udp: UdpReaders | undefined;
	/** The threads that are passing on connections, and those that get them. */
	#reliefs: ReadonlyMap<FrontLink, FrontLink> = new Map();

	constructor(parts: WorkSharingParts) {
		this.#parts = parts;
	}

	/** Gives a connection of the main thread to a front thread. */
	readonly give: GiveAway = (socket, connection) => {
		const { threads, sizeMax } = this.#parts;
		// A connection with TLS cannot move when its thread becomes busy.
		const chosen = connection.isSecure ? withFewest(threads()) : chooseThread(threads(), sizeMax);
		chosen?.give(socket, connection);
		return chosen !== undefined;
	};

	/** Passes a connection from a busy thread to its helper. Returns false if the thread has no helper. */
	passOn(from: FrontLink, ...[socket, connection]: Parameters<GiveAway>): boolean {
		const helper = this.#reliefs.get(from);
		if (helper === undefined || !this.#parts.threads().includes(helper)) return false;
		helper.give(socket, connection);
		return true;
	}

	/** Lets threads without time pass on connections. Call it after each measurement of their load. */
	balance(): void {
		const { threads, cores } = this.#parts;
		this.#reliefs = reliefs(threads(), cores);
		for (const thread of this.#reliefs.keys()) thread.send({ kind: "release-half" });
	}

	/** Leaves the UDP packets to the threads that can answer them now. Call it regularly, and when these change. */
	chooseUdpReaders(): void {
		const { parts, clock } = this.#parts;
		const threads = parts.length > 0 && parts.every(({ mayShare }) => mayShare()) ? this.#parts.threads() : [];
		if (this.#udp === undefined && threads.length > 0) {
			// The main thread is the last one that helps, so it cannot ask for help.
			const own = createUdpReader(() => undefined);
			this.#udp = new UdpReaders(own, clock);
			for (const socket of parts.flatMap(({ sockets }) => sockets)) own.add(sharedSocket(socket));
		}
		this.#udp?.setThreads(threads.map(({ udp }) => udp));
	}

	/** Lets another thread help one that gets more UDP packets than it can answer. */
	helpWithUdp({ udp }: FrontLink): void {
		this.#udp?.helpThread(udp);
	}
}
