import { type Activity, type Clock, pause, untilNextTickMs } from "../../lib/env/index.ts";
import { DiscoError, errorCode, errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { Features } from "./features.ts";
import type { ProcessInfo } from "./parse-replies.ts";
import { RunningProcess, type ServersByBackend, startToleranceMs } from "./running-process.ts";
import { type BackendGoal, TargetBackend } from "./target-backend.ts";

/** The status of one HAProxy, as seen through its socket. */
export interface TargetStatus {
	readonly socket: string;
	readonly process: ProcessInfo | undefined;
	/** The reason why HAProxy cannot be reached or does not have the desired state. */
	readonly error: string | undefined;
	/** The number of times a new process was found behind the socket and its servers were restored. */
	readonly restored: number;
	readonly commands: number;
	/** Backends and servers (`api`, `api/s1`) that the running process will only have after a reload. */
	readonly missingItems: readonly string[];
}

export interface TargetSettings {
	/** Name of the socket in messages. */
	readonly socket: string;
	readonly clock: Clock;
	readonly log: Logger;
	/** Sends one command and returns the reply. Fails if HAProxy does not reply. */
	readonly ask: (command: string) => Promise<string>;
	/**
	 * Set if `ask` keeps its connection until this is called. A whole pass then reaches one process, and begins by
	 * checking which one that is.
	 */
	readonly disconnect?: () => void;
	/** How often to check whether the process is still the same. */
	readonly pollMs: number;
	/**
	 * If set, polls at this longer interval while the program is idle. It is meant for callers that learn about reloads
	 * in another way.
	 */
	readonly idle?: { readonly activity: Activity; readonly pollMs: number };
	/** Returns the desired state of each backend, by name. */
	readonly goals: () => ReadonlyMap<string, BackendGoal>;
	/** Returns the servers that we do not manage, by backend. Called when a new process is found. */
	readonly others?: (backends: readonly string[], pid: number) => Promise<ReadonlyMap<string, ReadonlySet<string>>>;
	/** Called when a new process is found behind the socket, including the first one. */
	readonly onProcess?: (info: ProcessInfo, features: Features, servers: ServersByBackend) => void;
	/** Called when the backend has reached the state of this generation. */
	readonly onApplied?: (backend: string, generation: number) => void;
	/** Called with HAProxy's reply when a server could not be added. */
	readonly onAddRefused?: (backend: string, reply: string) => void;
	/** Called when HAProxy cannot be reached or does not have the desired state. `status` returns the reason. */
	readonly onFailed?: (error: unknown) => void;
	/** Called in each pass before the goals are read. It may send additional commands. */
	readonly beforeServers?: () => Promise<void>;
	/** Called in each pass after the goals have been applied. It may send additional commands. */
	readonly afterServers?: () => Promise<void>;
	/**
	 * Whether a reload command is available. Without one, a weight that cannot be changed at runtime keeps its old value.
	 */
	readonly canReload: boolean;
	/**
	 * Called after each successful pass with the items that the process lacks. While a requested reload may still be in
	 * progress, it is called only if there are none.
	 */
	readonly onPass?: (missingItems: readonly string[]) => void;
	/** The number of polls after which the full state is compared, to undo manual changes (default: 3). */
	readonly pollsPerComparison?: number | undefined;
	/** How long an unneeded server stays in maintenance before it is removed (default: 15 seconds). */
	readonly removalDelayMs?: number;
	/** If set, failures and new processes are logged only at debug level, because the caller reports what matters. */
	readonly isQuiet?: boolean;
}

/**
 * Keeps the servers of one HAProxy in sync with the goals, which are the desired states of its backends.
 *
 * It works in passes, each of which applies the goals that have changed. Every `pollMs`, a pass also polls HAProxy to
 * detect whether a reload or restart has replaced the process, in which case all servers are restored.
 */
export interface Target {
	/** Starts polling. `goals` may still be empty. */
	start(): void;
	/** Requests a pass. `backend` is the backend whose goal has changed, if any. */
	wake(backend?: string): void;
	/** Requests a pass, and resolves when it has succeeded or failed. */
	sync(): Promise<void>;
	/**
	 * Called after a reload was requested. Checks the process immediately, and then frequently until a new process
	 * replies.
	 */
	notifyReloaded(): void;
	/** Reads the backends again, and treats the process as new if they differ. Compares all servers, too. */
	recheckBackends(): void;
	/**
	 * Whether `notifyReloaded` has been called and the process has not been checked since. If so, the current pass may be
	 * working with outdated information about the previous process.
	 */
	readonly isCheckDue: boolean;
	status(): TargetStatus;
	/** Resolves when no command is in progress. */
	close(): Promise<void>;
}

/** The other polls only check the process. */
const pollsPerComparisonDefault = 3;
/** With many backends, full comparisons are spaced out so that they average this many backends per poll. */
const backendsPerPoll = 100;
/**
 * Reading a single backend costs as much as reading this many backends as part of the full state. It determines when to
 * read the full state instead of the changed backends.
 */
const backendsPerRead = 20;
/**
 * How long a server stays in maintenance before it is removed. A request that waits for its retry still points to the
 * server that failed, but `del server` does not count it. The retry then writes to freed memory, which can crash
 * HAProxy. The delay covers a connect timeout of 10 seconds and the pause of one second before the retry.
 */
const removalDelayMsDefault = 15_000;
/** Maximum number of servers that are removed in one poll. */
const removalsMax = 50;
/**
 * After a reload, the socket is polled every `handoverPauseMs` until the new process takes over, for at most
 * `handoverMs`.
 */
const handoverPauseMs = 50;
const handoverMs = 10_000;

export function createTarget(settings: TargetSettings): Target {
	return new PolledTarget(settings);
}

class PolledTarget implements Target {
	readonly #settings: TargetSettings;
	readonly #process: RunningProcess;
	readonly #backends = new Map<string, TargetBackend>();
	/** Backends whose goals have changed. */
	readonly #dirty = new Set<string>();
	/** Whether the next pass must compare all backends. */
	#isAllDirty = true;
	#isPassDue = false;
	/** The callers of `sync` whose pass has not begun. */
	readonly #syncs: (() => void)[] = [];
	#isCheckDue = false;
	#pollsSinceComparison = 0;
	#nextPollAtMs = Number.NEGATIVE_INFINITY;
	/**
	 * The end of the handover, which is the period after a reload request in which a new process is expected to take
	 * over.
	 */
	#handoverUntilMs = Number.NEGATIVE_INFINITY;
	#restoreCount = 0;
	#error: string | undefined;
	#isClosed = false;
	/** Interrupts the pause between two passes. */
	#pauseAbort = new AbortController();
	#running: Promise<void> | undefined;

	constructor(settings: TargetSettings) {
		this.#settings = settings;
		this.#process = new RunningProcess(settings);
	}

	start(): void {
		this.#running ??= this.#run();
	}

	async #run(): Promise<void> {
		const { clock, pollMs, idle } = this.#settings;

		while (!this.#isClosed) {
			const syncs = this.#syncs.splice(0);
			let pauseMs = pollMs;
			try {
				await this.#runPass();
				if (this.#error !== undefined) this.#log("info", "the servers are now in sync");
				this.#error = undefined;
				pauseMs = Math.max(0, this.#nextPollAtMs - clock.monotonicMs());
			} catch (thrown) {
				this.#handleFailure(thrown);
				if (errorCode(thrown) === "HAPROXY_STOPPING") pauseMs = handoverPauseMs;
			}
			this.#settings.disconnect?.();
			for (const resolve of syncs) resolve();

			// While a reload is in progress, poll frequently, so that the new process gets its servers as soon as possible.
			if (clock.monotonicMs() < this.#handoverUntilMs) {
				pauseMs = Math.min(pauseMs, handoverPauseMs);
				this.#nextPollAtMs = Number.NEGATIVE_INFINITY;
			} else if (this.#handoverUntilMs > 0 && this.#error === undefined) this.#endHandover();

			const hasWorkNow = this.#hasPendingWork() && this.#error === undefined;
			if (this.#isClosed || hasWorkNow || this.#syncs.length > 0) continue;

			this.#pauseAbort = new AbortController();
			if (idle === undefined) {
				await pause(pauseMs, clock, this.#pauseAbort.signal);
				// A timer can fire slightly early. Its pass must count as the poll, or another one would follow at once.
				if (!this.#pauseAbort.signal.aborted) this.#nextPollAtMs = Number.NEGATIVE_INFINITY;
			} else {
				// A manual change of a server causes no event.
				const dueInMs = untilNextTickMs(idle.pollMs, clock);
				await idle.activity.pause(pauseMs, this.#pauseAbort.signal, { dueInMs });
			}
		}
	}

	/** Checks the process if a poll is due, and brings all changed backends to their goals. Error: `HAPROXY_REFUSED`. */
	async #runPass(): Promise<void> {
		const { clock, goals: currentGoals, pollMs, idle, beforeServers, onPass } = this.#settings;
		const { pollsPerComparison = pollsPerComparisonDefault } = this.#settings;

		const isPollDue = this.#process.info === undefined || this.#isCheckDue || clock.monotonicMs() >= this.#nextPollAtMs;
		this.#isCheckDue = false;
		const found = isPollDue || this.#settings.disconnect !== undefined ? await this.#checkProcess() : undefined;

		if (isPollDue) {
			this.#nextPollAtMs = clock.monotonicMs() + pollMs;

			this.#pollsSinceComparison++;
			// Idle polls are rare, so each of them may compare the full state.
			const pollsMin = idle?.activity.isIdle ? 1 : pollsPerComparison;
			const isComparisonDue = this.#pollsSinceComparison >= Math.max(pollsMin, this.#backends.size / backendsPerPoll);
			if (isComparisonDue) {
				this.#pollsSinceComparison = 0;
				this.#isAllDirty = true;
			}
		}

		this.#isPassDue = false;
		await beforeServers?.();

		const goals = currentGoals();
		for (const name of this.#backends.keys()) if (!goals.has(name)) this.#backends.delete(name);
		const names = this.#isAllDirty ? [...goals.keys()] : [...this.#dirty].filter((name) => goals.has(name));
		this.#isAllDirty = false;
		this.#dirty.clear();

		// The servers of a new process are not read again if no other command or process can have come in between.
		const isFoundCurrent = this.#settings.disconnect !== undefined && beforeServers === undefined;
		let rejection: string | undefined;
		try {
			rejection = await this.#convergeBackends(names, isFoundCurrent ? found : undefined);
			await this.#settings.afterServers?.();
			if (isPollDue) await this.#removeUnused();
		} catch (thrown) {
			this.#isAllDirty = true;
			throw thrown;
		}

		const missingItems = this.#collectMissingItems();
		// Do not report missing items while a reload is in progress, because the new process may have them.
		const isMissingFinal = missingItems.length > 0 && clock.monotonicMs() >= this.#handoverUntilMs;

		if (rejection === undefined) {
			if (missingItems.length === 0 || isMissingFinal) onPass?.(missingItems);
			return;
		}

		this.#isAllDirty = true;
		throw new DiscoError("HAPROXY_REFUSED", rejection);
	}

	/**
	 * Checks whether a new process has taken over the socket. If so, forgets what was learned about the old one, marks
	 * all backends for comparison, and returns its servers.
	 */
	async #checkProcess(): Promise<ServersByBackend | undefined> {
		const isFirst = this.#process.info === undefined;
		const servers = await this.#process.detectNewProcess();
		const { info, features } = this.#process;
		if (servers === undefined || info === undefined) return undefined;

		this.#isAllDirty = true;
		this.#handoverUntilMs = Number.NEGATIVE_INFINITY;
		for (const backend of this.#backends.values()) backend.reset();

		if (!isFirst) {
			this.#restoreCount++;
			this.#log("info", `found a new process (pid ${info.pid}); restoring its servers`);
		}

		this.#settings.onProcess?.(info, features, servers);
		return servers;
	}

	/** Brings these backends to their goals. `found` has servers that were just read. Returns the first error, if any. */
	async #convergeBackends(names: readonly string[], found: ServersByBackend | undefined): Promise<string | undefined> {
		const known = names.filter((name) => this.#process.hasBackend(name));
		for (const name of names) if (!this.#process.hasBackend(name)) this.#getOrCreateBackend(name).markMissing();
		if (known.length === 0) return undefined;

		const readsIndividually = names.length <= Math.max(1, this.#backends.size / backendsPerRead);
		const allServers = found ?? (readsIndividually ? undefined : await this.#process.servers());

		let rejection: string | undefined;
		for (const name of known) {
			const servers = allServers ?? (await this.#process.servers(name));
			const backendRejection = await this.#getOrCreateBackend(name).converge(servers.get(name) ?? []);
			rejection ??= backendRejection;
		}

		return rejection;
	}

	#getOrCreateBackend(name: string): TargetBackend {
		const { socket, clock, log, canReload, goals, onApplied, onAddRefused } = this.#settings;
		const known = this.#backends.get(name);
		if (known !== undefined) return known;

		const backend = new TargetBackend({
			name,
			process: this.#process,
			socket,
			clock,
			log,
			canReload,
			goal: () => goals().get(name),
			onApplied: (generation) => onApplied?.(name, generation),
			onAddRefused: (reply) => onAddRefused?.(name, reply),
		});

		this.#backends.set(name, backend);
		return backend;
	}

	async #removeUnused(): Promise<void> {
		const { removalDelayMs = removalDelayMsDefault } = this.#settings;
		const unused = [...this.#backends.values()]
			.filter(({ hasUnneeded }) => hasUnneeded)
			.flatMap((backend) => backend.removable(removalDelayMs).map((server) => ({ backend, server })));

		for (const { backend, server } of unused.slice(0, removalsMax)) {
			// Pending changes are more urgent than removals.
			if (this.#hasPendingWork()) return;
			await backend.remove(server);
		}
	}

	#handleFailure(thrown: unknown): void {
		const message = errorMessage(thrown);

		// If HAProxy has never replied, this is logged only as information, because disco-template may be started before
		// HAProxy, or may start HAProxy itself.
		const isNotStarted = this.#process.info === undefined && errorCode(thrown) === "HAPROXY_UNREACHABLE";
		if (this.#error !== message) this.#log(isNotStarted ? "info" : "warn", message);

		this.#error = message;
		this.#nextPollAtMs = Number.NEGATIVE_INFINITY;
		this.#settings.onFailed?.(thrown);
	}

	#log(level: "info" | "warn", message: string): void {
		const { log, socket, isQuiet } = this.#settings;
		log[isQuiet === true ? "debug" : level](`haproxy at ${socket}: ${message}`);
	}

	/** Stops waiting for a new process after a reload, and warns if the old one is still replying. */
	#endHandover(): void {
		this.#handoverUntilMs = Number.NEGATIVE_INFINITY;

		// A recently started process is the new one, which was found before the reload command finished, so there is
		// nothing to warn about.
		if ((this.#process.info?.uptimeS ?? 0) * 1000 <= handoverMs + startToleranceMs) return;
		this.#log(
			"warn",
			"the old process is still responding after the reload command; does the command reload this HAProxy?",
		);
	}

	#hasPendingWork(): boolean {
		return this.#isPassDue || this.#dirty.size > 0;
	}

	#collectMissingItems(): readonly string[] {
		return [...this.#backends.values()]
			.filter(({ missingItems }) => missingItems.length > 0)
			.flatMap(({ missingItems }) => missingItems);
	}

	wake(backend?: string): void {
		if (backend === undefined) this.#isPassDue = true;
		else this.#dirty.add(backend);
		// Without a reason, Node would create an error with a stack trace.
		this.#pauseAbort.abort("woken");
	}

	async sync(): Promise<void> {
		if (this.#isClosed) return;
		this.wake();
		await new Promise<void>((resolve) => this.#syncs.push(resolve));
	}

	get isCheckDue(): boolean {
		return this.#isCheckDue;
	}

	recheckBackends(): void {
		this.#process.doubtBackends();
		this.#isAllDirty = true;
		this.#nextPollAtMs = Number.NEGATIVE_INFINITY;
		this.wake();
	}

	notifyReloaded(): void {
		this.#isCheckDue = true;
		this.#isAllDirty = true;
		this.#nextPollAtMs = Number.NEGATIVE_INFINITY;
		this.#handoverUntilMs = this.#settings.clock.monotonicMs() + handoverMs;
		this.#pauseAbort.abort();
	}

	status(): TargetStatus {
		const { info, commands } = this.#process;
		return {
			socket: this.#settings.socket,
			process: info,
			error: this.#error,
			restored: this.#restoreCount,
			commands,
			missingItems: this.#collectMissingItems(),
		};
	}

	async close(): Promise<void> {
		this.#isClosed = true;
		this.#pauseAbort.abort();
		await this.#running;
		for (const resolve of this.#syncs.splice(0)) resolve();
	}
}
