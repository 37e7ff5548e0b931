import type { Client } from "../../client/index.ts";
import type { RouteReport } from "../../lib/api/index.ts";
import { type Clock, pause, type Random, type Timer } from "../../lib/env/index.ts";
import { type DiscoError, errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import { type Certificates, createCertificates } from "../certificates/index.ts";
import type { RoutesConfig } from "../config/index.ts";
import type { Dependency } from "../dependencies/index.ts";
import { RouteDriver } from "./driver.ts";
import { RouteFiles } from "./files.ts";
import { RouteObserver } from "./observer.ts";
import { partialFiles, usablePartials } from "./partials.ts";
import { RoutePublisher } from "./publisher.ts";
import { hostsOf, type Snapshot, snapshotOf } from "./snapshot.ts";
import { RouteSources } from "./sources.ts";
import { buildTable, numbersOf } from "./table.ts";

/** How often the folder of partials is listed. */
const partialsPollMs = 2_000;

export interface BalancerWorld {
	/** Fails instead of returning lists that are empty because of the token. */
	readonly client: Client;
	readonly clock: Clock;
	readonly random: Random;
	readonly log: Logger;
	readonly waitMs: number;
	/** Only reads, and neither changes HAProxy nor orders certificates (`-dry`, or no `exec`). */
	readonly passive: boolean;
}

/** The supervised HAProxy or nginx. */
interface Program {
	started(): boolean;
	/** Starts it, or sends it its reload signal if files have changed. */
	rendered(changed: boolean): Promise<DiscoError | undefined>;
}

export interface BalancerStatus {
	readonly Ready: boolean;
	/** What keeps the balancer as a whole from being up to date. */
	readonly Problems: readonly string[];
	readonly Reloads: number;
	readonly Routes: readonly RouteReport[];
}

/** Runs a `routes` block: turns services into routes, and gives these to the templates and to HAProxy (docs/routes.md). */
export class Balancer {
	readonly #config: RoutesConfig;
	readonly #world: BalancerWorld;
	readonly #ended = new AbortController();
	readonly #files: RouteFiles;
	readonly #sources: RouteSources;
	readonly #certificates: Certificates;
	readonly #driver: RouteDriver | undefined;
	readonly #publisher: RoutePublisher;
	readonly #observer: RouteObserver;
	#partials: readonly string[];
	#snapshot: Snapshot | undefined;
	#isDue = false;
	#expiry: Timer | undefined;
	#running: Promise<unknown> | undefined;
	#reloadError: string | undefined;

	/** Error: `CONFIG_UNREADABLE`. */
	constructor(config: RoutesConfig, world: BalancerWorld) {
		const { client, clock, random, log, waitMs, passive } = world;
		const onChange = () => this.#changed();
		const files = new RouteFiles(config);
		this.#config = config;
		this.#world = world;
		this.#files = files;
		this.#partials = partialFiles(config.partialsFolder);
		this.#sources = new RouteSources(config, files.paths.saved, {
			client,
			clock,
			random,
			log,
			waitMs,
			onChange,
			signal: this.#ended.signal,
		});
		const { dataFolder, keyFile, certificatesFolder: folder, acme } = config;
		this.#certificates = createCertificates(
			{ dataFolder, keyFile, folder, acme },
			{ client, clock, random, log, onChange },
		);
		this.#driver = config.kind === "haproxy" && !passive ? new RouteDriver({ config, files, clock, log }) : undefined;
		this.#publisher = new RoutePublisher({ config, files, clock, log, passive });
		this.#observer = new RouteObserver({ snapshot: () => this.#snapshot, driver: this.#driver, clock, log });
	}

	/** Provides the data of `routes`, `certificates` and `balancer`. */
	get dependency(): Dependency {
		return this.#publisher.dependency;
	}

	/** Creates the data folder, and begins to follow the agent. */
	async start(): Promise<void> {
		const { passive, log } = this.#world;
		if (!passive) {
			this.#files.prepare();
			await this.#certificates.start();
		}
		const loops = [this.#sources.run(), this.#observer.run(this.#ended.signal), this.#followPartials()];
		this.#running = Promise.all(
			loops.map((loop) => loop.catch((error: unknown) => log.error(`routes: ${errorMessage(error)}`))),
		);
	}

	/**
	 * Called after each rendering; starts or reloads the balancer. If HAProxy refuses a reload, that is logged, and its old process continues.
	 */
	async rendered(changed: boolean, program: Program): Promise<DiscoError | undefined> {
		const driver = this.#driver;
		if (driver === undefined) return program.rendered(changed);
		const { fileWork } = this.#publisher;
		if (!program.started()) {
			await fileWork.run(() => driver.rendered());
			const error = await program.rendered(changed);
			driver.started();
			return error;
		}
		try {
			await fileWork.run(() => (changed ? driver.reload() : driver.rendered()));
			if (changed) this.#reloadError = undefined;
		} catch (error) {
			this.#reloadError = errorMessage(error);
			this.#world.log.error(this.#reloadError);
		}
		return undefined;
	}

	status(): BalancerStatus {
		const haproxy = this.#driver?.status();
		const problems = [
			...this.#sources.problems(),
			this.#reloadError,
			haproxy?.error && `HAProxy: ${haproxy.error}`,
		].filter((problem) => problem !== undefined);
		const isServing = this.#snapshot !== undefined && (haproxy === undefined || haproxy.process !== undefined);
		return {
			Ready: isServing && problems.length === 0,
			Problems: problems,
			Reloads: haproxy?.reloads ?? 0,
			Routes: this.#observer.reports(),
		};
	}

	async close(): Promise<void> {
		this.#ended.abort();
		this.#expiry?.cancel();
		await this.#driver?.close();
		await Promise.all([this.#running, this.#certificates.close(), this.#publisher.close()]);
	}

	/** Answers that arrive together lead to one table. */
	#changed(): void {
		if (this.#isDue) return;
		this.#isDue = true;
		this.#world.clock.after(0, () => {
			this.#isDue = false;
			if (!this.#ended.signal.aborted) this.#update();
		});
	}

	#update(): void {
		const { clock, passive } = this.#world;
		const input = this.#sources.input();
		if (input === undefined) return;
		const { records, instancesOf } = input;
		const former = this.#snapshot;
		const nowMs = clock.monotonicMs();
		const table = buildTable({
			claims: input.claims,
			records,
			settings: { kind: this.#config.kind, tcpPorts: this.#config.tcpPorts, partials: usablePartials(this.#partials) },
			former: former?.table.routes ?? new Map(),
			numbers: former === undefined ? input.savedNumbers : numbersOf(former.table),
			backendCount: former?.table.backendCount ?? input.savedBackendCount,
			nowMs,
		});
		if (!passive) this.#certificates.want(hostsOf(table));
		const snapshot = snapshotOf(
			{ table, users: records.users, instancesOf, certificates: this.#certificates.state() },
			former,
		);
		this.#snapshot = snapshot;
		this.#driver?.set(snapshot);
		const saved = () => ({
			instances: input.instances(),
			records,
			numbers: numbersOf(table),
			backendCount: table.backendCount,
		});
		this.#publisher.publish(
			{ snapshot, partials: this.#partials, saved: input.isLive ? saved : undefined },
			this.#needsRendering(snapshot),
		);
		this.#sources.decided(table, !passive);
		this.#expiry?.cancel();
		if (Number.isFinite(table.expiresAtMs))
			this.#expiry = clock.after(table.expiresAtMs - nowMs + 1, () => this.#changed());
	}

	#needsRendering({ backends }: Snapshot): boolean {
		const driver = this.#driver;
		if (driver?.status().process === undefined) return true;
		for (const { backend } of backends.values()) if (!driver.hasBackend(backend.name)) return true;
		return false;
	}

	async #followPartials(): Promise<void> {
		const { partialsFolder } = this.#config;
		const { signal } = this.#ended;
		while (partialsFolder !== undefined && !signal.aborted) {
			await pause(partialsPollMs, this.#world.clock, signal);
			try {
				const files = partialFiles(partialsFolder);
				if (files.join("/") === this.#partials.join("/")) continue;
				this.#partials = files;
				this.#changed();
			} catch (error) {
				this.#world.log.debug(errorMessage(error));
			}
		}
	}
}
