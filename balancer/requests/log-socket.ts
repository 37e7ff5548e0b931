import { once } from "node:events";
import { chmodSync, renameSync, statSync } from "node:fs";
import { createServer, type Server, type Socket } from "node:net";
import { dirname, join } from "node:path";
import type { Clock, Timer } from "../../lib/env/index.ts";
import type { Logger } from "../../lib/log/index.ts";
import { loggedRequestsMax } from "../../protocol/api/index.ts";

/** Limits the CPU time that a flood of failing requests can cost the balancer. The newest lines are kept. */
const linesPerSecondMax = 2_000;
const lineLengthMax = 4_096;
/**
 * After a read of less than `smallReadBytes`, the socket is paused for `gatherMs`, so that a flood arrives in fewer,
 * larger chunks.
 */
const smallReadBytes = 32_768;
const gatherMs = 5;

interface Options {
	readonly path: string;
	/** A short name that is unique among balancers. */
	readonly id: string;
	readonly clock: Clock;
	readonly log: Logger;
	readonly onLine: (line: string) => void;
	/** Called when lines were skipped. */
	readonly onMissed: () => void;
	/** Called when a process has connected or disconnected. */
	readonly onConnections?: () => void;
}

/**
 * The Unix socket to which HAProxy's processes send their log lines. While one balancer takes over from another, both
 * use the same socket path.
 */
export class LogSocket {
	readonly #options: Options;
	readonly #connections = new Set<Socket>();
	#server: Server | undefined;
	/** Identifies the socket file that this balancer created, to detect when another balancer has replaced it. */
	#inode: number | undefined;
	/** The lines that the rate limit has held back. */
	#waiting: string[] = [];
	#nextDelivery: Timer | undefined;

	constructor(options: Options) {
		this.#options = options;
	}

	/**
	 * Opens the socket. Later calls reopen it if another balancer has replaced it and no HAProxy is connected anymore.
	 */
	async ensureListening(): Promise<void> {
		const { path, id } = this.#options;
		if (this.#connections.size > 0) return;
		if (this.#inode !== undefined && statSync(path, { throwIfNoEntry: false })?.ino === this.#inode) return;

		this.#server?.close();
		// Listen on a temporary path and rename it afterwards. Closing a server removes the path that it listened on, and
		// by then the real path may belong to the next balancer.
		const temporary = join(dirname(path), `${id}.sock`);
		this.#server = createServer((socket) => this.#read(socket));
		this.#server.on("error", (error) => this.#options.log.debug(`routes: request log: ${error.message}`));
		await once(this.#server.listen(temporary), "listening");

		// HAProxy runs as another user, so the socket must be writable for everyone. Other users still cannot reach it,
		// because the permissions of the directory above HAProxy's chroot keep them out.
		chmodSync(temporary, 0o666);
		this.#inode = statSync(temporary).ino;
		renameSync(temporary, path);
	}

	#read(socket: Socket): void {
		const { clock, log, onMissed, onConnections } = this.#options;
		let partialLine = "";

		this.#connections.add(socket);
		onConnections?.();
		socket.on("close", () => {
			this.#connections.delete(socket);
			onConnections?.();
		});
		socket.on("error", (error) => log.debug(`routes: request log: ${error.message}`));

		socket.setEncoding("latin1").on("data", (text: string) => {
			const lines = (partialLine + text).split("\n");
			partialLine = (lines.pop() ?? "").slice(0, lineLengthMax);

			if (this.#waiting.length + lines.length > loggedRequestsMax) onMissed();
			this.#waiting = this.#waiting.concat(lines).slice(-loggedRequestsMax);
			if (this.#nextDelivery === undefined) this.#deliver();

			if (text.length >= smallReadBytes) return;
			socket.pause();
			clock.after(gatherMs, () => socket.resume());
		});
	}

	/** Delivers the waiting lines, and then pauses long enough to stay within `linesPerSecondMax`. */
	#deliver(): void {
		const { clock, onLine } = this.#options;
		const lines = this.#waiting.splice(0);
		for (const line of lines) onLine(line);
		this.#nextDelivery =
			lines.length === 0 ? undefined : clock.after((1_000 * lines.length) / linesPerSecondMax, () => this.#deliver());
	}

	close(): void {
		this.#nextDelivery?.cancel();
		this.#server?.close();
		for (const socket of this.#connections) socket.destroy();
	}
}
