import { readFile } from "node:fs/promises";
import { isDeepStrictEqual } from "node:util";
import { type Activity, type Clock, pause } from "../../../lib/env/index.ts";
import { errorCode, errorMessage } from "../../../lib/errors.ts";
import type { Logger } from "../../../lib/log/index.ts";
import { reloadMaster } from "../../../lib/process/haproxy-master.ts";
import type { RoutesConfig } from "../../config/index.ts";
import {
	ask,
	type BackendGoal,
	createTarget,
	otherServers,
	parseServerOptions,
	RuntimeCertificates,
	RuntimeMap,
	type Target,
	type TargetStatus,
	takesRequests,
} from "../../haproxy/index.ts";
import type { HostCertificate } from "../certificates/index.ts";
import { formerBackend, numberOf, type RouteBackend } from "./backends.ts";
import { certificateEntries, nameInFilter } from "./certificate-entries.ts";
import type { RouteFiles } from "./files.ts";
import { heldRequestsEnded } from "./held-requests.ts";
import { mapEntries, numberedBackends } from "./map-entries.ts";
import type { Snapshot } from "./snapshot.ts";

const pollMs = 1_000;
const idlePollMs = 6_000;
const timeoutMs = 10_000;
const silenceMs = 2_000;
/** If a route's rules change because one replica has left, the others may be stopping, too. The reload waits this long for that. */
const departureMs = 3_000;
/** The server in each backend that makes requests wait. */
const holdServer = "hold";
/** Certificates in one pass, so that a thousand new ones do not delay changes of servers. */
const certificatesPerPass = 20;
const noOptions = parseServerOptions("");

const activeCount = (backend: Pick<BackendGoal, "servers"> | undefined) =>
	backend?.servers.filter(takesRequests).length ?? 0;

interface Options {
	readonly config: RoutesConfig;
	readonly files: RouteFiles;
	readonly clock: Clock;
	readonly activity: Activity;
	readonly log: Logger;
}

/**
 * Brings a running HAProxy to the newest snapshot through its Runtime API. Each pass first closes addresses, then changes servers, and
 * only then opens addresses, so that an instance is never reachable by a path that should be protected.
 */
export class RouteDriver {
	readonly #options: Options;
	readonly #target: Target;
	readonly #map: RuntimeMap;
	readonly #list: RuntimeCertificates;
	readonly #ended = new AbortController();
	#wanted: Snapshot | undefined;
	/** The snapshot whose servers are the goals, and the one that HAProxy has completely. */
	#current: Snapshot | undefined;
	#applied: Snapshot | undefined;
	/** The last snapshot whose servers have reached HAProxy. */
	#served: Snapshot | undefined;
	#entries: ReadonlyMap<string, string> = new Map();
	#loaded: ReadonlyMap<number, string> = new Map();
	#backendNames: ReadonlySet<string> | undefined;
	readonly #goals = new Map<string, BackendGoal & { readonly source: RouteBackend | undefined }>();
	/** The certificates that the running process has, and those that the next one reads from disk, by filter. */
	#sent = new Map<string, HostCertificate>();
	#atStart: ReadonlyMap<string, HostCertificate> = new Map();
	readonly #refusals = new Map<string, string>();
	#isRead = false;
	#isReloading = false;
	#noReloadUntilMs = 0;
	#reloads = 0;
	#version = 0;
	/** Why the last pass has failed, and since when HAProxy has not completed one. */
	#failure: { readonly code: string | undefined; readonly sinceMs: number } | undefined;

	constructor(options: Options) {
		const { files, clock, activity, log } = options;
		this.#options = options;
		const tell = async (command: string) => (await this.ask(command)).trim();
		this.#map = new RuntimeMap(files.paths.map, tell);
		this.#list = new RuntimeCertificates(files.paths.certificateList, tell);
		this.#target = createTarget({
			socket: files.paths.socket,
			clock,
			log,
			ask: (command) => this.ask(command),
			pollMs,
			idle: { activity, pollMs: idlePollMs },
			onProcess: () => activity.notify(),
			goals: () => this.#goals,
			others: (backends) => this.#found(backends),
			canReload: false,
			beforeServers: () => this.#close(),
			afterServers: () => this.#open(),
			onFailed: (error) => {
				activity.notify();
				this.#failure = { code: errorCode(error), sinceMs: this.#failure?.sinceMs ?? clock.monotonicMs() };
			},
		});
	}

	ask(command: string): Promise<string> {
		return ask({ path: this.#options.files.paths.socket }, command, timeoutMs);
	}

	set(snapshot: Snapshot): void {
		this.#wanted = snapshot;
		this.#target.wake();
	}

	/** Writes the map for the backends in the rendered file. HAProxy may be started after the first call. */
	async rendered(): Promise<void> {
		const { config, files } = this.#options;
		if (this.#wanted === undefined) return;
		const names = [...(await readFile(config.file, "utf8")).matchAll(/^backend\s+(\S+)/gm)].map(
			([, name = ""]) => name,
		);
		const loaded = { backends: numberedBackends(names), entries: this.#map.entries };
		await files.writeMap(mapEntries(this.#wanted, loaded, config));
		if (this.#target.status().process === undefined && this.#atStart.size === 0) this.#atStart = new Map(files.written);
	}

	/** Lets the running process pass requests on once it is replaced, if the rendered file has the sockets for them. */
	async announceSuccessor(): Promise<void> {
		const { config, log } = this.#options;
		if (!/^backend successor\s*$/m.test(await readFile(config.file, "utf8"))) return;

		await this.ask("experimental-mode on; set var proc.has_successor bool(true)").catch((error: unknown) => {
			// No process runs at the first start.
			if (errorCode(error) !== "HAPROXY_UNREACHABLE") log.warn(`HAProxy: ${errorMessage(error)}`);
		});
	}

	/** Called when HAProxy has been started. */
	started(): void {
		this.#target.start();
		this.#target.reloaded();
	}

	/** Resolves when a reload would strand no held request, with whether it had to wait. */
	async heldRequestsEnded(): Promise<boolean> {
		const { clock, log } = this.#options;
		if (this.#target.status().error !== undefined || this.#current === undefined) return false;

		const delayMs = this.#noReloadUntilMs - clock.monotonicMs();
		if (delayMs > 0) await pause(delayMs, clock, this.#ended.signal);

		const ask = (command: string) => this.ask(command);
		// A held request needs a server that HAProxy already has, and that is not about to leave.
		const snapshots = () => [...new Set([this.#served, this.#wanted])];
		const hasWaited = await heldRequestsEnded(snapshots, ask, clock, this.#ended.signal).catch((error: unknown) => {
			log.warn(`reloading although requests may be waiting: ${errorMessage(error)}`);
			return true;
		});
		return hasWaited || delayMs > 0;
	}

	/**
	 * Reloads HAProxy. No address is opened meanwhile, because the new process would not have it. Errors: those of `reloadMaster`.
	 */
	async reload(): Promise<void> {
		const { files, clock, log } = this.#options;
		this.#isReloading = true;
		try {
			await this.rendered();
			this.#atStart = new Map(files.written);
			await this.announceSuccessor();
			await reloadMaster(files.paths.master, clock, this.#ended.signal);
			this.#reloads++;
			log.info("reloaded HAProxy");
			this.#target.reloaded();
		} finally {
			this.#isReloading = false;
			this.#target.wake();
		}
	}

	/** Called when another process answers. Returns the servers that are not instances. */
	async #found(backends: readonly string[]): Promise<ReadonlyMap<string, ReadonlySet<string>>> {
		this.#loaded = numberedBackends(backends);
		this.#backendNames = new Set(backends);
		this.#isRead = false;
		this.#version++;
		this.#goals.clear();
		const written = otherServers(await readFile(this.#options.config.file, "utf8"));
		const usual = new Set([holdServer]);
		const othersOf = (name: string) => new Set(written.get(name)).add(holdServer);
		return new Map(backends.map((name) => [name, othersOf(name).size === 1 ? usual : othersOf(name)]));
	}

	async #read(): Promise<void> {
		const { files } = this.#options;
		await this.#map.read();
		await this.#list.read();
		// A file that was replaced after the process had started may have been read in either state.
		const isCertain = ([filter, certificate]: [string, HostCertificate]) =>
			this.#list.files.has(files.certificateFile(filter)) && files.written.get(filter) === certificate;
		this.#sent = new Map([...this.#atStart].filter(isCertain));
		// A reload between two commands makes HAProxy refuse a certificate that the new process has read from disk.
		for (const filter of this.#sent.keys()) this.#refusals.delete(filter);
		this.#atStart = new Map();
		this.#current = undefined;
		this.#applied = undefined;
		this.#isRead = true;
	}

	/** Sends the entries that lead to no instance, and sets the goals of the backends. */
	async #close(): Promise<void> {
		if (!this.#isRead) await this.#read();
		const snapshot = this.#wanted;
		if (snapshot === undefined || snapshot === this.#current) return;
		const entries = mapEntries(snapshot, { backends: this.#loaded, entries: this.#map.entries }, this.#options.config);
		await this.#mayFail(async () => {
			for (const [key, value] of this.#map.differing(entries)) {
				// An order begins as soon as a challenge is answered, so that entry waits for the end of a reload, too.
				const opens = numberOf(value) !== undefined || value.startsWith("acme:") || value === "known";
				if (!opens) await this.#map.set(key, value);
			}

			// An entry `known` goes first, so that the next container at its address waits instead of being refused.
			const obsolete = [...this.#map.entries.keys()].filter((key) => !entries.has(key));
			const rank = (key: string) => (this.#map.entries.get(key) === "known" ? 0 : 1);
			for (const key of obsolete.sort((a, b) => rank(a) - rank(b))) await this.#map.delete(key);
		});
		this.#entries = entries;
		this.#current = snapshot;
		this.#setGoals(snapshot);
	}

	#setGoals({ backends, context, link }: Snapshot): void {
		for (const [name, servers] of Object.entries(link?.deliveries ?? {})) {
			const before = this.#goals.get(name);
			if (isDeepStrictEqual(before?.servers, servers)) continue;
			const generation = (before?.generation ?? 0) + 1;
			this.#goals.set(name, { source: undefined, servers, options: noOptions, mayAdd: true, generation });
			this.#target.wake(name);
		}
		for (const [number, name] of this.#loaded) {
			const { route, backend } = backends.get(number) ?? {};
			const before = this.#goals.get(name);
			if (before !== undefined && before.source === backend) continue;
			const served = backend?.name === name ? backend : route && formerBackend(name, route, context);
			const hasLostReplica = activeCount(served) === activeCount(backend) && activeCount(served) < activeCount(before);
			if (served !== backend && hasLostReplica) this.#noReloadUntilMs = this.#options.clock.monotonicMs() + departureMs;

			this.#goals.set(name, {
				source: backend,
				servers: served?.servers ?? [],
				options: served?.serverLine ? parseServerOptions(served.serverLine) : noOptions,
				mayAdd: true,
				hasCookies: served === backend ? Boolean(route?.options.sticky) : before?.hasCookies === true,
				holdsRequests:
					served === backend ? route !== undefined && route.options.hold !== 0 : before?.holdsRequests === true,
				generation: (before?.generation ?? 0) + 1,
			});
			this.#target.wake(name);
		}
	}

	/** Sends the entries that lead to instances, and the certificates. */
	async #open(): Promise<void> {
		this.#failure = undefined;
		const snapshot = this.#current;
		this.#served = snapshot;
		if (snapshot === undefined || snapshot === this.#applied || this.#isReloading) return;
		await this.#mayFail(async () => {
			const changed = this.#map.differing(this.#entries);
			// Requests wait for the entries `known`, and then need the others.
			const rank = ([key, value]: readonly [string, string]) => (value === "known" ? 0 : key.length);
			for (const [key, value] of changed.sort((a, b) => rank(b) - rank(a))) await this.#map.set(key, value);
			if (await this.#sendCertificates(snapshot.certificates.certificates)) this.#applied = snapshot;
			else this.#target.wake();
		});
		this.#version++;
		this.#options.activity.notify();
	}

	/** Returns whether all were sent. */
	async #sendCertificates(certificates: ReadonlyMap<string, HostCertificate>): Promise<boolean> {
		const { entries } = certificateEntries(certificates);
		let count = 0;
		for (const [filter, certificate] of entries) {
			if (this.#sent.get(filter) === certificate) continue;
			if (count++ === certificatesPerPass) return false;
			await this.#sendCertificate(filter, certificate);
		}
		for (const filter of new Set([...this.#sent.keys(), ...this.#list.files.values()])) {
			if (entries.has(filter)) continue;
			const file = this.#options.files.certificateFile(filter);
			if (this.#list.files.has(file)) await this.#list.delete(file);
			if (!this.#list.files.has(file)) {
				this.#sent.delete(filter);
				this.#refusals.delete(filter);
				continue;
			}
			// An entry that HAProxy keeps hides the one that has replaced it, so it must be renewed, too.
			const name = nameInFilter(filter);
			const successor = certificates.get(name) ?? [...entries].find(([each]) => nameInFilter(each) === name)?.[1];
			if (successor !== undefined && this.#sent.get(filter) !== successor)
				await this.#sendCertificate(filter, successor);
		}
		return true;
	}

	async #sendCertificate(filter: string, certificate: HostCertificate): Promise<void> {
		const { files, log } = this.#options;
		try {
			await this.#list.set(files.certificateFile(filter), filter, certificate.pem);
			this.#refusals.delete(filter);
		} catch (error) {
			if (errorCode(error) !== "HAPROXY_REFUSED") throw error;
			this.#refusals.set(filter, `HAProxy ${errorMessage(error)}`);
			log.warn(`certificate of ${nameInFilter(filter)}: HAProxy ${errorMessage(error)}`);
		}
		this.#sent.set(filter, certificate);
	}

	/** After a failed command it is unknown what HAProxy has, so the next pass reads that again. */
	async #mayFail(change: () => Promise<void>): Promise<void> {
		try {
			await change();
		} catch (error) {
			this.#isRead = false;
			throw error;
		}
	}

	/** Returns whether the running process has a backend of this name. */
	hasBackend(name: string): boolean {
		return this.knowsBackend(name) === true;
	}

	/** Returns the name that the backend with this number has in the running process. */
	loadedBackend(number: number): string | undefined {
		return this.#loaded.get(number);
	}

	/** Like `hasBackend`, but returns undefined until a process has answered. */
	knowsBackend(name: string): boolean | undefined {
		return this.#backendNames?.has(name);
	}

	/** Returns whether the running process leads the requests of a route to a backend with instances. */
	leadsToInstances(key: string): boolean {
		const name = this.#map.entries.get(key) ?? "";
		return (this.#goals.get(name)?.servers.length ?? 0) > 0;
	}

	/** Whether HAProxy runs, but has refused a command in the last pass. */
	get refuses(): boolean {
		return this.#failure?.code === "HAPROXY_REFUSED";
	}

	/** Whether HAProxy has not answered for longer than a reload interrupts its socket. */
	get isSilent(): boolean {
		const { sinceMs = Number.POSITIVE_INFINITY } = this.#failure ?? {};
		return !this.refuses && this.#options.clock.monotonicMs() - sinceMs > silenceMs;
	}

	/** Changes whenever the answers of this driver about the running process may have changed. */
	get version(): number {
		return this.#version;
	}

	/** Returns why HAProxy does not have the certificate of a host. */
	certificateRefusal(host: string): string | undefined {
		const certificates = this.#current?.certificates.certificates;
		return certificates && this.#refusals.get(certificateEntries(certificates).filterOf(host));
	}

	status(): TargetStatus & { readonly reloads: number } {
		return { ...this.#target.status(), reloads: this.#reloads };
	}

	async close(): Promise<void> {
		this.#ended.abort();
		await this.#target.close();
	}
}
