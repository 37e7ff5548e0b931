import { InOrder } from "../../lib/async/in-order.ts";
import type { Clock, Timer } from "../../lib/env/index.ts";
import { errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { Dependency } from "../../template/dependencies/index.ts";
import { createWaiters, type Waiters } from "../../template/haproxy/index.ts";
import type { RoutesConfig } from "../settings/index.ts";
import type { MachineState } from "../sources/machine.ts";
import { type SavedRoutes, saveRoutes } from "../sources/saved.ts";
import type { ProxyFiles } from "./files.ts";
import type { Snapshot } from "./snapshot.ts";
import { type RoutesRecord, TemplateData } from "./template-data.ts";

/**
 * A change that HAProxy receives through its Runtime API is not urgent for the files, so it is written after this
 * delay, together with any later changes.
 */
const batchDelayMs = 500;
const retryMs = 5_000;

interface Options {
	readonly config: RoutesConfig;
	readonly files: ProxyFiles;
	readonly clock: Clock;
	readonly log: Logger;
	/** If true, no files are written. */
	readonly passive: boolean;
}

/**
 * The data that is published together. `saved` returns the routes to save for the next start, and is undefined until
 * the agent has responded.
 */
export interface Publication {
	readonly snapshot: Snapshot;
	readonly machine: MachineState;
	readonly saved: (() => SavedRoutes) | undefined;
}

/**
 * Hands the balancer's state to the template runner, which renders the proxy's configuration. It first writes the
 * certificates that the configuration will refer to. The runner sees the state as one more dependency, like the result
 * of a blocking query.
 */
export class RoutePublisher {
	/** Serializes all work that writes the balancer's files or makes the balancer read them. */
	readonly fileWork = new InOrder();
	readonly #options: Options;
	readonly #data: TemplateData;
	readonly #waiters: Waiters;
	/** The publication that is waiting to be written. */
	#next: (Publication & { readonly repetition: number }) | undefined;
	#timer: { readonly timer: Timer; readonly isUrgent: boolean } | undefined;
	/** The data that templates currently get. */
	#record: (RoutesRecord & { readonly repetition: number }) | undefined;
	/**
	 * The runner does not render a record that equals the previous one. Each record therefore includes this counter,
	 * which `forceRender` increments to make it differ.
	 */
	#repetition = 0;
	/** The counter's value in the record that was last rendered. */
	#renderedRepetition = 0;
	/** The index of `#record` for the runner's blocking query. */
	#version = 1;

	constructor(options: Options) {
		this.#options = options;
		this.#data = new TemplateData(options.config, options.files);
		this.#waiters = createWaiters(options.clock);
	}

	readonly #dependency: Dependency = {
		kind: "routes",
		id: "routes",
		fetch: async (_context, { index, waitMs, signal }) => {
			await this.#waiters.until(() => this.#version > index, waitMs, signal);
			return { value: this.#record, index: this.#version, lastContactMs: 0 };
		},
	};

	/**
	 * Returns the record for a rendering, and notes which one was used. `data` looks up the runner's copy of it, which
	 * may be older than the last publication.
	 */
	read<Value>(data: (dependency: Dependency) => Value): Value {
		const record = data(this.#dependency);
		this.#renderedRepetition = (record as { repetition: number } | undefined)?.repetition ?? 0;
		return record;
	}

	/**
	 * Schedules a publication. Set `isUrgent` if the change takes effect only once the file has been rendered; it is then
	 * written without delay.
	 */
	publish(publication: Publication, isUrgent: boolean): void {
		this.#next = { ...publication, repetition: this.#repetition };

		const isScheduledSoonEnough = this.#timer !== undefined && (this.#timer.isUrgent || !isUrgent);
		if (!isScheduledSoonEnough) this.#schedule(isUrgent ? 0 : batchDelayMs, isUrgent);
	}

	/**
	 * Makes the templates render the next publication even if it changes nothing. Returns a function that reports whether
	 * they have done so.
	 */
	forceRender(): () => boolean {
		const repetition = ++this.#repetition;
		return () => this.#renderedRepetition >= repetition;
	}

	#schedule(delayMs: number, isUrgent: boolean): void {
		this.#timer?.timer.cancel();
		const timer = this.#options.clock.after(delayMs, () => {
			this.#timer = undefined;
			void this.fileWork.run(() => this.#write());
		});
		this.#timer = { timer, isUrgent };
	}

	async #write(): Promise<void> {
		const { files, log, passive } = this.#options;
		const publication = this.#next;
		if (publication === undefined) return;
		this.#next = undefined;

		try {
			if (!passive) await files.writeCertificates(publication.snapshot.certificates.certificates);

			this.#record = {
				...this.#data.build(publication.snapshot, publication.machine),
				repetition: publication.repetition,
			};
			this.#version++;
			this.#waiters.wake();

			if (!passive && publication.saved !== undefined) await saveRoutes(files.paths.saved, publication.saved());
		} catch (error) {
			log.error(`routes: cannot write to the data directory: ${errorMessage(error)}`);

			// Retry later, with a newer publication if one has arrived.
			this.#next ??= publication;
			const isUrgent = false;
			this.#schedule(retryMs, isUrgent);
		}
	}

	/** Writes any pending publication, and stops the timer. */
	async close(): Promise<void> {
		await this.fileWork.run(() => this.#write());
		this.#timer?.timer.cancel();
	}
}
