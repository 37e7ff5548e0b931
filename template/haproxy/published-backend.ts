import { BoundedMap } from "../../lib/collections/bounded-map.ts";
import type { Clock } from "../../lib/env/index.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { HaproxyBackendConfig } from "../config/index.ts";
import type { Dependency } from "../dependencies/index.ts";
import { type Backend, createBackend } from "./backend.ts";
import { formatNamedServer, selectInstances } from "./instances.ts";
import { createPropagation } from "./propagation.ts";
import type { AllowedInstances } from "./protection.ts";
import { parseServerOptions } from "./server-options.ts";
import type { BackendStatus } from "./status.ts";
import type { BackendGoal } from "./target-backend.ts";

/** The server lines of a backend, with a version that increases when they change. */
export interface ServerLines {
	readonly text: string;
	readonly version: number;
}

/** Maximum number of logged messages that are remembered for a backend. */
const loggedMax = 1000;

interface Options {
	readonly config: HaproxyBackendConfig;
	/** Reads the instances of the service. */
	readonly dependency: Dependency;
	/** Whether disco-template writes the server lines in HAProxy's configuration file. */
	readonly owned: boolean;
	/** Whether instances with a host name get lines in the file, instead of being left out. */
	readonly allowsHostNames: boolean;
	/** Returns the names of the sockets that must receive the servers. */
	readonly sockets: () => readonly string[];
	readonly clock: Clock;
	readonly log: Logger;
	readonly onApplied: ((change: AppliedChange) => void) | undefined;
}

/** A change to a service that every HAProxy has applied. */
export interface AppliedChange {
	/** ID of the dependency that watches the service. */
	readonly dependency: string;
	readonly backend: string;
	/** The catalog index of the last result before the change. */
	readonly since: number;
	/** The catalog index of the latest result. */
	readonly index: number;
	/** The monotonic time at which the result that caused the change arrived. */
	readonly receivedMs: number;
}

/**
 * Holds the desired state of a backend and publishes it in two forms: as a goal for the sockets, and as server lines
 * for the configuration file. It also tracks which sockets have applied the goal, and how long that took.
 */
export class PublishedBackend {
	readonly config: HaproxyBackendConfig;
	readonly dependency: Dependency;
	readonly desired: Backend;
	readonly #options: Options;
	readonly #propagation = createPropagation();
	#goal: BackendGoal | undefined;
	#lines: ServerLines | undefined;
	/** The lines of the instances with a host name. */
	#namedLines: readonly string[] = [];
	/** The messages about instances that HAProxy cannot use. */
	#leftOut: readonly string[] = [];
	/** Messages that were already logged, so that an instance that comes and goes is not logged each time. */
	readonly #logged = new BoundedMap<string, true>({ entriesMax: loggedMax });
	#catalogError: string | undefined;
	/** When the latest result from the catalog arrived. */
	#receivedAtMs = 0;
	/** The catalog index of the last result before the change that is being applied. */
	#indexBeforeChange = 0;
	#latestIndex = 0;
	/** When the result that led to the current goal arrived. */
	#changedAtMs = 0;
	/** Sockets whose HAProxy does not have the current goal yet. */
	#pendingSockets = new Set<string>();
	#appliedAtMs: number | undefined;

	constructor(options: Options) {
		this.#options = options;
		this.config = options.config;
		this.dependency = options.dependency;
		this.desired = createBackend(options.config, options.owned);
	}

	/** The desired state; undefined until the service's instances are known. */
	get goal(): BackendGoal | undefined {
		return this.#goal;
	}

	/** The lines for the file; undefined until the service's instances are known. */
	get lines(): ServerLines | undefined {
		return this.#lines;
	}

	/** Updates the backend with the latest instances of the service. */
	setInstances(allowed: AllowedInstances, index: number): void {
		// Results that arrive while a change is still being applied count as part of that change.
		if (this.#pendingSockets.size === 0) this.#indexBeforeChange = this.#latestIndex;
		this.#latestIndex = index;

		const { clock, log, config, allowsHostNames } = this.#options;
		const { agentChecked } = parseServerOptions(config.serverLine);
		const { instances, named, leftOut } = selectInstances(allowed.records, agentChecked, allowsHostNames);
		this.#reportLeftOut([...allowed.leftOut, ...leftOut]);
		this.#namedLines = named.map(formatNamedServer);
		this.#catalogError = undefined;
		this.#receivedAtMs = clock.monotonicMs();

		const slotsBefore = this.desired.status().slots;
		this.desired.update(instances);
		const slotsAfter = this.desired.status().slots;
		if (slotsAfter > slotsBefore && slotsBefore > 0) {
			log.warn(
				`haproxy backend ${config.name}: ${slotsBefore} slots are not enough for its instances; increasing to ${slotsAfter}`,
			);
		}
	}

	#reportLeftOut(leftOut: readonly string[]): void {
		this.#leftOut = leftOut;
		for (const reason of leftOut) {
			if (this.#logged.has(reason)) continue;
			this.#logged.set(reason, true);
			this.#options.log.warn(`haproxy backend ${this.config.name}: ${reason}`);
		}
	}

	/** Records why the instances could not be read. Pass undefined when they can be read again. */
	setCatalogError(message: string | undefined): void {
		if (message !== undefined && message !== this.#catalogError) {
			this.#options.log.warn(
				`haproxy backend ${this.config.name}: failed to read the instances: ${message}; keeping the current servers`,
			);
		}
		this.#catalogError = message;
	}

	/** Records that an empty result is being held back, because the agent may have lost its data. */
	recordHeldResult(): void {
		this.#catalogError =
			"the agent returned no instances and may have lost its data; keeping the current servers until empty_hold expires";
		this.#options.log.warn(`haproxy backend ${this.config.name}: ${this.#catalogError}`);
	}

	/** Updates the goal and the lines from the desired servers. Returns whether the sockets have a new goal. */
	publish(): boolean {
		const servers = this.desired.servers();
		const section = this.desired.text();
		if (servers === undefined || section === undefined) return false;
		const text = [section, ...this.#namedLines].join("\n");

		// The first version is 2, because the template's dependency reports index 1 while there are no lines yet.
		if (this.#lines?.text !== text) this.#lines = { text, version: (this.#lines?.version ?? 1) + 1 };

		const { mayAdd } = this.desired.status();
		const previous = this.#goal;
		const isUnchanged =
			previous !== undefined && previous.mayAdd === mayAdd && areServersEqual(previous.servers, servers);
		if (isUnchanged) return false;

		const options = parseServerOptions(this.config.serverLine);
		this.#goal = { servers, mayAdd, options, generation: (previous?.generation ?? 0) + 1 };
		this.#changedAtMs = this.#receivedAtMs;
		this.awaitSockets();
		return true;
	}

	/** Records that no socket has the current goal yet. */
	awaitSockets(): void {
		this.#pendingSockets = new Set(this.#options.sockets());
	}

	/**
	 * Records that the HAProxy at this socket has applied the goal of this generation. Returns true if it was the last
	 * socket that still had to apply the current goal.
	 */
	recordApplied(socket: string, generation: number): boolean {
		const { clock } = this.#options;
		if (this.#goal?.generation !== generation) return false;
		const wasPending = this.#pendingSockets.delete(socket);
		if (!wasPending || this.#pendingSockets.size > 0) return false;

		this.#appliedAtMs = clock.nowMs();
		this.#propagation.observe((clock.monotonicMs() - this.#changedAtMs) / 1000);

		this.#options.onApplied?.({
			dependency: this.dependency.id,
			backend: this.config.name,
			since: this.#indexBeforeChange,
			index: this.#latestIndex,
			receivedMs: this.#changedAtMs,
		});
		return true;
	}

	/** Returns whether every HAProxy has the latest goal, ignoring the unreachable sockets. */
	isSettled(unreachable: ReadonlySet<string>): boolean {
		return this.#goal !== undefined && [...this.#pendingSockets].every((socket) => unreachable.has(socket));
	}

	/** Returns the reason why there are no server lines yet, or undefined if they are available. */
	waitsFor(): string | undefined {
		if (this.#lines !== undefined) return undefined;
		return this.#catalogError ?? "the agent has not returned the instances of the service yet";
	}

	status(): BackendStatus {
		const { mode, reason, slots, unplaced } = this.desired.status();
		const count = (state: string) => (this.#goal?.servers ?? []).filter((server) => server.state === state).length;

		return {
			Name: this.config.name,
			Service: this.config.service,
			Mode: mode,
			Reason: reason ?? null,
			Slots: slots,
			Ready: count("ready"),
			Draining: count("drain"),
			Homeless: unplaced,
			LeftOut: this.#leftOut,
			Applied: this.#goal !== undefined && this.#pendingSockets.size === 0,
			WaitsFor: this.#goal === undefined ? ["catalog"] : [...this.#pendingSockets],
			ChangedAt: this.#appliedAtMs === undefined ? null : new Date(this.#appliedAtMs).toISOString(),
			Error: this.#catalogError ?? null,
			Propagation: this.#propagation.read(),
		};
	}
}

function areServersEqual(previous: BackendGoal["servers"], current: BackendGoal["servers"]): boolean {
	return JSON.stringify(previous) === JSON.stringify(current);
}
