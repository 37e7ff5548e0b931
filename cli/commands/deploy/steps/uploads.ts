import { pause } from "../../../../lib/env/index.ts";
import { countRequestsWithoutResponse } from "../../../../lib/traffic/index.ts";
import type { DeployAgent } from "../adapters/agent.ts";
import type { Context } from "../context.ts";
import type { Instance } from "../plan/container.ts";
import { listReadings, type Reading, readingKey, selectReadings } from "../plan/readings.ts";
import type { NamedHost } from "./target.ts";

const readingMs = 1_000;
/** Requests up to this size do not count as uploads. */
const requestBytesMax = 4_096;

/** Returns whether the unanswered requests of these instances gain bytes, although their number does not grow. */
export async function isUploading(
	agent: DeployAgent,
	services: readonly string[],
	isSelected: (reading: Reading) => boolean,
	{ clock, signal }: Pick<Context, "clock" | "signal">,
): Promise<boolean> {
	const read = async () => {
		const readings = listReadings(await agent.traffic(services, undefined, true)).filter(isSelected);
		return {
			bytes: readings.reduce((sum, { UploadedBytes = Number.NaN }) => sum + UploadedBytes, 0),
			requests: readings.reduce((sum, { Counts }) => sum + countRequestsWithoutResponse(Counts), 0),
			// The first count includes cancelled requests, and the second includes streams.
			waiting: readings.reduce(
				(sum, { Counts }) => sum + Math.min(countRequestsWithoutResponse(Counts), Counts.Open),
				0,
			),
		};
	};

	// One comparison can be spoilt by an upload that ends, or by a request that begins.
	let previous = await read();
	for (let left = 3; left > 0 && previous.bytes > previous.waiting * requestBytesMax; left--) {
		await pause(readingMs, clock, signal);
		const current = await read();
		if (current.requests <= previous.requests && current.bytes > previous.bytes + requestBytesMax) return true;
		previous = current;
	}
	return false;
}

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
