import { BoundedMap } from "../../lib/collections/bounded-map.ts";
import { errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import { isMaintenanceCheck } from "../../protocol/api/maintenance.ts";
import type { Dependency, Selection, ServiceInstanceRecord } from "../dependencies/index.ts";
import { type CatalogSettings, followInstances } from "./catalog.ts";
import type { LeaseFilter } from "./lease-filter.ts";
import type { AllowedInstances, ProtectionFilter } from "./protection.ts";

/** Maximum number of logged messages that are remembered for a feed. */
const loggedMax = 1000;

interface Options extends Omit<CatalogSettings, "signal" | "onError" | "onInstances" | "onHeld"> {
	readonly dependency: Dependency;
	readonly service: string;
	/** The first backend that has used the service, for messages. */
	readonly backend: string;
	readonly log: Logger;
	/** Undefined if the user has chosen the service in a `backend` block, which then serves all of its instances. */
	readonly protection: ProtectionFilter | undefined;
	readonly leases: LeaseFilter;
}

/** A draining server keeps its sticky sessions, which must end when its instance stops working. */
function hasFailedInMaintenance({ Status, Checks }: ServiceInstanceRecord): boolean {
	return (
		Status === "maintenance" &&
		Checks.some((check) => check.Status === "critical" && !isMaintenanceCheck(check.CheckID))
	);
}

/** Watches the instances of a service for all backends that follow it. */
export class ServiceFeed {
	readonly dependency: Dependency;
	readonly listeners = new Set<() => void>();
	readonly ended: Promise<void>;
	/** Undefined until the instances are known. */
	allowed: AllowedInstances | undefined;
	/** The catalog index of the latest result. */
	index = 0;
	/** The reason why the instances may be outdated. */
	error: string | undefined;
	/** Why the agent rejects the filter, if it does. */
	rejection: Error | undefined;
	/** What the filter has been applied to, and the instances that do not match it. */
	selection: Selection | undefined;
	readonly #options: Options;
	readonly #abort = new AbortController();
	readonly #logged = new BoundedMap<string, true>({ entriesMax: loggedMax });
	#records: readonly ServiceInstanceRecord[] | undefined;

	constructor(options: Options) {
		this.#options = options;
		this.dependency = options.dependency;

		this.ended = followInstances({
			...options,
			signal: this.#abort.signal,
			onInstances: (records, index) => {
				const isUnknown = this.#records === undefined && records.length === 0 && options.protection !== undefined;
				if (isUnknown && !this.selection?.leftOut.length)
					this.#warn(`no service is named ${JSON.stringify(options.service)} yet`);

				this.#records = records.filter((record) => !hasFailedInMaintenance(record));
				this.index = index;
				this.filter();
			},
			onFilter: (result) => {
				if (!(result instanceof Error)) {
					this.selection = result;
					return;
				}
				this.rejection = result;
				this.setError(result.message);
				for (const listener of this.listeners) listener();
			},
			onError: (message) => this.setError(message),
			onHeld: () => {
				this.error =
					"the agent returned no instances and may have lost its data; keeping the current servers until empty_hold expires";
				this.#warn(this.error);
			},
		}).catch((error: unknown) => options.log.error(`haproxy: ${errorMessage(error)}`));
	}

	/** Whether any instance is healthy, including those that are not allowed. */
	get hasHealthy(): boolean {
		return this.#records?.some(({ Status }) => Status === "passing" || Status === "warning") === true;
	}

	/** Passes the latest instances to the listeners, unless their protection or their addresses are not known yet. */
	filter(): void {
		const { protection, leases } = this.#options;
		const records = this.#records;
		const allowed = records && (protection === undefined ? { records, leftOut: [] } : protection.filter(records));
		const leased = allowed && leases.apply(allowed.records);
		if (allowed === undefined || leased === undefined) return;

		this.allowed = { ...allowed, records: leased };
		this.error = undefined;
		for (const listener of this.listeners) listener();
	}

	setError(message: string | undefined): void {
		const isNew = message !== undefined && message !== this.error;
		if (isNew) this.#warn(`failed to read the instances: ${message}; keeping the current servers`);
		this.error = message;
	}

	/** Logs a message only once, even if its instance comes and goes. */
	warnOnce(message: string): void {
		if (!this.#logged.has(message)) this.#warn(message);
		this.#logged.set(message, true);
	}

	#warn(message: string): void {
		this.#options.log.warn(`haproxy backend ${this.#options.backend}: ${message}`);
	}

	stop(): void {
		this.#abort.abort();
	}
}
