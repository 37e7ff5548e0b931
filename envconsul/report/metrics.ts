import {
	buildMetricFamilies,
	type MetricFamily,
	type MetricTable,
	processMetrics,
	processReadings,
} from "../../lib/metrics/index.ts";
import type { Expiry } from "../../lib/secrets/vault.ts";

/** The metrics of disco-env, apart from the standard process metrics (CPU, memory and so on). */
export const envMetrics = {
	disco_env_command_running: { type: "gauge", help: "1 while the command is running." },
	disco_env_notifications_total: {
		type: "counter",
		help: "Number of changes that triggered the -on-change signal or command.",
	},
	disco_env_ready: { type: "gauge", help: "1 when the variables are applied, and no change has failed." },
	disco_env_refused_total: {
		type: "counter",
		help: "Number of changes that were not applied because a file could not be written or a command could not run.",
	},
	disco_env_secret_expiry_seconds: {
		type: "gauge",
		unit: "seconds",
		help: "Unix time at which the Vault token or a lease expires.",
	},
	disco_env_starts_total: {
		type: "counter",
		help: "Number of times that the command was started, including restarts after changes.",
	},
} as const satisfies MetricTable;

/** The state of a running disco-env. */
export interface EnvStatus {
	readonly isReady: boolean;
	readonly isRunning: boolean;
	/** When the Vault token and the secrets' leases expire. */
	readonly expiries: readonly Expiry[];
	readonly counts: { readonly starts: number; readonly notifications: number; readonly refused: number };
}

export function envMetricFamilies({ isReady, isRunning, expiries, counts }: EnvStatus): readonly MetricFamily[] {
	return [
		...buildMetricFamilies(envMetrics, {
			disco_env_command_running: Number(isRunning),
			disco_env_notifications_total: counts.notifications,
			disco_env_ready: Number(isReady),
			disco_env_refused_total: counts.refused,
			disco_env_secret_expiry_seconds: expiries.map(({ Name, Kind, EndsAt }) => ({
				labels: { secret: Name, kind: Kind },
				value: Date.parse(EndsAt) / 1000,
			})),
			disco_env_starts_total: counts.starts,
		}),
		...buildMetricFamilies(processMetrics, processReadings()),
	];
}
