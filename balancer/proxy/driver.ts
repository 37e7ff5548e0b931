import { pause } from "../../lib/env/index.ts";
import { errorCode, errorMessage } from "../../lib/errors.ts";
import { HaproxyMaster, isNotListening } from "../../lib/haproxy/index.ts";
import { backendNumber } from "../../protocol/routes/backend-number.ts";
import { logEvents } from "../../protocol/tools/log-events.ts";
import {
	backendCountersCommand,
	createTarget,
	findUnmanagedServers,
	parseCounters,
	RuntimeMap,
	type Target,
	type TargetStatus,
} from "../../template/haproxy/index.ts";
import type { RoutesConfig } from "../settings/index.ts";
import { BackendGoals } from "./backend-goals.ts";
import { certificateEntries } from "./certificate-entries.ts";
import { CertificateSync } from "./certificate-sync.ts";
import type { ProxyDependencies } from "./dependencies.ts";
import { unavailableDomainKeys } from "./domain-entries.ts";
import { waitForHeldRequests } from "./held-requests.ts";
import { mapEntries, numberedBackends } from "./map-entries.ts";
import { AddressChanges } from "./narrowed-backends.ts";
import { refuseRetryingRequests } from "./retrying-requests.ts";
import type { Snapshot } from "./snapshot.ts";

const pollMs = 1_000;
const idlePollMs = 6_000;
const refusalPollMs = 50;
/**
 * How long a busy worker may need to notice that it was replaced. It cannot be asked, because the master logs an alert
 * for a command to a worker that is just exiting.
 */
const overlapMs = 2_000;
const timeoutMs = 10_000;
/** HAProxy counts as unresponsive once passes have been failing for this long. A reload explains shorter gaps. */
const unresponsiveAfterMs = 2_000;
/** The placeholder server in each backend that makes requests wait while no instance is available. */
const holdServer = "hold";

/** The snapshot that is currently being applied to HAProxy, over one or more passes. */
interface Rollout {
	readonly snapshot: Snapshot;
	/** The snapshot's map entries, for the backends of the running process. */
	readonly entries: ReadonlyMap<string, string>;
	isComplete: boolean;
}

/**
 * A reload lasts from the moment its map file is written until a pass has checked which process is running. In between,
 * commands can reach either the old or the new process.
 */
interface Reload {
	/** False once the reload command has returned, while the check of the process is still to come. */
	isRunning: boolean;
	/**
	 * Whether addresses were closed during the reload. The commands may have reached only the old process, so the
	 * addresses may still be open in the new one.
	 */
	hasClosedAddresses: boolean;
}

/**
 * Applies the newest snapshot of the desired state to a running HAProxy through its Runtime API.
 *
 * HAProxy finds the backend for a request in a map of addresses. An address is "open" if its map entry leads to
 * instances, and "closed" if the entry rejects or redirects requests, or is deleted. The driver works in passes. Each
 * pass first closes addresses, then changes servers, and only then opens addresses, so that an instance is never
 * reachable by a path that should be protected.
 */
export class RouteDriver {
	readonly #config: RoutesConfig;
	readonly #dependencies: ProxyDependencies;
	/** Runs the passes and updates the servers. It calls back into this class before and after that update. */
	readonly #target: Target;
	readonly #map: RuntimeMap;
	readonly #goals: BackendGoals;
	readonly #certificates: CertificateSync;
	readonly #closing = new AbortController();
	#desired: Snapshot | undefined;
	#rollout: Rollout | undefined;
	/** The last snapshot whose servers have reached HAProxy. */
	#served: Snapshot | undefined;
	/** Whether the map and the certificates of the running process have been read. If not, the next pass reads them. */
	#isProcessStateKnown = false;
	/** Makes the next pass read them again, even if the present one is reading them. */
	#isRereadDue = false;
	/** The backends that have lost an address, and may still be retrying requests for it. */
	readonly #narrowed = new Set<string>();
	readonly #changes = new AddressChanges();
	#reload: Reload | undefined;
	#reloadCount = 0;
	#version = 0;
	/** The error code of the last pass, if it failed, and the time since which passes have been failing. */
	#failure: { readonly code: string | undefined; readonly sinceMs: number } | undefined;

	constructor(config: RoutesConfig, dependencies: ProxyDependencies) {
		const { files, clock, activity, log } = dependencies;
		this.#config = config;
		this.#dependencies = dependencies;

		const send = async (command: string) => (await this.ask(command)).trim();
		this.#map = new RuntimeMap(files.paths.map, send);
		this.#goals = new BackendGoals(clock);
		this.#certificates = new CertificateSync(files, send, log);

		this.#target = createTarget({
			socket: files.paths.socket,
			clock,
			log,
			ask: (command) => this.ask(command),
			pollMs,
			idle: { activity, pollMs: idlePollMs },
			onProcess: () => activity.notify(),
			goals: () => this.#goals.byName,
			others: (backends) => this.#processChanged(backends),
			canReload: false,
			beforeServers: () => this.#closeAddresses(),
			afterServers: () => this.#openAddresses(),
			onFailed: (error) => {
				activity.notify();
				this.#failure = { code: errorCode(error), sinceMs: this.#failure?.sinceMs ?? clock.monotonicMs() };
			},
		});
	}

	/** Sends a Runtime API command, and returns the reply. Throws the errors of `HaproxyClient`. */
	ask(command: string): Promise<string> {
		const { haproxy, files } = this.#dependencies;
		return haproxy.ask({ path: files.paths.socket }, command, timeoutMs);
	}

	/** Sets the desired state, and starts a pass to apply it. */
	set(snapshot: Snapshot): void {
		this.#desired = snapshot;
		this.#target.wake();
	}

	/**
	 * Called after the configuration file has been rendered. Writes the map file for the backends in that configuration,
	 * which HAProxy reads when it starts or reloads. HAProxy may be started after the first call.
	 */
	async rendered(): Promise<void> {
		const { files } = this.#dependencies;
		if (this.#desired === undefined) return;

		const names = [...(await files.readRendered()).matchAll(/^backend\s+(\S+)/gm)].map(([, name = ""]) => name);
		const loaded = { backends: numberedBackends(names), entries: this.#map.entries };
		await files.writeMap(mapEntries(this.#desired, loaded, this.#config));

		if (this.#target.status().process === undefined) this.#certificates.beforeStart();
	}

	/**
	 * Sets a flag in the running process that makes it forward requests to its successor after the next reload or
	 * restart. Does nothing if the rendered file lacks the `successor` backend that this needs.
	 */
	async announceSuccessor(): Promise<void> {
		const { files, log } = this.#dependencies;
		if (!/^backend successor\s*$/m.test(await files.readRendered())) return;

		await this.ask("experimental-mode on; set var proc.has_successor bool(true)").catch((error: unknown) => {
			// On the first start, no process is running yet.
			if (!isNotListening(error)) log.warn(`HAProxy: ${errorMessage(error)}`);
		});
	}

	/** Called when HAProxy has been started. */
	started(): void {
		this.#target.start();
		this.#target.notifyReloaded();
	}

	/**
	 * Waits until a reload would not strand any held request, which is a request that is waiting for an instance. Such a
	 * request would stay with the old process, which gets no new servers. Returns whether it had to wait.
	 */
	async waitForHeldRequests(): Promise<boolean> {
		const { clock, log } = this.#dependencies;
		if (this.#target.status().error !== undefined || this.#rollout === undefined) return false;

		const delayMs = this.#goals.reloadDelayMs;
		if (delayMs > 0) await pause(delayMs, clock, this.#closing.signal);

		// After a reload, requests that are about to be refused would be retried until their hold time ends.
		const isRefusing = () => this.#narrowed.size > 0 && this.#failure === undefined && !this.#closing.signal.aborted;
		const hasRefused = isRefusing();
		while (isRefusing()) await pause(refusalPollMs, clock, this.#closing.signal);

		const sendCommand = (command: string) => this.ask(command);
		// A held request needs a server that HAProxy already has and that is not about to leave, so check both the applied
		// and the desired snapshot.
		const snapshots = () => [...new Set([this.#served, this.#desired])];
		const hasWaited = await waitForHeldRequests(snapshots, sendCommand, clock, this.#closing.signal).catch(
			(error: unknown) => {
				log.warn(`reloading even though requests may be waiting: ${errorMessage(error)}`);
				return true;
			},
		);
		return hasWaited || hasRefused || delayMs > 0;
	}

	/**
	 * Reloads HAProxy. No address is opened in the meantime, because the new process would miss the change. Throws the
	 * errors of `HaproxyMaster`.
	 */
	async reload(): Promise<void> {
		const { files, haproxy, log } = this.#dependencies;
		const reload = { isRunning: true, hasClosedAddresses: this.#reload?.hasClosedAddresses === true };
		this.#reload = reload;

		try {
			await this.rendered();
			this.#certificates.beforeReload();
			await this.announceSuccessor();
			await new HaproxyMaster(haproxy, files.paths.master).reload(this.#closing.signal).catch((error: unknown) => {
				this.#certificates.reloadFailed();
				this.#isProcessStateKnown = false;
				throw error;
			});

			this.#reloadCount++;
			log.info(logEvents.haproxyReloaded);
			this.#target.notifyReloaded();
			void this.#rereadAfterOverlap();
		} finally {
			reload.isRunning = false;
			this.#target.wake();
		}
	}

	/**
	 * Reads HAProxy's state again once only the new worker replies. Before that, a reply may describe the old worker, and
	 * a command may change only that one. The first pass does not wait for this, because it removes outdated servers.
	 */
	async #rereadAfterOverlap(): Promise<void> {
		await pause(overlapMs, this.#dependencies.clock, this.#closing.signal);
		this.#isRereadDue = true;
		this.#target.recheckBackends();
	}

	/**
	 * Called when a new HAProxy process replies. Returns, for each backend, the servers that do not belong to instances
	 * and must be left alone: the hold server, and any that the user's template adds.
	 */
	async #processChanged(backends: readonly string[]): Promise<ReadonlyMap<string, ReadonlySet<string>>> {
		this.#goals.processChanged(backends);
		this.#narrowed.clear();
		this.#isProcessStateKnown = false;
		this.#version++;

		const userServers = findUnmanagedServers(await this.#dependencies.files.readRendered());
		const extraServers = (name: string) => new Set(userServers.get(name)).add(holdServer);

		// Most backends have only the hold server, so they share one set.
		const holdOnly = new Set([holdServer]);
		return new Map(backends.map((name) => [name, extraServers(name).size === 1 ? holdOnly : extraServers(name)]));
	}

	async #readProcessState(): Promise<void> {
		await this.#map.read();
		await this.#certificates.read();
		this.#rollout = undefined;
		this.#isProcessStateKnown = true;
	}

	/**
	 * The first part of a pass. Sends the map entries that close addresses, deletes obsolete entries, and decides which
	 * servers each backend should have.
	 */
	async #closeAddresses(): Promise<void> {
		const isReloadOver = this.#reload?.isRunning === false && !this.#target.isCheckDue;
		if (isReloadOver) this.#reload = undefined;
		if (this.#isRereadDue) this.#isProcessStateKnown = false;
		this.#isRereadDue = false;
		if (!this.#isProcessStateKnown) await this.#readProcessState();

		const snapshot = this.#desired;
		if (snapshot === undefined || snapshot === this.#rollout?.snapshot) return;

		const entries = mapEntries(snapshot, { backends: this.#goals.numbered, entries: this.#map.entries }, this.#config);
		await this.#rereadOnFailure(async () => {
			const changed = this.#map.changedEntries(entries);
			const obsolete = this.#obsoleteKeys(entries).filter((key) => this.#map.entries.get(key) !== "held");
			const keys = [...changed.map(([key]) => key), ...obsolete];
			const routes = [...snapshot.table.routes.values(), ...unavailableDomainKeys(snapshot.domains)];
			for (const name of this.#changes.findNarrowedBackends(keys, this.#map.entries, entries, routes))
				this.#narrowed.add(name);

			for (const [key, value] of changed) {
				// Three kinds of values are left for `#openAddresses`: a route's backend; `known`, which admits a container or
				// a delivery from another balancer; and `acme:`, because an ACME order starts as soon as its challenge is
				// served, so the entry must not get lost in a reload.
				const opensAddress = backendNumber(value) !== undefined || value.startsWith("acme:") || value === "known";
				if (!opensAddress) await this.#applyClosing(() => this.#map.set(key, value));
			}

			// Requests from a container wait until its IP address has a `known` entry. Delete those entries first, so that
			// the next container with that address waits instead of being rejected while the other entries are being deleted.
			const rank = (key: string) => (this.#map.entries.get(key) === "known" ? 0 : 1);
			for (const key of obsolete.sort((a, b) => rank(a) - rank(b)))
				await this.#applyClosing(() => this.#map.delete(key));

			await this.#stopOutdatedRequests();
		});

		// If addresses were closed during a reload, add no servers until it is over. In the new process, the servers could
		// be reached by a path that was closed only in the old one.
		if (this.#reload?.hasClosedAddresses) return;

		this.#rollout = { snapshot, entries, isComplete: false };
		for (const backend of this.#goals.update(snapshot)) this.#target.wake(backend);
	}

	/**
	 * Keeps the waiting requests of backends that have lost an address away from the servers that this pass adds. Held
	 * requests look their address up again, so they only need to wait until the map is complete.
	 */
	async #stopOutdatedRequests(): Promise<void> {
		const { clock, log } = this.#dependencies;

		const busy = new Set<string>();
		for (const name of this.#narrowed) {
			const counters = this.hasBackend(name) ? parseCounters(await this.ask(backendCountersCommand(name))) : [];
			if (counters.some(({ open }) => open > 0)) busy.add(name);
		}

		if (busy.size > 0) {
			for (const name of busy) await this.#map.set(`hold://${name}/`, "held");

			const count = await refuseRetryingRequests(busy, (command) => this.ask(command), clock, this.#closing.signal);
			if (count > 0) log.warn(`refused ${count} waiting requests, because their address may now have another route`);
		}

		// The commands may have reached only the new process, so the old one must get no servers.
		if (this.#narrowed.size > 0 && this.#reload !== undefined) this.#reload.hasClosedAddresses = true;
		this.#narrowed.clear();
	}

	#obsoleteKeys(entries: Rollout["entries"]): string[] {
		return [...this.#map.entries.keys()].filter((key) => !entries.has(key));
	}

	/** Makes a map change that closes an address, and records that if a reload is in progress. */
	#applyClosing(change: () => Promise<void>): Promise<void> {
		if (this.#reload !== undefined) this.#reload.hasClosedAddresses = true;
		return change();
	}

	/**
	 * The last part of a pass, after the servers have been updated. Sends the map entries that open addresses, and the
	 * certificates.
	 */
	async #openAddresses(): Promise<void> {
		const rollout = this.#rollout;
		this.#failure = undefined;
		this.#served = rollout?.snapshot;
		if (rollout === undefined || rollout.isComplete || this.#reload !== undefined) return;

		await this.#rereadOnFailure(async () => {
			const changed = this.#map.changedEntries(rollout.entries);

			// Set longer keys first, so that a shorter prefix does not briefly catch their requests. Set `known` entries
			// last, because requests wait for them and then need the other entries.
			const rank = ([key, value]: readonly [string, string]) => (value === "known" ? 0 : key.length);
			for (const [key, value] of changed.sort((a, b) => rank(b) - rank(a))) {
				if (this.#reload !== undefined) return;
				await this.#map.set(key, value);
			}

			// Only the `held` entries are left to delete. Their requests must find the new servers at the first attempt.
			for (const key of this.#obsoleteKeys(rollout.entries))
				if (this.#map.entries.get(key) === "held") await this.#map.delete(key);

			rollout.isComplete = await this.#certificates.send(rollout.snapshot.certificates.certificates);
			if (!rollout.isComplete) this.#target.wake();
		});

		this.#version++;
		this.#dependencies.activity.notify();
	}

	/** Runs `change`. If a command fails, HAProxy's state is unknown, so the next pass reads it again. */
	async #rereadOnFailure(change: () => Promise<void>): Promise<void> {
		try {
			await change();
		} catch (error) {
			this.#isProcessStateKnown = false;
			throw error;
		}
	}

	/** Returns whether the running process has a backend of this name. */
	hasBackend(name: string): boolean {
		return this.knowsBackend(name) === true;
	}

	/** Returns the name that the backend with this number has in the running process. */
	loadedBackend(number: number): string | undefined {
		return this.#goals.numbered.get(number);
	}

	/** Like `hasBackend`, but returns undefined until a process has replied. */
	knowsBackend(name: string): boolean | undefined {
		return this.#goals.has(name);
	}

	/** Returns whether the running process sends a route's requests to a backend with instances. */
	leadsToInstances(key: string): boolean {
		const name = this.#map.entries.get(key) ?? "";
		return (this.#goals.byName.get(name)?.servers.length ?? 0) > 0;
	}

	/** Whether HAProxy is running, but rejected a command in the last pass. */
	get hasRejectedCommand(): boolean {
		return this.#failure?.code === "HAPROXY_REFUSED";
	}

	/** Whether HAProxy has not replied for longer than a reload could explain. */
	get isSilent(): boolean {
		const { sinceMs = Number.POSITIVE_INFINITY } = this.#failure ?? {};
		return !this.hasRejectedCommand && this.#dependencies.clock.monotonicMs() - sinceMs > unresponsiveAfterMs;
	}

	/**
	 * A counter that increases whenever the running process's backends, map or certificates may have changed, so that
	 * callers can cache what they derive from them.
	 */
	get version(): number {
		return this.#version;
	}

	/** Returns why HAProxy rejected the certificate of a host, if it did. */
	certificateRejection(host: string): string | undefined {
		const certificates = this.#rollout?.snapshot.certificates.certificates;
		return certificates && this.#certificates.rejection(certificateEntries(certificates).filterForHost(host));
	}

	status(): TargetStatus & { readonly reloads: number } {
		return { ...this.#target.status(), reloads: this.#reloadCount };
	}

	async close(): Promise<void> {
		this.#closing.abort();
		await this.#target.close();
	}
}
