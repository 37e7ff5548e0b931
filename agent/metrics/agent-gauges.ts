import { monitorEventLoopDelay, PerformanceObserver } from "node:perf_hooks";
import type { Clock } from "../../lib/env/index.ts";
import type { Metrics } from "../../lib/metrics/index.ts";
import { version } from "../../lib/version.ts";
import type { TelemetryConfig } from "../config/index.ts";
import type { LanPool } from "../gossip/pool/index.ts";
import type { LocalAgent } from "../local/index.ts";
import { trackRecentPeak } from "./recent-peak.ts";
import type { AgentMetricName } from "./table.ts";

/** The parts of an agent that the gauges read. */
interface GaugeSources {
	readonly local: LocalAgent;
	/** Undefined on an agent without a gossip pool. */
	readonly pool: Pick<LanPool, "getGossipStats" | "takeLatenessMaxMs"> | undefined;
	readonly clock: Clock;
}

/** Sampling interval for the event loop's delay, in milliseconds. */
const delayResolutionMs = 100;

/** Registers gauges for the process, local registrations and gossip. They cost nothing until they are read. */
export function registerGauges(metrics: Metrics<AgentMetricName>, { local, pool, clock }: GaugeSources): void {
	metrics.gauge("runtime.alloc_bytes", () => process.memoryUsage().heapUsed);
	metrics.gauge("runtime.sys_bytes", () => process.memoryUsage.rss());
	metrics.gauge("runtime.cpu_seconds", () => {
		const { user, system } = process.cpuUsage();
		return (user + system) / 1e6;
	});
	metrics.gauge("runtime.uptime_seconds", () => process.uptime());
	observeEventLoop(metrics, clock);

	metrics.gauge("agent.services", () => local.services().size);
	metrics.gauge("agent.checks", () => local.checks().size);
	for (const status of ["warning", "critical"]) {
		const failing = () => [...local.checks().values()].filter(({ current }) => current.status === status);
		metrics.gauge("agent.checks_failing", () => failing().length, { status });
	}

	metrics.gauge("version", () => 1, { version });
	metrics.gauge("members", () => local.members().length);

	const countAlive = (isServer: boolean) =>
		local.members().filter(({ status, tags }) => status === "alive" && (tags["role"] === "consul") === isServer).length;
	metrics.gauge("members.servers", () => countAlive(true));
	metrics.gauge("members.clients", () => countAlive(false));
	metrics.gauge("members.failed", () => local.members().filter(({ status }) => status === "failed").length);

	if (pool !== undefined) {
		metrics.gauge("memberlist.health.score", () => pool.getGossipStats().healthScore);
		metrics.gauge("memberlist.probes", () => pool.getGossipStats().probes);
		metrics.gauge("memberlist.probes_failed", () => pool.getGossipStats().failedProbes);
		metrics.gauge("memberlist.refutations", () => pool.getGossipStats().refutations);
		metrics.gauge(
			"memberlist.lateness_max_ms",
			trackRecentPeak(() => pool.takeLatenessMaxMs(), clock),
		);
	}
}

/** Registers metrics for the event loop's delay since the last reading and for garbage collection pauses. */
function observeEventLoop(metrics: Metrics<AgentMetricName>, clock: Clock): void {
	const delay = monitorEventLoopDelay({ resolution: delayResolutionMs });
	// The histogram records the time between samples, so subtract the sampling interval.
	const toDelayMs = (ns: number) => {
		// Sampling is an idle agent's largest cost, so it starts only when one of these gauges is first read.
		delay.enable();
		return Math.max(0, ns / 1e6 - delayResolutionMs);
	};

	// Register this gauge before the maximum: gauges are read in this order, and reading the maximum resets the
	// histogram.
	metrics.gauge("runtime.event_loop_delay_p99_ms", () => toDelayMs(delay.percentile(99)));
	const takeMaxMs = () => {
		const maxMs = toDelayMs(delay.max);
		delay.reset();
		return maxMs;
	};
	metrics.gauge("runtime.event_loop_delay_max_ms", trackRecentPeak(takeMaxMs, clock));

	const pause = metrics.sampler("runtime.gc_pause_ms");
	const pauseNs = metrics.sampler("runtime.gc_pause_ns");
	const total = { runs: 0, ns: 0 };
	metrics.gauge("runtime.total_gc_runs", () => total.runs);
	metrics.gauge("runtime.total_gc_pause_ns", () => total.ns);

	new PerformanceObserver((list) => {
		for (const { duration } of list.getEntries()) {
			const ns = Math.round(duration * 1e6);
			pause(duration);
			pauseNs(ns);
			total.runs++;
			total.ns += ns;
		}
	}).observe({ entryTypes: ["gc"] });
}

/** Returns a function that decides whether a metric is shown. The rule with the longest matching prefix decides. */
export function metricFilter({ rules, isShownDefault }: TelemetryConfig["filter"]): (name: string) => boolean {
	const longestFirst = [...rules].sort((one, other) => other.prefix.length - one.prefix.length);
	return (name) => longestFirst.find(({ prefix }) => name.startsWith(prefix))?.isShown ?? isShownDefault;
}
