import type { Logger } from "../../lib/log/index.ts";
import type { HaproxyBackendConfig, HaproxyConfig } from "../config/index.ts";
import type { BackendSpec } from "./backend.ts";
import type { FollowSettings } from "./catalog.ts";
import type { ConfigFile } from "./file-layout.ts";
import { LeaseFilter } from "./lease-filter.ts";
import { ProtectionFilter } from "./protection.ts";
import { PublishedBackend } from "./published-backend.ts";
import type { ServersByBackend } from "./running-process.ts";
import { parseSectionServers } from "./section.ts";
import { type Server, takesRequests } from "./server.ts";
import { ServiceFeed } from "./service-feed.ts";
import { calledInstancesDependency, instancesDependency } from "./service-name.ts";

/** A text of the file, and the backends that an HAProxy follows if it has loaded that text. */
export interface FileVersion {
	readonly file: ConfigFile;
	readonly backends: ReadonlyMap<string, PublishedBackend>;
}

interface Options extends Omit<FollowSettings, "dependency" | "onError"> {
	readonly log: Logger;
	readonly config: HaproxyConfig;
	/** The `backend` blocks of all `haproxy` blocks. */
	readonly blocks: ReadonlyMap<string, HaproxyBackendConfig>;
	readonly allowsHostNames: boolean;
	/** Whether an empty first result is held back if the backend has servers. That delays the whole file. */
	readonly holdsFirstResult: boolean;
	readonly onChange: (backend: PublishedBackend) => Promise<unknown>;
}

/**
 * Holds the backends of all versions of a file: the rendered one, the one on the disk, and those that are loaded.
 * Versions share a backend only if they describe it in the same way, so a rejected version cannot affect a loaded one.
 */
export class BackendPool {
	/** The services that apply if the file names none, which are those of the block. */
	readonly assumedServices = new Map<string, string>();
	readonly #options: Options;
	readonly #backends = new Map<string, PublishedBackend>();
	readonly #feeds = new Map<string, ServiceFeed>();
	readonly #protection: ProtectionFilter;
	readonly #leases: LeaseFilter;
	/** The first goal gets 2, because the template's dependency reports index 1 while there are no lines. */
	#generation = 1;

	constructor(options: Options) {
		this.#options = options;
		for (const { name, service } of options.config.backends) this.assumedServices.set(name, service);

		const onError = (message: string | undefined) => {
			if (message === undefined) return;
			for (const feed of this.#feeds.values()) if (feed.allowed === undefined) feed.setError(message);
		};
		const filterAgain = () => {
			for (const feed of this.#feeds.values()) feed.filter();
		};
		this.#protection = new ProtectionFilter({ ...options, onError }, filterAgain);
		this.#leases = new LeaseFilter({ ...options, onError }, options.config.file, filterAgain);
	}

	/** Returns the backend for a spec. A new one adopts the `existing` servers. */
	get(spec: BackendSpec, existing: () => readonly Server[]): PublishedBackend {
		const { name, service, options, form, reserved } = spec;
		const key = `${name}\n${form}\n${options}\n${[...reserved].join(" ")}\n${service}`;
		const known = this.#backends.get(key);
		if (known !== undefined) return known;

		const servers = existing();
		const config = this.#options.blocks.get(name) ?? this.#options.config.declared;
		const feed = this.#feedFor(spec, config, servers);
		const nextGeneration = () => ++this.#generation;

		const backend = new PublishedBackend(spec, { ...this.#options, config, feed, nextGeneration });
		this.#backends.set(key, backend);
		backend.adopt(servers);
		return backend;
	}

	#feedFor({ name, service }: BackendSpec, config: HaproxyBackendConfig, servers: readonly Server[]): ServiceFeed {
		const isChosenInBlock = this.#options.blocks.get(name)?.service === service;
		const key = `${isChosenInBlock ? name : ""}=${service}`;
		const known = this.#feeds.get(key);
		if (known !== undefined) return known;

		const feed = new ServiceFeed({
			...this.#options,
			service,
			backend: name,
			dependency: isChosenInBlock ? instancesDependency(service) : calledInstancesDependency(service),
			protection: isChosenInBlock ? undefined : this.#protection,
			leases: this.#leases,
			emptyHoldMs: config.emptyHoldMs,
			hadServers: this.#options.holdsFirstResult && servers.some(takesRequests),
		});
		this.#feeds.set(key, feed);
		return feed;
	}

	/** Finds the backends that a file describes. `running` has the servers of a process that has loaded it. */
	bind(file: ConfigFile, running?: ServersByBackend): FileVersion {
		const backends = new Map<string, PublishedBackend>();

		for (const [at, section] of file.sections.entries()) {
			const { backend: name, options, service = this.assumedServices.get(name) } = section;
			const home = file.homes[at];
			if (service === undefined || home?.name !== name) continue;

			const form = section.slots > 0 ? "slots" : "dynamic";
			const existing = () => [...parseSectionServers(section), ...(running?.get(name) ?? [])];
			backends.set(name, this.get({ name, service, options, form, reserved: home.unmanaged }, existing));
		}

		for (const { name, service, serverLine: options } of this.#options.config.backends) {
			const spec: BackendSpec = { name, service, options, form: "foreign", reserved: new Set() };
			const existing = () => running?.get(name) ?? [];
			if (!backends.has(name) && this.assumedServices.has(name)) backends.set(name, this.get(spec, existing));
		}

		return { file, backends };
	}

	/** Drops all other backends, and stops the watches that only they have used. */
	retain(used: ReadonlySet<PublishedBackend>): void {
		for (const [key, backend] of this.#backends) {
			if (used.has(backend)) continue;
			backend.close();
			this.#backends.delete(key);
		}

		for (const [key, feed] of this.#feeds) {
			if (feed.listeners.size > 0) continue;
			feed.stop();
			this.#feeds.delete(key);
		}
	}

	/** Resolves when all watches have ended, after the signal of the options was aborted. */
	async close(): Promise<void> {
		const ended = [...this.#feeds.values()].map((feed) => feed.ended);
		this.retain(new Set());
		await Promise.all([...ended, this.#protection.closed(), this.#leases.closed()]);
	}
}
