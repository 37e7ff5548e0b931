import { chmodSync, chownSync, existsSync, mkdirSync } from "node:fs";
import { parseReceivers } from "../status/notifications/receivers.ts";
import { type Environment, lookUpUser } from "./child.ts";
import { parseMetricsAddress, parseUiRoute } from "./exposure.ts";
import type { Program } from "./supervisor.ts";

/** Exists while the web UI's route may be registered, so that the route is removed after `DISCO_UI` is unset. */
const uiMarkerFile = "/data/edge-ui";
const socketsDir = "/data/metrics";

/** What `DISCO_NOTIFY`, `DISCO_UI` and `DISCO_METRICS` add to disco-edge. */
interface Monitoring {
	/** The environment for all programs. It omits the variables with secrets that only the agent needs. */
	readonly env: Environment;
	readonly agentEnv: Environment;
	readonly agentArgs: readonly string[];
	/** Returns the programs that these variables enable. Their code is not loaded until they start. */
	tools(log: (line: string) => void): readonly Program[];
}

/** Parses and validates the monitoring variables, without side effects. Errors: `OPTION_INVALID`, `CONFIG_INVALID`. */
export function edgeMonitoring(containerEnv: Environment): Monitoring {
	const { DISCO_NOTIFY, DISCO_BACKUP_COMMAND, ...env } = containerEnv;
	// Only validate the receivers here. The agent parses them again.
	parseReceivers(DISCO_NOTIFY);
	const ui = parseUiRoute(env);
	const metrics = parseMetricsAddress(env);

	// Each container uses its own socket prefix, because two containers share the volume during an upgrade.
	const prefix = `${socketsDir}/${Date.now()}-`;

	return {
		env: { ...env, ...(metrics && { DISCO_METRICS_SOCKETS: prefix }) },
		agentEnv: { DISCO_NOTIFY, DISCO_BACKUP_COMMAND },
		agentArgs: ui === undefined ? [] : [`-hcl=http_config { allowed_hosts = ["${ui.host}"] }`],
		tools(log) {
			const tools: Program[] = [];
			if (ui !== undefined || existsSync(uiMarkerFile)) {
				tools.push({
					name: "web UI route",
					run: async (stop) => (await import("./ui.ts")).maintainUiRoute(ui?.meta, uiMarkerFile, stop),
				});
			}

			if (metrics !== undefined) {
				createSocketsDir(socketsDir, lookUpUser("disco").gid);
				tools.push({
					name: "metrics page",
					run: async (stop) => (await import("./metrics.ts")).serveMetrics({ ...metrics, prefix, log }, stop),
				});
			}

			return tools;
		},
	};
}

/**
 * Creates the directory for the metrics sockets. The sticky bit lets the unprivileged agent create its own socket, but
 * not replace the sockets of the programs that run as root.
 */
export function createSocketsDir(path: string, agentGroupId: number): void {
	mkdirSync(path, { recursive: true, mode: 0o700 });
	chownSync(path, -1, agentGroupId);
	chmodSync(path, 0o1770);
}
