import type { Fragment } from "./keys.ts";

/** The only `limits.rpc_*` keys that disco implements. */
const rpcLimitsInUse: ReadonlySet<string> = new Set(["rpc_handshake_timeout", "rpc_max_conns_per_client"]);
const noGrpc = "disco has no gRPC port";

/**
 * Returns a warning for each configured key that has no effect in disco. Such keys are accepted so that existing Consul
 * files still load.
 */
export function unusedKeyWarnings(fragment: Fragment): readonly string[] {
	const { telemetry = {}, limits = {}, performance = {} } = fragment;
	const { enabled, cache_duration, exclude_auto_renewable, info_threshold_days } = telemetry.certificate ?? {};

	const unused: readonly (readonly [keys: Readonly<Record<string, unknown>>, reason: string])[] = [
		[
			pickUnused("telemetry", telemetry, (key) => /^(?:statsite|circonus)_/.test(key)),
			"disco sends metrics to StatsD, DogStatsD and OTLP; see docs/reference/metrics.md",
		],
		[
			{ "telemetry.enable_host_metrics": telemetry.enable_host_metrics },
			"disco does not collect host metrics; use a program such as node_exporter",
		],
		[
			pickUnused("telemetry.certificate", { enabled, cache_duration, exclude_auto_renewable, info_threshold_days }),
			"only critical_threshold_days and warning_threshold_days are used",
		],
		[
			{ "telemetry.disable_per_tenancy_usage_metrics": telemetry.disable_per_tenancy_usage_metrics },
			"these metrics exist only in Consul Enterprise",
		],
		[
			pickUnused("limits", limits, (key) => key.startsWith("rpc_") && !rpcLimitsInUse.has(key)),
			"disco does not limit the rate of calls between agents",
		],
		[{ "limits.request_limits": limits.request_limits }, "disco does not limit the rate of reads and writes"],
		[{ "limits.grpc_max_conns_per_client": limits.grpc_max_conns_per_client }, noGrpc],
		[
			pickUnused(
				"performance",
				performance,
				(key) => key.startsWith("grpc_keepalive_") || key === "enable_xds_load_balancing",
			),
			noGrpc,
		],
		[{ enable_debug: fragment.enable_debug }, "disco has no Go profiles; run disco debug to collect diagnostics"],
		[{ cache: fragment.cache }, "disco serves requests from the servers' state, not from a cache"],
	];

	return unused.flatMap(([keys, reason]) =>
		Object.entries(keys)
			.filter(([, value]) => value !== undefined && value !== false)
			.map(([key]) => `${key} has no effect, because ${reason}`),
	);
}

/**
 * Returns the members of a block that `isUnused` selects (default: all), keyed by their full names, such as
 * `limits.rpc_rate`.
 */
function pickUnused(
	block: string,
	members: Readonly<Record<string, unknown>>,
	isUnused: (key: string) => boolean = () => true,
): Readonly<Record<string, unknown>> {
	return Object.fromEntries(
		Object.entries(members)
			.filter(([key]) => isUnused(key))
			.map(([key, value]) => [`${block}.${key}`, value]),
	);
}
