import { readFile } from "node:fs/promises";
import type { Client } from "../../client/index.ts";
import type { Clock, Random } from "../../lib/env/index.ts";
import { DiscoError, errorMessage } from "../../lib/errors.ts";
import {
	formatSocketAddress,
	nodeHaproxyClient,
	PromptConnection,
	type SocketAddress,
} from "../../lib/haproxy/index.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { HaproxyBackendConfig, HaproxyConfig } from "../config/index.ts";
import type { Dependency, ServiceInstanceRecord } from "../dependencies/index.ts";
import { bytesToText } from "../gotmpl/index.ts";
import { followInstances } from "./catalog.ts";
import { type ExistingServers, readExistingServers, type Socket } from "./existing-servers.ts";
import { ProtectionFilter } from "./protection.ts";
import { type AppliedChange, PublishedBackend, type ServerLines } from "./published-backend.ts";
import { createReloader, type Reloader } from "./reloader.ts";
import { findUnmanagedServers } from "./section.ts";
import { type Server, takesRequests } from "./server.ts";
import { instancesDependency, namedInstancesDependency } from "./service-name.ts";
import type { HaproxyStatus, SocketStatus } from "./status.ts";
import { createTarget, type Target, type TargetSettings, type TargetStatus } from "./target.ts";
import type { BackendGoal } from "./target-backend.ts";
import { createWaiters, type Waiters } from "./waiters.ts";

export interface DriverDependencies {
	readonly client: Client;
	readonly clock: Clock;
	readonly random: Random;
	readonly log: Logger;
	readonly waitMs: number;
	/**
	 * If set, the driver only reads from HAProxy and never sends commands that change its state (`-dry`, `-no-commands`).
	 */
	readonly passive: boolean;
	/** Set if the program exits after one rendering (`-once`). The first result is then accepted even if it is empty. */
	readonly once: boolean;
	/** Called when every HAProxy has applied a change. The change's `receivedMs` comes from the clock's `monotonicMs`. */
	readonly onApplied?: (change: AppliedChange) => void;
	/** Reloads the HAProxy processes of this block; undefined if no reload command is configured. */
	readonly reload: (() => Promise<void>) | undefined;
	/**
	 * Set if there is no `haproxy` block. The follower learns the result of each attempt to update HAProxy, and is
	 * responsible for messages and reloads.
	 */
	readonly follower?: {
		readonly pollsPerComparison: number;
		readonly onPass: (missingItems: readonly string[]) => void;
		readonly onFailed: (socket: string, error: unknown) => void;
	};
}

/**
 * Keeps the HAProxy processes of one `haproxy` block up to date.
 *
 * It watches the service of each backend and publishes the resulting servers in two forms: as a goal that one `Target`
 * per socket applies through the Runtime API, and as server lines for the template that writes the configuration file.
 */
export interface Driver {
	readonly config: HaproxyConfig;
	start(): void;
	/**
	 * Adds a backend that a template has declared, and removes it when `signal` is aborted. The backend watches the
	 * service with exactly this name, and uses the settings of the block's first backend. It leaves out instances with a
	 * protected route.
	 */
	declare(backend: string, service: string, signal: AbortSignal): void;
	/** Replaces the sockets of the configuration. */
	useSockets(addresses: readonly SocketAddress[]): void;
	/** Makes all present and future backends use slots. */
	useSlots(reason: string): void;
	/**
	 * Waits until a backend's server lines are newer than `version`, and returns them. Returns undefined after `waitMs`
	 * or when `signal` is aborted.
	 */
	lines(backend: string, version: number, waitMs: number, signal: AbortSignal): Promise<ServerLines | undefined>;
	/**
	 * Returns the reason why a backend has no server lines yet. Returns undefined if it has them, or does not belong to
	 * this block.
	 */
	waitsFor(backend: string): string | undefined;
	/** Called before this text is written to HAProxy's configuration file. */
	beforeConfigWrite(text: string): void;
	/** Called after HAProxy has been reloaded. */
	notifyReloaded(): void;
	/** Resolves when every reachable HAProxy has the latest state, or after `timeoutMs`. */
	settled(timeoutMs: number): Promise<void>;
	status(): HaproxyStatus;
	close(): Promise<void>;
}

/** Creates the driver of a `haproxy` block. Error: `DEPENDENCY_FORMAT` (a backend's `service`). */
export function createDriver(config: HaproxyConfig, deps: DriverDependencies): Driver {
	return new BlockDriver(config, deps);
}

class BlockDriver implements Driver {
	readonly config: HaproxyConfig;
	readonly #deps: DriverDependencies;
	/** Whether disco-template writes the server lines in HAProxy's configuration file. */
	readonly #writesServerLines: boolean;
	#sockets: readonly Socket[] = [];
	readonly #backends = new Map<string, PublishedBackend>();
	/** The goal of each backend whose instances are known. */
	readonly #goals = new Map<string, BackendGoal>();
	#targets: readonly Target[] = [];
	#areTargetsStarted = false;
	#slotsReason: string | undefined;
	readonly #protection: ProtectionFilter;
	/** For each declared backend, a function that filters its latest instances again. */
	readonly #protectionListeners = new Map<PublishedBackend, () => void>();
	readonly #reloader: Reloader;
	readonly #waiters: Waiters;
	readonly #abort = new AbortController();
	/** Whether the HAProxy at each socket can add servers. */
	readonly #canAddBySocket = new Map<string, boolean>();
	/** One cleanup function for each backend that a template has declared. */
	readonly #declaredCleanups = new Set<() => void>();
	/** Background work that `close` waits for, such as the loops that watch the backends' services. */
	readonly #backgroundTasks = new Set<Promise<void>>();
	/** The servers that existed at startup. */
	#existingServers: Promise<ExistingServers> | undefined;
	/**
	 * The servers that we do not manage in the last rendered file. Backends that are declared after the first rendering
	 * are new, so they adopt no servers.
	 */
	#renderedOthers: ExistingServers["others"] | undefined;

	constructor(config: HaproxyConfig, deps: DriverDependencies) {
		const { clock, log } = deps;
		this.config = config;
		this.#deps = deps;
		this.#writesServerLines = config.file !== undefined;

		for (const backend of config.backends) this.#addBackend(backend, instancesDependency(backend.service));

		this.#waiters = createWaiters(clock);
		this.#reloader = createReloader({
			config,
			clock,
			log,
			reload: deps.reload,
			requiredLines: (missingItems) => this.#serverLinesFor(missingItems),
			onReloaded: () => {
				for (const target of this.#targets) target.notifyReloaded();
			},
		});

		const onError = (message: string | undefined) => {
			if (message === undefined) return;
			for (const backend of this.#protectionListeners.keys()) {
				if (backend.lines === undefined) backend.setCatalogError(message);
			}
		};
		this.#protection = new ProtectionFilter({ ...deps, signal: this.#abort.signal, onError }, () => {
			for (const update of this.#protectionListeners.values()) update();
		});

		this.useSockets(config.sockets);
	}

	useSockets(addresses: readonly SocketAddress[]): void {
		const sockets = addresses.map((address) => ({
			name: formatSocketAddress(address),
			address,
			ask: (command: string) => nodeHaproxyClient.ask(address, command, this.config.timeoutMs),
		}));
		const listNames = (list: readonly Socket[]) => list.map(({ name }) => name).join("\n");
		if (this.#abort.signal.aborted || listNames(sockets) === listNames(this.#sockets)) return;

		for (const target of this.#targets) this.#runInBackground(target.close());
		this.#canAddBySocket.clear();
		this.#sockets = sockets;
		this.#targets = sockets.map((socket) => createTarget(this.#targetSettings(socket)));

		for (const backend of this.#backends.values()) backend.awaitSockets();
		if (this.#areTargetsStarted) for (const target of this.#targets) target.start();
	}

	useSlots(reason: string): void {
		this.#slotsReason = reason;
		for (const backend of this.#backends.values()) if (backend.desired.disableAdding(reason)) this.#publish(backend);
	}

	#targetSettings({ name: socket, address, ask }: Socket): TargetSettings {
		const { clock, log, reload, follower } = this.#deps;
		const isCurrent = () => this.#sockets.some(({ name }) => name === socket);
		const connection = follower && new PromptConnection(address, clock, this.config.timeoutMs);

		return {
			socket,
			clock,
			log,
			ask,
			...(connection && { ask: (command) => connection.ask(command), disconnect: () => connection.close() }),
			pollMs: this.config.pollMs,
			goals: () => this.#goals,
			others: async () => findUnmanagedServers(await this.#fileText()),

			onServers: (servers) => {
				// If we do not write the server lines, the running HAProxy is the only source for the slots that exist.
				if (this.#writesServerLines) return;
				for (const backend of this.#backends.values()) {
					backend.desired.adopt(servers.get(backend.config.name), undefined, this.#canAdd());
					this.#publish(backend);
				}
			},

			onProcess: (info, { addsServers }) => {
				this.#canAddBySocket.set(socket, addsServers);
				this.#reloader.processChanged(socket);
				log.debug(`haproxy at ${socket}: version ${info.version}, pid ${info.pid}`);

				for (const backend of this.#backends.values()) {
					if (backend.desired.setAddsServers(this.#canAdd() ?? false)) this.#publish(backend);
				}
			},

			onApplied: (name, generation) => {
				if (this.#backends.get(name)?.recordApplied(socket, generation) === true) this.#waiters.wake();
			},

			onAddRefused: (name, reply) => {
				const backend = this.#backends.get(name);
				const reason = `HAProxy refused to add a server to this backend: ${reply}`;
				if (backend?.desired.disableAdding(reason) !== true) return;

				log.warn(`haproxy backend ${name}: switching to slots, because HAProxy refused to add a server: ${reply}`);
				this.#publish(backend);
			},

			onFailed: (error) => {
				if (isCurrent()) follower?.onFailed(socket, error);
				this.#waiters.wake();
			},

			onPass: (missingItems) => {
				if (isCurrent()) follower?.onPass(missingItems);
			},

			isQuiet: follower !== undefined,
			pollsPerComparison: follower?.pollsPerComparison,
			canReload: reload !== undefined || follower !== undefined,
			onMissingItems: (missingItems) => void this.#reloader.reloadIfNeeded(socket, missingItems),
		};
	}

	/** Returns whether every HAProxy can add servers; undefined if none has replied yet. */
	#canAdd(): boolean | undefined {
		return this.#canAddBySocket.size === 0 ? undefined : [...this.#canAddBySocket.values()].every((can) => can);
	}

	/** Passes the new state of a backend on to the sockets and to the template that writes the configuration file. */
	#publish(backend: PublishedBackend): void {
		const { name } = backend.config;
		if (this.#backends.get(name) !== backend) return;

		const hasNewGoal = backend.publish();
		if (backend.goal !== undefined) this.#goals.set(name, backend.goal);
		if (hasNewGoal && !this.#deps.passive) for (const target of this.#targets) target.wake(name);
		this.#waiters.wake();
	}

	/**
	 * Returns the server lines of the backends that these missing items belong to. An item is a backend (`api`) or a
	 * server (`api/s1`).
	 */
	#serverLinesFor(missingItems: readonly string[]): readonly string[] {
		const names = new Set(missingItems.map((entry) => entry.split("/")[0] ?? ""));
		return [...this.#backends].flatMap(([name, { lines }]) =>
			names.has(name) && lines !== undefined ? [lines.text] : [],
		);
	}

	/**
	 * Returns the contents of HAProxy's configuration file; empty if it does not exist or is not written by
	 * disco-template.
	 */
	async #fileText(): Promise<string> {
		return this.config.file === undefined ? "" : readFile(this.config.file).then(bytesToText, () => "");
	}

	#addBackend(config: HaproxyBackendConfig, dependency: Dependency): PublishedBackend {
		const { clock, log, onApplied, follower } = this.#deps;
		const backend = new PublishedBackend({
			config,
			dependency,
			owned: this.#writesServerLines,
			allowsHostNames: follower !== undefined,
			sockets: () => this.#sockets.map(({ name }) => name),
			clock,
			log,
			onApplied,
		});
		if (this.#slotsReason !== undefined) backend.desired.disableAdding(this.#slotsReason);

		this.#backends.set(config.name, backend);
		this.#goals.delete(config.name);
		return backend;
	}

	start(): void {
		if (this.#existingServers !== undefined) return;

		this.#existingServers = readExistingServers(this.#sockets, () => this.#fileText(), this.#deps.log);
		for (const backend of this.#backends.values())
			this.#adoptAndWatch(backend, this.#existingServers, this.#abort.signal);

		this.#runInBackground(
			this.#existingServers.then(() => {
				this.#areTargetsStarted = !this.#deps.passive;
				if (this.#areTargetsStarted) for (const target of this.#targets) target.start();
			}),
		);
	}

	declare(name: string, service: string, signal: AbortSignal): void {
		if (signal.aborted) return;
		this.start();
		const backend = this.#addBackend({ ...this.config.declared, name, service }, namedInstancesDependency(service));

		const removal = new AbortController();
		const remove = () => {
			removal.abort();
			signal.removeEventListener("abort", remove);
			this.#declaredCleanups.delete(remove);
			this.#protectionListeners.delete(backend);

			// The same backend name may have been declared again for another service, and that newer backend must not be
			// removed.
			if (this.#backends.get(name) !== backend) return;
			this.#backends.delete(name);
			this.#goals.delete(name);
		};

		signal.addEventListener("abort", remove);
		this.#declaredCleanups.add(remove);
		this.#adoptAndWatch(
			backend,
			this.#renderedOthers === undefined ? this.#existingServers : undefined,
			removal.signal,
		);
	}

	/** Adopts a backend's existing servers, and then watches its service until `signal` is aborted. */
	#adoptAndWatch(
		backend: PublishedBackend,
		existingServers: Promise<ExistingServers> | undefined,
		signal: AbortSignal,
	): void {
		const { name } = backend.config;
		this.#runInBackground(
			Promise.resolve(existingServers).then((found) => {
				const running = found?.running?.servers.get(name);
				const section = found?.sections.get(name);
				backend.desired.reserve((found?.others ?? this.#renderedOthers)?.get(name) ?? new Set());
				backend.desired.adopt(running, section, this.#canAdd() ?? found?.running?.addsServers);

				const servers: readonly Server[] = running ?? section?.servers ?? [];
				return this.#watchService(backend, servers.some(takesRequests), signal);
			}),
		);
	}

	/** Tracks background work, so that `close` can wait for it, and logs any failure. */
	#runInBackground(work: Promise<void>): void {
		const task = work
			.catch((error: unknown) => this.#deps.log.error(`haproxy: ${errorMessage(error)}`))
			.finally(() => this.#backgroundTasks.delete(task));
		this.#backgroundTasks.add(task);
	}

	#watchService(backend: PublishedBackend, hadServers: boolean, signal: AbortSignal): Promise<void> {
		const { client, clock, random, log, waitMs, once, passive, follower } = this.#deps;
		// A backend with a block of its own serves whatever service the user has named there.
		const isFiltered = !this.config.backends.includes(backend.config);

		const update = (records: readonly ServiceInstanceRecord[], index: number) => {
			const allowed = isFiltered ? this.#protection.filter(records) : { records, leftOut: [] };
			if (allowed === undefined) return;
			backend.setInstances(allowed, index);
			this.#publish(backend);
		};

		return followInstances({
			client,
			clock,
			random,
			waitMs,
			dependency: backend.dependency,
			emptyHoldMs: backend.config.emptyHoldMs,
			// Holding back an empty first result delays the whole file, so only a long-running block does it.
			hadServers: hadServers && !once && !passive && follower === undefined,
			signal,
			onInstances: (records, index) => {
				if (follower !== undefined && backend.lines === undefined && records.length === 0) {
					const { name, service } = backend.config;
					log.warn(
						`haproxy backend ${name}: no service is named ${JSON.stringify(service)} yet; a tag needs a haproxy block`,
					);
				}

				if (isFiltered && !signal.aborted) this.#protectionListeners.set(backend, () => update(records, index));
				update(records, index);
			},
			onError: (message) => backend.setCatalogError(message),
			onHeld: () => backend.recordHeldResult(),
		});
	}

	async lines(name: string, version: number, waitMs: number, signal: AbortSignal): Promise<ServerLines | undefined> {
		const backend = this.#backends.get(name);
		if (backend === undefined) {
			throw new DiscoError("HAPROXY_BACKEND_UNKNOWN", `no haproxy block defines backend "${name}"`);
		}

		const newerLines = () => {
			const { lines } = backend;
			return lines !== undefined && lines.version > version ? lines : undefined;
		};

		await this.#waiters.until(() => newerLines() !== undefined, waitMs, signal);
		return newerLines();
	}

	waitsFor(name: string): string | undefined {
		return this.#backends.get(name)?.waitsFor();
	}

	beforeConfigWrite(text: string): void {
		const others = findUnmanagedServers(text);
		this.#renderedOthers = others;
		for (const [name, backend] of this.#backends) {
			if (backend.desired.reserve(others.get(name) ?? new Set())) this.#publish(backend);
		}
	}

	notifyReloaded(): void {
		this.#reloader.notifyReloaded();
	}

	async settled(timeoutMs: number): Promise<void> {
		if (this.#deps.passive) return;

		const isSettled = () => {
			const failed = this.#targets.map((target) => target.status()).filter(({ error }) => error !== undefined);
			const unreachable = new Set(failed.map(({ socket }) => socket));
			return [...this.#backends.values()].every((backend) => backend.isSettled(unreachable));
		};

		await this.#waiters.until(isSettled, timeoutMs, this.#abort.signal);
	}

	status(): HaproxyStatus {
		return {
			File: this.config.file ?? null,
			Reloads: this.#reloader.count(),
			Sockets: this.#targets.map((target) => socketStatus(target.status())),
			Backends: [...this.#backends.values()].map((backend) => backend.status()),
		};
	}

	async close(): Promise<void> {
		this.#abort.abort();
		for (const remove of this.#declaredCleanups) remove();
		this.#waiters.wake();
		const closing = this.#targets.map((target) => target.close());
		await Promise.all([...this.#backgroundTasks, ...closing, this.#protection.closed()]);
	}
}

function socketStatus({ socket, process, error, restored, commands, missingItems }: TargetStatus): SocketStatus {
	return {
		Socket: socket,
		Version: process?.version ?? null,
		Pid: process?.pid ?? null,
		UptimeSeconds: process?.uptimeS ?? null,
		Restored: restored,
		Commands: commands,
		Lacking: missingItems,
		Error: error ?? null,
	};
}
