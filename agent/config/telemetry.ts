import { hostname } from "node:os";
import { DiscoError, errorMessage } from "../../lib/errors.ts";
import { type Destination, parseDestinations } from "../../protocol/telemetry/destinations.ts";
import type { Fragment } from "./keys.ts";
import type { TelemetryConfig } from "./runtime-config.ts";

/** Returns the settings for reporting metrics. */
export function telemetryConfig({ telemetry = {} }: Fragment, warn: (text: string) => void): TelemetryConfig {
	return {
		metricsPrefix: telemetry.metrics_prefix ?? "consul",
		filter: {
			rules: parseFilterRules(telemetry.prefix_filter ?? [], warn),
			isShownDefault: telemetry.filter_default ?? true,
		},
		disableHostname: telemetry.disable_hostname ?? false,
		prometheusRetentionMs: telemetry.prometheus_retention_time ?? 0,
		destinations: telemetryDestinations(telemetry, warn),
	};
}

/** Returns where the agent sends its metrics. Fails with `TELEMETRY_INVALID`. */
function telemetryDestinations(
	telemetry: NonNullable<Fragment["telemetry"]>,
	warn: (text: string) => void,
): readonly Destination[] {
	const { otlp_endpoint: otlp, otlp_headers: headers } = telemetry;
	// StatsD gauges include the host name in their name, unless `disable_hostname` is set.
	const gaugeHost = telemetry.disable_hostname === true ? "" : hostname();
	const tags = telemetry.dogstatsd_tags ?? [];

	const destinations: Destination[] = [];
	const add = (key: string, address: string) => {
		try {
			for (const each of parseDestinations(address, headers))
				destinations.push(each.kind === "otlp" ? each : { ...each, gaugeHost, tags });
		} catch (error) {
			throw new DiscoError("TELEMETRY_INVALID", `telemetry.${key}: ${errorMessage(error)}`);
		}
	};

	for (const [key, kind] of [
		["statsd_address", "statsd"],
		["dogstatsd_addr", "dogstatsd"],
	] as const) {
		const address = telemetry[key] ?? "";
		if (address.startsWith("unix:"))
			warn(`telemetry.${key} is ignored, because metrics cannot be sent to a unix socket; use HOST:PORT`);
		// As in Consul, an address without a host refers to this machine.
		else if (address !== "") add(key, `${kind}://${address.startsWith(":") ? "127.0.0.1" : ""}${address}`);
	}

	if (otlp) add("otlp_endpoint", otlp);
	return destinations;
}

/**
 * Parses filter rules: `+consul.raft` shows metrics with that prefix, and `-consul.http` hides them. Anything else is
 * ignored with a warning.
 */
function parseFilterRules(texts: readonly string[], warn: (text: string) => void): TelemetryConfig["filter"]["rules"] {
	return texts.flatMap((text) => {
		const [, sign, prefix] = /^([+-])(.+)$/s.exec(text) ?? [];
		if (prefix !== undefined) return [{ prefix, isShown: sign === "+" }];
		warn(`telemetry.prefix_filter: "${text}" is ignored; use + or - followed by a metric name prefix`);
		return [];
	});
}
