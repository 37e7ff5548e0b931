import { isLacking } from "../../lib/apply/applier.ts";
import type { Observation } from "../../lib/apply/steps.ts";
import type { Timer } from "../../lib/env/index.ts";
import { DiscoError, errorMessage } from "../../lib/errors.ts";
import { formatSocketAddress, type SocketAddress } from "../../lib/haproxy/index.ts";
import type { HaproxyBackendConfig, HaproxyConfig } from "../config/index.ts";
import { BackendPool, type FileVersion } from "./backend-pool.ts";
import { Connection } from "./connection.ts";
import { type ConfigFile, parseConfigFile } from "./file-layout.ts";
import type { LoadedStructure } from "./loaded-mark.ts";
import { OutdatedCopy } from "./outdated-copy.ts";
import type { PublishedBackend } from "./published-backend.ts";
import { type Phase, ReloadState, type Trouble } from "./reload-state.ts";
import type { ServersByBackend } from "./running-process.ts";
import { type FoundSection, joinFile, parseSectionServers } from "./section.ts";
import { reloadsWarning, ServerLines } from "./server-lines.ts";
import type { Destination, DriverAccess, DriverDependencies } from "./settings.ts";
import { type HaproxyStatus, isApplied } from "./status.ts";
import { createWaiters, type Waiters } from "./waiters.ts";

/** How long after its `wait` a template may take to write new servers. They are then written into its previous text. */
const rewriteDelayMs = 1_000;
/** A retry of `-exec` waits only briefly, because it delays all templates. A later process is still noticed. */
const execRetryTimeoutMs = 1_000;

/** `unstarted` means that no HAProxy has replied and no reload has run, as after a reboot. */
type Sighting = Observation | "unstarted";

/**
 * Makes the HAProxy processes of one file behave like a fresh start from the version that they have accepted. A process
 * has loaded the version that was on the disk when it first replied, and follows the services that this version names.
 * A `haproxy` block supplies the sockets, which otherwise come from the file.
 */
export class Driver {
	readonly lines: ServerLines;
	readonly destination: Destination | undefined;
	/** If not set, the running HAProxy is left alone, and the file is treated like any other. */
	readonly isActive: boolean;
	readonly hasBlock: boolean;
	readonly #config: HaproxyConfig;
	readonly #deps: DriverDependencies;
	readonly #pool: BackendPool;
	readonly #state: ReloadState;
	readonly #mark: ReturnType<DriverAccess["openMark"]>;
	readonly #waiters: Waiters;
	readonly #copy: OutdatedCopy;
	readonly #abort = new AbortController();
	/** The backend that each watch of a template reads, until its signal is aborted. */
	readonly #readers = new Map<AbortSignal, PublishedBackend>();
	#started: Promise<void> | undefined;
	#connections: readonly Connection[] = [];
	#disk: FileVersion = { file: parseConfigFile(""), backends: new Map() };
	/** The file that is about to be written, or else the one on the disk. */
	#newest = this.#disk.file;
	/** The mark of an earlier run, while we start. */
	#inherited: LoadedStructure | undefined;
	#rewriteTimer: Timer | undefined;
	#isRewriteDue = false;
	#hasReportedTrouble = false;
	#hasSettled = false;
	#reloads = 0;
	/** What the runner has last been woken for. */
	#lastSighting: Sighting = "unknown";

	constructor(
		config: HaproxyConfig,
		destination: Destination | undefined,
		blocks: ReadonlyMap<string, HaproxyBackendConfig>,
		deps: DriverDependencies,
	) {
		const { clock, log, once, passive } = deps;
		const hasBlock = config.sockets.length > 0;
		this.destination = destination;
		this.isActive = !passive && (hasBlock || (!once && destination !== undefined));
		this.#config = config;
		this.#deps = deps;
		this.hasBlock = hasBlock;
		this.#state = new ReloadState(clock);
		this.#mark = deps.access.openMark(config.file ?? "");
		this.#waiters = createWaiters(clock);
		this.#copy = new OutdatedCopy(deps.access.readFile);

		this.#pool = new BackendPool({
			...deps,
			config,
			blocks,
			signal: this.#abort.signal,
			allowsHostNames: !hasBlock,
			holdsFirstResult: hasBlock && !once && !passive,
			onChange: (backend) => {
				this.#scheduleRewrite();
				return Promise.all(this.#connections.map((connection) => connection.update(backend)));
			},
		});

		// Slots are useless without the Runtime API. Without a reload, a backend keeps the form that HAProxy has loaded.
		const allowsSlots = (isDynamic: boolean) =>
			(hasBlock || this.isActive) && (!isDynamic || destination?.reloadedBy !== undefined);
		this.lines = new ServerLines({ config, blocks, log, allowsSlots, pool: this.#pool, disk: () => this.#disk });
	}

	/** Begins to follow the existing file, whether or not the template can be rendered. */
	start(): Promise<void> {
		this.#started ??= this.#start();
		return this.#started;
	}

	async #start(): Promise<void> {
		const file = this.#readFile();
		this.#inherited = this.isActive && this.destination !== undefined ? this.#mark.read() : undefined;

		this.#newest = this.#inherited?.structure ? parseConfigFile(this.#inherited.structure) : file;
		this.#connect();
		await this.#sync();
		if (this.#inherited !== undefined) this.#state.written("newStructure");
		this.#inherited = undefined;
		this.#setDisk(file);
	}

	/** Returns whether an HAProxy has replied. */
	async hasProcess(): Promise<boolean> {
		await this.start();
		return this.#connections.some(({ loaded }) => loaded !== undefined);
	}

	/** Leaves a backend of the block to the driver of another file, which has its lines. */
	async release(name: string): Promise<void> {
		await this.start();
		if (this.#pool.assumedServices.delete(name)) this.#bindAgain();
	}

	#bindAgain(): void {
		this.#disk = this.#pool.bind(this.#disk.file);
		for (const each of this.#connections) if (each.loaded) each.follow(this.#pool.bind(each.loaded.file));
	}

	/** Returns the backend that a call of `haproxyServers` reads until `signal` is aborted. */
	async read(name: string, service: string, signal: AbortSignal): Promise<PublishedBackend> {
		await this.start();
		this.#abort.signal.throwIfAborted();

		const backend = this.#readers.get(signal) ?? this.lines.plainBackend(name, service);
		this.#readers.set(signal, backend);
		return backend;
	}

	/** Returns the steps around the write of a text. None of them runs if a check refuses the text. */
	async prepareWrite(text: string) {
		await this.start();
		const file = parseConfigFile(text, text === this.lines.output?.text ? this.lines.output : this.#disk.file);
		const change = await this.#classify(file);
		const phases = [change, this.#state.phase];
		const preparedAtMs = this.#deps.clock.nowMs();

		return {
			needsReload: phases.some((phase) => phase !== "applied"),
			hasOnlyServers: phases.includes("newServers") && !phases.includes("newStructure"),
			before: async () => {
				if (change !== "applied") await this.#expectProcess(file);
			},
			after: () => {
				if (change === "newStructure") this.#copy.expectAfter(preparedAtMs);
				if (file.text !== this.#disk.file.text || this.#state.isDue) this.#state.written(change);
				this.#setDisk(file);
			},
		};
	}

	/** Returns the phase that the write of this file begins. */
	async #classify(file: ConfigFile): Promise<Phase> {
		if (file.structure !== this.#disk.file.structure) return "newStructure";
		if (file.text === this.#disk.file.text || !this.#verifiesReloads) return "applied";

		// Only an attempt shows whether the socket accepts the servers. A hung HAProxy must not delay the file.
		if (this.#findSocketTrouble()?.kind !== "down") await this.#sync();
		return this.#areServersText ? "newServers" : "applied";
	}

	/** `-exec` does not count, because `verify` runs before it and so cannot judge what it loads. */
	get #verifiesReloads(): boolean {
		return this.destination?.reloadedBy === "command" && this.destination.verifies;
	}

	/**
	 * Whether the servers are ordinary text of the template, which the runner writes, verifies and rolls back. That
	 * is so if only a reload can change them, and the file on the disk is fit to go back to.
	 */
	get #areServersText(): boolean {
		const kind = this.#findSocketTrouble()?.kind;
		const needsReload = kind === "differs" || (kind === "unseen" && !this.#isStart);
		if (!this.#verifiesReloads || (!needsReload && this.#state.phase !== "newServers")) return false;
		return this.#mayRestoreServers(this.#disk.file);
	}

	/** After a reboot, the file exists but HAProxy does not run, so the first reload is probably its start. */
	get #isStart(): boolean {
		return this.#findTrouble()?.kind === "unseen" && !this.#state.hasEverApplied && !this.#deps.once;
	}

	/** Returns whether loading this older file would bring back no instance that is gone, critical or in maintenance. */
	#mayRestoreServers({ sections }: ConfigFile): boolean {
		return sections.every((section) => {
			const backend = this.#disk.backends.get(section.backend);
			return parseSectionServers(section).every((server) => backend?.mayRestore(server) === true);
		});
	}

	/** Looks at the processes before the file changes, so that only later ones count as having loaded the new text. */
	async #expectProcess(file: ConfigFile): Promise<void> {
		if (!this.#observesReloads) return;
		this.#newest = file;
		this.#connect();
		await this.#sync();
		for (const connection of this.#connections) connection.awaitsProcess = connection.replies;

		const structure = this.#connections.find(({ replies }) => replies)?.loaded?.file.structure;
		const loaders = this.#connections.filter(({ loaded }) => loaded?.file.structure === structure);
		const pids = loaders.flatMap((connection) => connection.status().Pid ?? []);
		if (structure !== undefined) this.#mark.set({ pids, structure });
	}

	/** Called before the command or `-exec` runs. Error: `HAPROXY_NOT_LOADED`. */
	async beforeReload(): Promise<void> {
		const sighting = this.observe();
		if (sighting === "unstarted" || isLacking(sighting)) {
			if (sighting !== "unstarted") this.#reportTrouble();
			for (const connection of this.#connections) connection.awaitsProcess = connection.replies;
			await this.#rewrite(/* isStuck */ false);
		}
		await this.#checkPorts();
	}

	/**
	 * Refuses to load a file while one of its new ports cannot be opened, because each attempt would make HAProxy pause
	 * all of its ports for two seconds.
	 */
	async #checkPorts(): Promise<void> {
		const connection = this.#connections.find((each) => each.replies && this.#isOutdated(each));
		if (connection?.loaded === undefined) return;

		const obstacle = await this.#deps.findBlockedPort({
			text: this.#disk.file.structure,
			loadedText: connection.loaded.file.structure,
			pid: connection.status().Pid ?? 0,
			hasFailed: this.#state.hasIgnored(this.#disk.file.structure),
		});
		if (obstacle !== undefined)
			throw new DiscoError("HAPROXY_NOT_LOADED", `${this.#config.file}: not reloading HAProxy, because ${obstacle}`);
	}

	/** Waits for a new process on each socket that worked before the reload. Error: `HAPROXY_NOT_LOADED`. */
	async confirm(signal = this.#abort.signal): Promise<void> {
		const isRetry = this.isReloadedByExec && this.#state.hasIgnored(this.#disk.file.structure);
		const timeoutMs = isRetry ? execRetryTimeoutMs : (this.destination?.loadTimeoutMs ?? 0);
		const pending = () => this.#connections.filter((each) => each.awaitsProcess && this.#mustLoad(each));
		this.#reloads++;

		await this.#sync();
		for (const connection of this.#connections) {
			connection.awaitsProcess ||= connection.replies && this.#isOutdated(connection);
			if (connection.awaitsProcess || !connection.replies) connection.target.notifyReloaded();
		}
		await this.#waiters.until(() => pending().length === 0, timeoutMs, signal);

		const failed = pending().find((connection) => this.#isOutdated(connection));
		if (failed !== undefined) {
			this.#state.ignored(this.#disk.file.structure);
			throw new DiscoError(
				"HAPROXY_NOT_LOADED",
				`${this.#config.file}: HAProxy has not loaded the file, because no new process replies on ${failed.name} after the reload; see HAProxy's log, and check that the command reloads this HAProxy`,
			);
		}

		if (pending().length === 0) this.#state.reloaded(this.#disk.file.text);
		for (const connection of this.#connections) connection.awaitsProcess = false;
	}

	/** Records that the file on the disk needs no reload any more. */
	applied(): void {
		for (const connection of this.#connections) {
			connection.awaitsProcess = false;
			// A process whose reload is not checked counts as reloaded, so that it is repaired if it lacks something.
			if (this.#observesReloads && !this.#mustLoad(connection) && connection.loaded) connection.follow(this.#disk);
		}

		this.#state.applied();
		this.#clearMark();
	}

	#clearMark(): void {
		const isLoaded = !this.#state.isDue && !this.#connections.some((connection) => this.#isOutdated(connection));
		if (isLoaded) this.#mark.set(undefined);
	}

	/** Called before a rollback, which changes the file like a write. */
	async beforeRollback(): Promise<void> {
		this.#state.rollingBack(this.#disk.file.text);
		await this.#expectProcess(this.#disk.file);
	}

	/** Gives a restored file the current servers before HAProxy loads it, unless they are what has failed. */
	async refreshServers(): Promise<void> {
		this.#setDisk(this.#readFile());
		await this.#rewrite(/* isStuck */ this.#state.phase !== "newServers");
	}

	/** Called after a reload that the balancer has observed. */
	notifyReloaded(): void {
		for (const { target } of this.#connections) target.notifyReloaded();
	}

	/**
	 * Updates the servers in a file that its template has not written, and returns whether it has done so. It must not
	 * overlap with the template's own steps. `isStuck` is set if the template cannot write new servers.
	 */
	async maintain(isStuck: boolean, isRendered: boolean): Promise<boolean> {
		this.#dropUnused();
		this.#clearMark();

		// Until its start, it is no news that HAProxy does not reply.
		const isStarted = this.#state.hasEverApplied || (isRendered && !this.isReloadedByExec);
		if (isStarted || this.#state.trouble?.kind !== "unseen") this.#reportTrouble();

		const before = this.#disk.file.text;
		if (this.#isRewriteDue) await this.#rewrite(isStuck);
		return this.#disk.file.text !== before;
	}

	#reportTrouble(): void {
		const { trouble } = this.#state;
		if (trouble === undefined || this.#hasReportedTrouble) return;
		this.#hasReportedTrouble = true;
		this.#deps.log.warn(`${this.#config.file}: ${reloadsWarning}: ${trouble.text}`);
	}

	/** Says whether HAProxy has the file. It `differs` only if a reload can change that. */
	observe(): Sighting {
		if (this.destination?.canRepair !== true) return "unknown";
		if (this.#findTrouble() === undefined) {
			const hasFile = this.#connections.some(({ replies }) => replies);
			return hasFile && !this.#connections.some(({ awaitsProcess }) => awaitsProcess) ? "current" : "unknown";
		}

		if (this.#isStart && !this.#state.isDue) return this.#disk.file.text === "" ? "unknown" : "unstarted";
		const kind = this.#deps.once ? this.#findOnlyTrouble() : this.#state.trouble?.kind;
		if (kind === undefined) return "unknown";
		if (kind === "down") return "down";

		// A reload cannot bring servers that the template has not written yet, or that were rolled back.
		const awaitsServers = !this.#hasOutdatedProcess && this.#areServersText && this.#hasOldServers;
		return awaitsServers || this.#state.hasReloaded(this.#disk.file.text) ? "unknown" : "differs";
	}

	/** Decides about the one repair of `-once`. An HAProxy that has never replied may be dead, whatever the file says. */
	#findOnlyTrouble(): "differs" | undefined {
		if (!this.#hasSettled || this.destination?.reloadedBy !== "command" || this.#state.isDue) return undefined;

		const kind = this.#findTrouble()?.kind;
		return kind === "differs" || (kind === "unseen" && !this.#state.hasEverApplied) ? "differs" : undefined;
	}

	/** Whether the instances of a backend may be outdated. */
	get hasFailingFeed(): boolean {
		return this.lines.rendered.some(({ feed }) => feed.error !== undefined);
	}

	get #hasOldServers(): boolean {
		return this.#disk.file.sections.some((section) => this.#currentLines(section) !== section.text);
	}

	#scheduleRewrite(): void {
		const { destination } = this;
		if (destination === undefined || destination.reloadedBy === "balancer" || !this.isActive) return;

		this.#rewriteTimer ??= this.#deps.clock.after(destination.waitMs + rewriteDelayMs, () => {
			this.#rewriteTimer = undefined;
			this.#isRewriteDue = this.#hasOldServers;
			if (this.#isRewriteDue) this.#deps.onMaintenanceDue();
		});
	}

	#currentLines({ backend, service, text }: FoundSection): string {
		return (service && this.#disk.backends.get(backend)?.section) || text;
	}

	/** Puts the current servers into the file on the disk, unless the user has edited it or they are the template's. */
	async #rewrite(isStuck: boolean): Promise<void> {
		const { file } = this.#disk;
		const text = joinFile(file, (section) => this.#currentLines(section));

		// The rewrite stays due, because the socket may begin to work, or the template may get stuck.
		const isPostponed = (!isStuck || this.#state.hasRejected(text)) && this.#areServersText;
		this.#isRewriteDue = isPostponed && text !== file.text;
		if (isPostponed) return;

		const actual = this.#readFile().text;
		if (actual === text || (actual !== file.text && actual !== "")) return;

		try {
			await this.destination?.rewrite(text);
			this.#setDisk(parseConfigFile(text, file));
		} catch (error) {
			this.#deps.log.error(`${this.#config.file}: failed to update its servers: ${errorMessage(error)}`);
		}
	}

	#readFile(): ConfigFile {
		const text = this.#config.file && this.#deps.access.readFile(this.#config.file);
		return parseConfigFile(text ?? "", this.#disk.file);
	}

	#setDisk(file: ConfigFile): void {
		if (this.#abort.signal.aborted) return;
		const isSame = file.structure === this.#disk.file.structure && file.text !== "";
		this.#disk = isSame ? { ...this.#disk, file } : this.#pool.bind(file);
		this.#newest = file;

		this.#rewriteTimer?.cancel();
		this.#rewriteTimer = undefined;
		this.#scheduleRewrite();
		this.#connect();
		if (isSame) return;

		// Without a reload, nothing can refuse a file after it was written.
		const isAccepted = this.destination?.reloadedBy === undefined;
		for (const connection of this.#connections) if (isAccepted && connection.loaded) connection.follow(this.#disk);
	}

	/** Stops following the services that no version of the file names any more. */
	#dropUnused(): void {
		for (const signal of this.#readers.keys()) if (signal.aborted) this.#readers.delete(signal);
		const versions = [this.#disk, ...this.#connections.flatMap(({ loaded }) => loaded ?? [])];
		const inFiles = versions.flatMap(({ backends }) => [...backends.values()]);
		this.#pool.retain(new Set([...inFiles, ...this.#readers.values(), ...this.lines.rendered]));
	}

	get isReloadedByExec(): boolean {
		return this.destination?.reloadedBy === "exec" || this.destination?.reloadedBy === "balancer";
	}

	get #observesReloads(): boolean {
		return this.destination?.reloadedBy === "command" || this.destination?.reloadedBy === "exec";
	}

	/** If the file names one of a block's sockets, the others may belong to processes with their own files. */
	#mustLoad({ name }: Connection): boolean {
		const { access } = this.#disk.file;
		const own = "socket" in access ? formatSocketAddress(access.socket) : name;
		return this.#observesReloads && (own === name || !this.#socketNames().includes(own));
	}

	#isOutdated(connection: Connection): boolean {
		const { loaded } = connection;
		return loaded !== undefined && loaded.file.structure !== this.#disk.file.structure && this.#mustLoad(connection);
	}

	async #sync(): Promise<void> {
		await Promise.all(this.#connections.map(({ target }) => target.sync()));
	}

	/** Connects to the sockets. If the file moves its socket, the old one is used until its process is replaced. */
	#connect(): void {
		if (!this.isActive || this.#abort.signal.aborted) return;

		const { access, structure } = this.#newest;
		const addresses = this.hasBlock || "problem" in access ? this.#config.sockets : [access.socket];
		const isConnected = addresses.map(formatSocketAddress).join() === this.#socketNames().join();
		const isInUse = this.#connections.some(({ replies, loaded }) => replies && loaded?.file.structure !== structure);
		if (isConnected || isInUse) return;

		for (const { target } of this.#connections) void target.close();
		this.#connections = addresses.map((address) => this.#open(address));
		this.#state.observe(undefined);
	}

	#open(address: SocketAddress): Connection {
		const connection: Connection = new Connection(address, {
			...this.#deps,
			config: this.#config,
			canReload: this.destination?.canRepair === true,
			readLoaded: (pid) =>
				this.#inherited?.pids.includes(pid) ? parseConfigFile(this.#inherited.structure) : this.#readFile(),
			onProcess: (file, servers) => this.#processFound(file, servers),
			onCannotAdd: (reason, backend = "") => {
				if (!this.lines.refusals.has(backend)) this.#deps.onRenderDue();
				this.lines.refusals.set(backend, reason);
			},
			onApplied: (backend, generation) => {
				const change = backend.recordApplied(connection.name, generation, this.#socketNames());
				if (change !== undefined) this.#deps.onApplied?.(change);
			},
			onResult: () => this.#observe(),
		});

		connection.target.start();
		return connection;
	}

	#processFound(file: ConfigFile, servers: ServersByBackend): FileVersion {
		if (file.structure === this.#disk.file.structure && file.text !== "") return this.#disk;

		// The user may have edited the file and reloaded HAProxy.
		const loaded = this.#pool.bind(file, servers);
		if (file.text === this.#readFile().text) this.#disk = loaded;
		return loaded;
	}

	#socketNames(): readonly string[] {
		return this.#connections.map(({ name }) => name);
	}

	/** Returns the trouble that a reload could end. One HAProxy that is down is no reason to reload the others. */
	#findTrouble(): Trouble | undefined {
		if (this.#hasOutdatedProcess) return { kind: "differs", text: "the running HAProxy has not loaded the file" };
		return this.#findSocketTrouble();
	}

	get #hasOutdatedProcess(): boolean {
		return this.#connections.some((connection) => connection.replies && this.#isOutdated(connection));
	}

	#findSocketTrouble(): Trouble | undefined {
		const replying = this.#connections.filter(({ replies }) => replies);
		return (replying.length > 0 ? replying : this.#connections).find(({ trouble }) => trouble)?.trouble;
	}

	#observe(): void {
		this.#connect();
		const trouble = this.#findTrouble();
		this.#state.observe(trouble);
		this.#waiters.wake();
		if (this.destination === undefined) return;

		if (trouble === undefined) {
			const recovery = `${this.#config.file}: changing servers through the Runtime API, without reloads`;
			if (this.#hasReportedTrouble) this.#deps.log.info(recovery);
			this.#hasReportedTrouble = false;
		}

		const isUnreported = this.#state.trouble !== undefined && !this.#hasReportedTrouble;
		const mayRewrite = this.#isRewriteDue && trouble === undefined;
		const previous = this.#lastSighting;
		this.#lastSighting = this.observe();
		if (isUnreported || mayRewrite || this.#lastSighting !== previous) this.#deps.onMaintenanceDue();
	}

	/** Resolves when every reachable HAProxy has the latest state, or when the catalog is unknown after `timeoutMs`. */
	async settled(timeoutMs: number): Promise<void> {
		await this.start();
		const backends = [...this.#disk.backends.values()];
		await Promise.all(backends.map((each) => each.waiters.until(() => !!each.goal, timeoutMs, this.#abort.signal)));

		await this.#sync();
		this.#hasSettled = true;
	}

	/** Returns why the program is not ready, in words that reveal no data. */
	problem(): string | undefined {
		if (!this.#state.isDue && this.#findTrouble()?.kind === "down")
			return "HAProxy does not reply on its socket; if it runs, restart it";

		// With `grace`, a replaced process goes on listening on purpose.
		const [rival] = this.#connections.flatMap(({ replaced }) => replaced.rival ?? []);
		if (rival !== undefined && !/^[ \t]*grace\s/m.test(this.#disk.file.structure))
			return `a second HAProxy has taken the socket, and process ${rival} still serves its old servers; stop both, and start HAProxy once`;

		const loader = this.#connections.find((each) => each.replies && this.#mustLoad(each));
		const pid = this.#state.isDue ? undefined : loader?.status().Pid;
		const copy = pid ? this.#copy.find(pid, this.#disk.file.structure) : undefined;
		if (copy !== undefined)
			return `HAProxy loads ${copy}, which lacks the last edit; start it with ${this.#config.file}`;

		const lacksServers = this.hasBlock ? !isApplied([this.status()]) : this.#state.trouble?.kind === "differs";
		return lacksServers ? "HAProxy does not have the current servers" : undefined;
	}

	status(): HaproxyStatus {
		const { backends } = this.#connections.find(({ replies }) => replies)?.loaded ?? this.#disk;
		const sockets = this.#socketNames();
		return {
			File: this.#config.file ?? null,
			Reloads: this.#reloads,
			Sockets: this.#connections.map((connection) => connection.status()),
			Backends: [...backends.values()].map((backend) => backend.status(sockets)),
		};
	}

	async close(): Promise<void> {
		this.#abort.abort();
		await Promise.all([this.#started, ...this.#connections.map(({ target }) => target.close())]);
		await this.#pool.close();
		this.#rewriteTimer?.cancel();
	}
}
