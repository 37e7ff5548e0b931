import { once } from "node:events";
import { readdirSync, rmSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { errorMessage } from "../lib/errors.ts";
import { buildMetricFamilies, type MetricFamily, type MetricTable, processMetrics } from "../lib/metrics/index.ts";
import { metricsSocketPath, readMetrics } from "../protocol/telemetry/socket.ts";
import { plainPage, serveStatus } from "../protocol/tools/status-server.ts";

export const edgeMetrics = {
	disco_edge_program_up: {
		type: "gauge",
		help: "1 if the metrics of this disco-edge program could be read, otherwise 0.",
	},
} as const satisfies MetricTable;

/** The name of each program's metrics socket, by the value of its `program` label. */
const programs = { agent: "disco", registrator: "disco-registrator", balancer: "disco-template" };

interface Settings {
	readonly host: string;
	readonly port: number;
	/** The path prefix of the Unix sockets on which this container's programs serve their metrics. */
	readonly prefix: string;
	readonly log: (line: string) => void;
}

/** Serves the combined metrics of the agent, the registrator and the balancer until `stop` is aborted. */
export async function serveMetrics({ host, port, prefix, log }: Settings, stop: AbortSignal): Promise<string> {
	let pendingRead: Promise<readonly MetricFamily[]> | undefined;
	// Concurrent requests share one read.
	const metrics = () => {
		pendingRead ??= readAllMetrics(prefix).finally(() => {
			pendingRead = undefined;
		});
		return pendingRead;
	};

	// Remove sockets that previous containers may have left behind.
	for (const name of readdirSync(dirname(prefix)))
		if (!name.startsWith(basename(prefix))) rmSync(join(dirname(prefix), name), { force: true });

	const server = await serveStatus({
		host,
		port,
		metrics,
		page: () => plainPage(404, "not found; use /metrics\n"),
		listenError: (error) => new Error(`DISCO_METRICS: ${errorMessage(error)}`),
		logger: { error: log },
	});

	if (!stop.aborted) await once(stop, "abort");
	await server.close();
	return "stopped";
}

/**
 * Reads and merges the metrics of all programs. They all report the same process metrics (CPU, memory and so on), so
 * those get a `program` label to tell them apart.
 */
async function readAllMetrics(prefix: string): Promise<readonly MetricFamily[]> {
	const results = await Promise.allSettled(
		Object.values(programs).map((name) => readMetrics(metricsSocketPath(prefix, name))),
	);

	const merged = new Map<string, MetricFamily>();
	const upPoints = Object.keys(programs).map((program, index) => {
		const result = results[index];
		for (const family of result?.status === "fulfilled" ? result.value : []) {
			const programLabel = Object.hasOwn(processMetrics, family.name) && { program };
			const points = family.points.map(({ labels, value }) => ({ labels: { ...labels, ...programLabel }, value }));
			merged.set(family.name, { ...family, points: [...(merged.get(family.name)?.points ?? []), ...points] });
		}
		return { labels: { program }, value: Number(result?.status === "fulfilled") };
	});

	return [...merged.values(), ...buildMetricFamilies(edgeMetrics, { disco_edge_program_up: upPoints })];
}
