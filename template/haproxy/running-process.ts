import { isDeepStrictEqual } from "node:util";
import type { Clock } from "../../lib/env/index.ts";
import { DiscoError } from "../../lib/errors.ts";
import { detectFeatures, type Features } from "./features.ts";
import { type ProcessInfo, parseBackends, parseInfo, parseServers } from "./parse-replies.ts";
import type { RunningServer } from "./server.ts";

/**
 * How far the computed start time of a process may vary between two polls. A larger difference means a different
 * process, even if the PID is the same (as it often is in containers). The tolerance is needed because HAProxy reports
 * its uptime in whole seconds.
 */
export const startToleranceMs = 2_500;

/** Servers by backend. */
export type ServersByBackend = ReadonlyMap<string, readonly RunningServer[]>;

interface Options {
	readonly clock: Clock;
	/** Sends one command and returns the reply. Fails if there is no reply. */
	readonly ask: (command: string) => Promise<string>;
	/** Set if `ask` keeps its connection. HAProxy then replies to each command of a line separately. */
	readonly disconnect?: () => void;
	/** Returns the servers that we do not manage, by backend. Called when a new process is detected. */
	readonly others?: (backends: readonly string[], pid: number) => Promise<ReadonlyMap<string, ReadonlySet<string>>>;
}

/** The HAProxy process that currently replies on a socket. Another process can replace it at any time. */
export class RunningProcess {
	readonly #options: Options;
	#info: ProcessInfo | undefined;
	#startedAtMs = 0;
	#connections = 0;
	#isDoubted = false;
	#features: Features = { addsServers: false, experimental: false };
	#backends: ReadonlySet<string> = new Set();
	#unmanagedServers: ReadonlyMap<string, ReadonlySet<string>> = new Map();
	#commandCount = 0;

	constructor(options: Options) {
		this.#options = options;
	}

	/** The process's `show info`; undefined until a process has replied. */
	get info(): ProcessInfo | undefined {
		return this.#info;
	}

	get features(): Features {
		return this.#features;
	}

	/** The number of state-changing commands that were sent to this socket, across all processes. */
	get commands(): number {
		return this.#commandCount;
	}

	hasBackend(name: string): boolean {
		return this.#backends.has(name);
	}

	/** Makes the next `detectNewProcess` treat the process as new unless it has the known backends. */
	doubtBackends(): void {
		this.#isDoubted = true;
	}

	/**
	 * Checks which process replies on the socket. If it is a new process, returns its servers; otherwise returns
	 * undefined. Error: `HAPROXY_STOPPING`.
	 */
	async detectNewProcess(): Promise<ServersByBackend | undefined> {
		const { ask, clock, others } = this.#options;
		if (this.#isDoubted) await this.#verifyBackends();

		const reply = await ask("show info");
		const info = parseInfo(reply);
		if (info.stopping) {
			throw new DiscoError("HAPROXY_STOPPING", "this process is stopping; waiting for the one that replaces it", {
				retryable: true,
			});
		}

		const startedAtMs = clock.monotonicMs() - info.uptimeS * 1000;
		const isSameProcess = this.#info?.pid === info.pid && Math.abs(startedAtMs - this.#startedAtMs) < startToleranceMs;
		// After two restarts within that tolerance, only the number of connections, which includes ours, shows a change.
		const connections = Number(/^CumConns: (\d+)/m.exec(reply)?.[1] ?? 0);
		if (isSameProcess && connections >= this.#connections) {
			this.#connections = connections;
			this.#info = info;
			return undefined;
		}

		const backends = parseBackends(await ask("show backend"));
		this.#unmanagedServers = (await others?.(backends, info.pid)) ?? new Map();
		const servers = await this.servers();

		this.#info = info;
		this.#startedAtMs = startedAtMs;
		this.#connections = connections;
		this.#features = detectFeatures(info.version);
		this.#backends = new Set(backends);
		return servers;
	}

	async #verifyBackends(): Promise<void> {
		const backends = parseBackends(await this.#options.ask("show backend"));
		this.#isDoubted = false;
		if (!isDeepStrictEqual(new Set(backends), this.#backends)) this.#startedAtMs = Number.NEGATIVE_INFINITY;
	}

	/** Returns the servers of one backend or of all backends, excluding the servers that we do not manage. */
	async servers(backend?: string): Promise<ServersByBackend> {
		const command = `show servers state${backend === undefined ? "" : ` ${backend}`}`;
		const all = parseServers(await this.#options.ask(command));
		const withoutUnmanaged = (name: string, servers: readonly RunningServer[]) => {
			const unmanaged = this.#unmanagedServers.get(name);
			return unmanaged === undefined ? servers : servers.filter((server) => !unmanaged.has(server.name));
		};
		return new Map([...all].map(([name, servers]) => [name, withoutUnmanaged(name, servers)]));
	}

	/**
	 * Sends a state-changing command. Set `experimental` for a command that some versions accept only in experimental
	 * mode.
	 */
	async sendChange(command: string, { experimental }: { readonly experimental: boolean }): Promise<string> {
		this.#commandCount++;
		const { ask, disconnect } = this.#options;
		if (!experimental || !this.#features.experimental) return (await ask(command)).trim();
		if (disconnect === undefined) return (await ask(`experimental-mode on; ${command}`)).trim();

		await ask("experimental-mode on");
		return (await ask(command)).trim();
	}
}
