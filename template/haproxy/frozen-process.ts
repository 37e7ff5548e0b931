import { readdirSync, readlinkSync } from "node:fs";
import { constants } from "node:os";
import type { Clock } from "../../lib/env/index.ts";
import { errorCode, errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import { hasProcessTable, readProcess, readProcFile } from "../../lib/process/process-table.ts";

/** What this file needs from the system. */
export interface Processes {
	/** Returns undefined unless the ID belongs to a living HAProxy in this PID namespace. */
	inspect(pid: number): { readonly id: string; readonly hasPendingStop: boolean } | undefined;
	/** Returns true if the process can be seen to listen on a TCP port. */
	listens(pid: number): boolean;
	kill(pid: number): void;
}

const lookIntervalMs = 1_000;
/** A process is frozen if this many looks in a row find its stop signal pending, which takes three seconds. */
const looksUntilFrozen = 4;
/** A process that has not been told to stop after this many looks is left alone, and reported if it still listens. */
const looksMax = 15;

/**
 * Kills a replaced HAProxy that has not even received its stop signal, because it keeps its ports, and with them a
 * share of the new connections. One that finishes its requests has received the signal.
 *
 * An HAProxy in another PID namespace reports an ID that means another process here. So the process must have been an
 * HAProxy since the ID was reported, and somebody else must have told it to stop.
 */
export class ReplacedProcesses {
	readonly #clock: Clock;
	readonly #log: Logger;
	readonly #processes: Processes;
	#current: { readonly pid: number; readonly id: string | undefined } | undefined;
	readonly #rivals = new Set<number>();

	constructor(clock: Clock, log: Logger, processes = linuxProcesses) {
		this.#clock = clock;
		this.#log = log;
		this.#processes = processes;
	}

	/** A process that has lost the socket to another HAProxy, but still gets connections, as after a start by hand. */
	get rival(): number | undefined {
		return [...this.#rivals].find((pid) => pid !== this.#current?.pid);
	}

	/** Call it with the ID of each process that replies on one socket. */
	onProcess(pid: number): void {
		const previous = this.#current;
		this.#current = { pid, id: this.#processes.inspect(pid)?.id };
		if (previous?.id !== undefined && previous.pid !== pid) this.#look(previous.pid, previous.id, 1, 0);
	}

	#look(pid: number, id: string, looks: number, earlierPending: number): void {
		const found = this.#processes.inspect(pid);
		this.#rivals.delete(pid);
		if (found?.id !== id || pid === this.#current?.pid) return;
		if (looks >= looksMax && this.#processes.listens(pid)) this.#rivals.add(pid);

		const pending = found.hasPendingStop ? earlierPending + 1 : 0;
		if (pending === looksUntilFrozen) this.#kill(pid);
		else if (pending > 0 || looks < looksMax || this.#rivals.has(pid))
			this.#clock.after(lookIntervalMs, () => this.#look(pid, id, looks + 1, pending));
	}

	#kill(pid: number): void {
		const subject = `the replaced HAProxy (process ${pid})`;
		try {
			this.#processes.kill(pid);
			this.#log.warn(
				`killed ${subject} with SIGKILL, because it was frozen and kept its ports; if that happens again, look for a lack of memory, or a debugger`,
			);
		} catch (error) {
			if (errorCode(error) === "ESRCH") return;
			this.#log.error(
				`${subject} is frozen and keeps its ports, but cannot be killed: ${errorMessage(error)}; run "kill -KILL ${pid}" as root`,
			);
		}
	}
}

/** The state of a listening socket in /proc/net/tcp. */
const listenState = "0A";

/** Another user's descriptors are hidden, and any descriptor can be closed meanwhile. */
function ifVisible<Value>(read: () => Value): Value | undefined {
	try {
		return read();
	} catch (error) {
		if (errorCode(error) === undefined) throw error;
		return undefined;
	}
}

const linuxProcesses: Processes = {
	inspect(pid) {
		const info = hasProcessTable() ? readProcess(pid) : undefined;
		if (info === undefined || !info.isAlive || !info.name.includes("haproxy")) return undefined;

		const pending = BigInt(`0x${/^ShdPnd:\s*(\w+)/m.exec(readProcFile(pid, "status"))?.[1] ?? "0"}`);
		const isPending = (signal: number) => ((pending >> BigInt(signal - 1)) & 1n) === 1n;
		return { id: info.id, hasPendingStop: [constants.signals.SIGUSR1, constants.signals.SIGTERM].some(isPending) };
	},
	listens(pid) {
		const rows = ["tcp", "tcp6"].flatMap((table) => readProcFile(pid, `net/${table}`).split("\n"));
		const listeners = rows.map((row) => row.trim().split(/\s+/)).filter((cells) => cells[3] === listenState);
		const targets = new Set(listeners.map((cells) => `socket:[${cells[9]}]`));
		const descriptors = ifVisible(() => readdirSync(`/proc/${pid}/fd`)) ?? [];
		return descriptors.some((each) => targets.has(ifVisible(() => readlinkSync(`/proc/${pid}/fd/${each}`)) ?? ""));
	},
	kill: (pid) => void process.kill(pid, "SIGKILL"),
};
