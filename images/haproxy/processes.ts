import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, renameSync, rmSync } from "node:fs";
import { type Clock, pause } from "../../lib/env/index.ts";
import { DiscoError } from "../../lib/errors.ts";
import type { HaproxyCommand } from "../../lib/process/edge-start.ts";
import { signalGroup, signalProcess } from "../../lib/process/group.ts";
import { openStreams, workerRuns } from "../../lib/process/haproxy-master.ts";
import { edgeBalancerFolder } from "../../lib/routes/local-routes.ts";
import { accepts } from "../child.ts";
import { copyUnlessRoutine } from "../edge-log.ts";

export const haproxySocket = `${edgeBalancerFolder}/run/haproxy.sock`;
const masterSocket = `${edgeBalancerFolder}/run/master.sock`;

const pollMs = 100;
/** HAProxy closes its listeners in its next loop after the signal. */
const signalMs = 100;
/** After a request has ended, the rest of its response may still be in HAProxy's buffers. */
const quietMs = 1_000;
/** WebSockets get this long, because they never end by themselves, and their clients reconnect. */
const tunnelMs = 3_000;

/** An HAProxy master process with its workers. */
interface Master {
	readonly pid: number;
	/** Aborted when it has exited, with the exit code or signal as the reason. */
	readonly exited: AbortSignal;
	socket: string;
	isListening: boolean;
}

/**
 * Owns the HAProxy processes of this container, so that they outlive the balancer. The current one belongs to the
 * running balancer. A retired one serves its last routes until a successor has taken its listeners.
 */
export class HaproxyProcesses {
	readonly #socketPrefix: string;
	readonly #clock: Clock;
	readonly #retired = new Set<Master>();
	#current: Master | undefined;

	constructor(socketPrefix: string, clock: Clock) {
		this.#socketPrefix = socketPrefix;
		this.#clock = clock;
	}

	/**
	 * Starts HAProxy, with the listeners of the one that serves now. Resolves when it listens, with a signal that reports
	 * its exit. Error: `HAPROXY_EXITED`.
	 */
	async start({ argv: [program = "", ...args], env }: HaproxyCommand, isQuiet: boolean): Promise<AbortSignal> {
		const takeover = (await accepts({ path: haproxySocket })) ? ["-x", haproxySocket] : [];
		const child = spawn(program, [...takeover, ...args], {
			// One arena saves memory in Node, but HAProxy's threads would wait for each other.
			env: { ...env, MALLOC_ARENA_MAX: undefined },
			stdio: ["ignore", "inherit", isQuiet ? "pipe" : "inherit"],
			detached: true,
		});
		await once(child, "spawn");
		copyUnlessRoutine(child.stderr);

		const exited = new AbortController();
		const master = { pid: child.pid as number, exited: exited.signal, socket: masterSocket, isListening: true };
		this.#current = master;
		child.once("exit", (code, signal) => {
			// A worker without its master would keep the ports, and serve old routes.
			signalGroup(master.pid, "SIGKILL");
			if (this.#retired.delete(master)) rmSync(master.socket, { force: true });
			exited.abort(`HAProxy has exited with ${signal ?? `code ${code}`}`);
		});

		await workerRuns(masterSocket, this.#clock, exited.signal);
		if (exited.signal.aborted) throw new DiscoError("HAPROXY_EXITED", exited.signal.reason);
		return exited.signal;
	}

	/** Called when the balancer has exited. Moves the master's socket, so that the next HAProxy can have its path. */
	retire(): void {
		const master = this.#current;
		this.#current = undefined;
		if (master === undefined || master.exited.aborted) return;

		master.socket = `${this.#socketPrefix}-${master.pid}.sock`;
		this.#retired.add(master);
		if (existsSync(masterSocket)) renameSync(masterSocket, master.socket);
	}

	/** Whether a retired HAProxy accepts connections. */
	get isListening(): boolean {
		return [...this.#retired].some(({ isListening }) => isListening);
	}

	/** Closes the listeners of the retired processes. Open connections continue. */
	async stopListening(): Promise<void> {
		for (const master of this.#retired) {
			// The master passes the signal on, and a second one can kill a worker that is exiting.
			if (!master.isListening) continue;
			master.isListening = false;
			signalProcess(master.pid, "SIGUSR1");
			await pause(signalMs, this.#clock);
		}
	}

	/**
	 * Resolves when no request is in progress; `docker stop -t` sets the limit. After a handover it also waits for TCP
	 * connections. Without a successor it does not, because the ports are closed in the meantime.
	 */
	async drain(): Promise<void> {
		await this.stopListening();
		const clock = this.#clock;
		const hasSuccessor = await accepts({ path: haproxySocket });
		const tunnelsEndMs = clock.monotonicMs() + tunnelMs;

		const isBusy = async (socket: string) => {
			const open = await openStreams(socket);
			if (open === undefined) return true;

			const waitsForTunnels = open.webSockets + open.tcp > 0 && clock.monotonicMs() < tunnelsEndMs;
			return open.requests > 0 || waitsForTunnels || (hasSuccessor && open.tcp > 0);
		};

		for (const { socket, exited } of this.#retired) {
			for (let busyMs = clock.monotonicMs(); !exited.aborted && clock.monotonicMs() - busyMs < quietMs; ) {
				if (await isBusy(socket)) busyMs = clock.monotonicMs();
				await pause(pollMs, clock);
			}
			rmSync(socket, { force: true });
		}
	}
}
