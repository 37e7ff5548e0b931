import { createSocket } from "node:dgram";
import { type Clock, pause } from "../../lib/env/index.ts";
import { errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { MetricFamily } from "../../lib/metrics/index.ts";
import type { Destination, StatsdDestination } from "./destinations.ts";
import { otlpMetrics } from "./otlp-metrics.ts";
import { createFailureReporter } from "./report-failures.ts";
import type { Resource } from "./resource.ts";
import { createOtlpSender } from "./send-otlp.ts";
import { createStatsdEncoder } from "./statsd.ts";

const intervalMs = 10_000;
/** Time limit for the final push, which delays the program's exit. */
const lastPushMsMax = 2_000;

type Send = (families: readonly MetricFamily[], signal: AbortSignal) => Promise<void>;

/**
 * Sends the program's metrics to all destinations every ten seconds. A failure is logged only once until the
 * destination recovers, and has no other effect. Returns a function that sends the metrics one last time and stops.
 */
export function pushMetrics(options: {
	readonly destinations: readonly Destination[];
	readonly resource: Resource;
	readonly families: () => readonly MetricFamily[];
	readonly clock: Clock;
	readonly logger: Logger;
}): () => Promise<void> {
	const { destinations, resource, families, clock, logger } = options;
	const startMs = clock.nowMs();

	const senders = destinations.map((destination): Send => {
		const runAndReport = createFailureReporter("metrics", formatDestination(destination), logger);
		if (destination.kind !== "otlp") {
			const send = createStatsdSender(destination);
			return (snapshot, signal) => runAndReport(signal, () => send(snapshot));
		}

		const sender = createOtlpSender(destination, "metrics", options);
		return async (snapshot, signal) => {
			// The receiver has asked us to wait. Skipping a push loses nothing, because the values are totals since the
			// start.
			if (sender.waitMs() > 0) return;
			await runAndReport(signal, () =>
				sender.send(otlpMetrics(snapshot, { resource, startMs, nowMs: clock.nowMs() }), signal),
			);
		};
	});

	const periodic = new AbortController();
	let timer = clock.after(intervalMs, pushAndReschedule);

	function pushAndReschedule(): void {
		void push(periodic.signal).finally(() => {
			if (!periodic.signal.aborted) timer = clock.after(intervalMs, pushAndReschedule);
		});
	}

	async function push(signal: AbortSignal): Promise<void> {
		try {
			const snapshot = families();
			await Promise.all(senders.map((send) => send(snapshot, signal)));
		} catch (error) {
			logger.error("failed to read the metrics", { error: errorMessage(error) });
		}
	}

	return async () => {
		periodic.abort();
		timer.cancel();
		const last = new AbortController();
		await Promise.race([push(last.signal), pause(lastPushMsMax, clock, last.signal)]);
		last.abort();
	};
}

function createStatsdSender(destination: StatsdDestination): (families: readonly MetricFamily[]) => Promise<void> {
	const encode = createStatsdEncoder(destination);
	const { host, port } = destination;

	return async (families) => {
		const socket = createSocket(host.includes(":") ? "udp6" : "udp4");
		try {
			for (const packet of encode(families)) {
				await new Promise<void>((resolve, reject) => {
					socket.once("error", reject);
					socket.send(packet, port, host, (error) => {
						socket.off("error", reject);
						if (error === null) resolve();
						else reject(error);
					});
				});
			}
		} finally {
			socket.close();
		}
	};
}

function formatDestination(destination: Destination): string {
	return destination.kind === "otlp"
		? destination.url
		: `${destination.kind}://${destination.host}:${destination.port}`;
}
