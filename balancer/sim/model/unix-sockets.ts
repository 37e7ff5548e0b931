import type { LineConnection, LineSockets } from "../../../edge/handover/line-sockets.ts";
import type { Clock } from "../../../lib/env/index.ts";

/** One end of a connection. It receives lines and the other end's close in order, each after the same delay. */
class End implements LineConnection {
	readonly #clock: Clock;
	readonly #delayMs: number;
	#isOpen = true;
	#reader: { onLine(line: string): void; onClose(): void } | undefined;
	other: End | undefined;

	constructor(clock: Clock, delayMs: number) {
		this.#clock = clock;
		this.#delayMs = delayMs;
	}

	isOpen(): boolean {
		return this.#isOpen;
	}

	read(onLine: (line: string) => void, onClose: () => void): void {
		this.#reader = { onLine, onClose };
	}

	send(line: string): void {
		const { other } = this;
		if (this.#isOpen && other !== undefined) other.later(() => other.#isOpen && other.#reader?.onLine(line));
	}

	close(): void {
		if (!this.#isOpen) return;
		this.#isOpen = false;
		this.later(() => this.#reader?.onClose());
		this.other?.later(() => this.other?.close());
	}

	later(action: () => void): void {
		this.#clock.after(this.#delayMs, action);
	}
}

/** The sockets in the volume through which the containers talk to each other. */
export class UnixSockets {
	readonly #listeners = new Map<string, (client: End) => void>();

	/** Returns the sockets of one process, and a function that closes them all, as its exit does. */
	open(clock: Clock, delayMs: () => number): LineSockets & { closeAll(): void } {
		const opened: { close(): void }[] = [];
		const newEnd = () => {
			const end = new End(clock, delayMs());
			opened.push(end);
			return end;
		};

		return {
			connect: (path) => {
				const client = newEnd();
				const accept = this.#listeners.get(path);
				if (accept === undefined) client.later(() => client.close());
				else accept(client);
				return client;
			},

			listen: async (path, onConnection) => {
				const isListening = () => this.#listeners.get(path) === accept;
				const accept = (client: End) => {
					const server = newEnd();
					[client.other, server.other] = [server, client];
					server.later(() => (isListening() ? onConnection(server) : server.close()));
				};
				const listener = { close: () => void (isListening() && this.#listeners.delete(path)) };

				this.#listeners.set(path, accept);
				opened.push(listener);
				return listener;
			},

			closeAll() {
				for (const each of opened) each.close();
			},
		};
	}
}
