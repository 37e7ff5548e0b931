import type { Context } from "../context.ts";
import type { Instance } from "../plan/container.ts";
import { listReadings, readingKey, selectReadings } from "../plan/readings.ts";
import type { NamedHost } from "./target.ts";

const readingMs = 1_000;

/** Observes whether requests to held instances are still sending their bodies, which long polls and streams are not. */
export class UploadWatch {
	/** When a body last grew. */
	progressMs = Number.NEGATIVE_INFINITY;
	/** Whether a request has no response headers yet. Unlike `Waiting`, this covers the requests from before a reload. */
	hasRequests = false;
	/** Whether all balancers took part in the last reading. */
	isKnown = true;
	readonly #host: NamedHost["host"];
	readonly #instances: readonly Instance[];
	readonly #bytes = new Map<string, number>();
	#readMs = Number.NEGATIVE_INFINITY;

	constructor(host: NamedHost["host"], instances: readonly Instance[]) {
		this.#host = host;
		this.#instances = instances;
	}

	/** Reads the balancers, at most once per second. */
	async update({ clock }: Context): Promise<void> {
		if (clock.monotonicMs() - this.#readMs < readingMs) return;

		const [services, ids] = [this.#instances.map(({ service }) => service), this.#instances.map(({ id }) => id)];
		const report = await this.#host.agent.traffic([...new Set(services)], undefined, true);
		const readings = selectReadings(listReadings(report), this.#host.node, ids);
		this.#readMs = clock.monotonicMs();
		this.isKnown = report.Silent.length === 0 && readings.every(({ UploadedBytes }) => UploadedBytes !== undefined);

		for (const reading of readings) {
			const [key, bytes] = [readingKey(reading), reading.UploadedBytes];
			if (bytes === undefined) continue;

			if (bytes > (this.#bytes.get(key) ?? bytes)) this.progressMs = this.#readMs;
			this.#bytes.set(key, bytes);
		}
		this.hasRequests = [...this.#bytes.values()].some((bytes) => bytes > 0);
	}
}
