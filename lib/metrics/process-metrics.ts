import { readdirSync } from "node:fs";
import type { MetricTable, Readings } from "./family.ts";

/** Metrics that every program has, with the names that Prometheus' own clients use. */
export const processMetrics = {
	process_cpu_seconds_total: { type: "counter", unit: "seconds", help: "CPU time of the process." },
	process_open_fds: { type: "gauge", help: "Open files and connections of the process (Linux)." },
	process_resident_memory_bytes: { type: "gauge", unit: "bytes", help: "Memory of the process." },
	process_start_time_seconds: { type: "gauge", unit: "seconds", help: "Unix time at which the process started." },
} as const satisfies MetricTable;

const startedSeconds = Date.now() / 1000 - process.uptime();

export function processReadings(): Readings<typeof processMetrics> {
	const { user, system } = process.cpuUsage();
	return {
		process_cpu_seconds_total: (user + system) / 1e6,
		process_open_fds: countOpenFiles(),
		process_resident_memory_bytes: process.memoryUsage.rss(),
		process_start_time_seconds: Math.round(startedSeconds * 1000) / 1000,
	};
}

/**
 * Counts the process's open files. Returns an empty list of points, which omits the metric, if they cannot be counted.
 */
function countOpenFiles(): number | readonly [] {
	try {
		// The list includes the directory itself, which is open while it is read.
		return readdirSync("/proc/self/fd").length - 1;
	} catch {
		// Only Linux has this directory.
		return [];
	}
}
