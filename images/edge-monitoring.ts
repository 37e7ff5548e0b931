import { chmodSync, chownSync, existsSync, mkdirSync } from "node:fs";
import { isIP } from "node:net";
import { DiscoError } from "../lib/errors.ts";
import { tryParseListenAddress } from "../lib/net/listen-address.ts";
import { parseReceivers } from "../lib/notify/receivers.ts";
import { routeAddressText } from "../lib/routes/address.ts";
import { namedNetworks, parseNetwork } from "../lib/routes/network.ts";
import { outsideHeader, parseUiAddress } from "../lib/routes/web-ui.ts";
import { quoteShort } from "../lib/text/index.ts";
import { type Environment, lookUpUser } from "./child.ts";
import type { Program } from "./supervisor.ts";

/** Exists while the web UI's route may be registered, so that the route is removed after `DISCO_UI` is unset. */
const uiMarkerFile = "/data/edge-ui";
const socketsDir = "/data/metrics";
/** The maximum length of a service's metadata value, in which the allowlist is stored. */
const metaLengthMax = 512;
const clusterPorts = [8300, 8301, 8302, 8303, 8500, 8600];

/** What `DISCO_NOTIFY`, `DISCO_UI` and `DISCO_METRICS` add to disco-edge. */
interface Monitoring {
	/** The environment for all programs. It omits `DISCO_NOTIFY`, which can contain secrets that only the agent needs. */
	readonly env: Environment;
	readonly agentEnv: Environment;
	readonly agentArgs: readonly string[];
	/** Returns the programs that these variables enable. Their code is not loaded until they start. */
	tools(log: (line: string) => void): readonly Program[];
}

/** Parses and validates the monitoring variables, without side effects. Errors: `OPTION_INVALID`, `CONFIG_INVALID`. */
export function edgeMonitoring(containerEnv: Environment): Monitoring {
	const { DISCO_NOTIFY, ...env } = containerEnv;
	// Only validate the receivers here. The agent parses them again.
	parseReceivers(DISCO_NOTIFY);
	const ui = parseUiAddress(env["DISCO_UI"]);
	const allowlist = parseAllowlist(env["DISCO_UI_ALLOW"]);
	const metrics = parseMetricsAddress(env);

	// The service metadata that defines the web UI's route. The header marks its requests as coming from outside.
	const meta = ui && {
		route: routeAddressText(ui),
		route_allow: allowlist,
		[`route_request_header_${outsideHeader.replaceAll("-", "_")}`]: "1",
	};

	// Each container uses its own socket prefix, because two containers share the volume during an upgrade.
	const prefix = `${socketsDir}/${Date.now()}-`;

	return {
		env: { ...env, ...(metrics && { DISCO_METRICS_SOCKETS: prefix }) },
		agentEnv: { DISCO_NOTIFY },
		agentArgs: ui === undefined ? [] : [`-hcl=http_config { allowed_hosts = ["${ui.host}"] }`],
		tools(log) {
			const tools: Program[] = [];
			if (meta !== undefined || existsSync(uiMarkerFile)) {
				tools.push({
					name: "web UI route",
					run: async (stop) => (await import("./edge-ui.ts")).maintainUiRoute(meta, uiMarkerFile, stop),
				});
			}

			if (metrics !== undefined) {
				createSocketsDir(socketsDir, lookUpUser("disco").gid);
				tools.push({
					name: "metrics page",
					run: async (stop) => (await import("./edge-metrics.ts")).serveMetrics({ ...metrics, prefix, log }, stop),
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

/** Validates `DISCO_UI_ALLOW` and returns it as a comma-separated list. The default is `lan`. */
function parseAllowlist(text = ""): string {
	const names: readonly string[] = text.match(/[^\s,]+/g) ?? ["lan"];
	const invalidName = names.find((name) => !namedNetworks.has(name.toLowerCase()) && parseNetwork(name) === undefined);
	if (invalidName !== undefined)
		throw optionError(
			`DISCO_UI_ALLOW: invalid value ${quoteShort(invalidName)}; expected an IP address, a network such as 10.0.0.0/8, lan, cloudflare or tailscale`,
		);

	if (names.join().length > metaLengthMax)
		throw optionError(`DISCO_UI_ALLOW is longer than ${metaLengthMax} characters; combine addresses into networks`);
	return names.join();
}

function parseMetricsAddress(env: Environment): ReturnType<typeof tryParseListenAddress> {
	const text = env["DISCO_METRICS"]?.trim() ?? "";
	if (text === "") return undefined;

	const address = tryParseListenAddress(text.replace(/^localhost:/, ""));
	// Reject port 1, because a user who sets DISCO_METRICS=1 means "on" and has to be told to specify an address.
	if (address === undefined || address.port <= 1 || isIP(address.host) === 0)
		throw optionError(`DISCO_METRICS: ${quoteShort(text)} is not an IP address with a port, such as 127.0.0.1:9480`);

	const reservedPorts = [...clusterPorts, Number(env["DISCO_HTTP_PORT"] || 80), Number(env["DISCO_HTTPS_PORT"] || 443)];
	if (reservedPorts.includes(address.port))
		throw optionError(`DISCO_METRICS: disco-edge needs port ${address.port} itself; choose another port, such as 9480`);
	return address;
}

function optionError(text: string): DiscoError {
	return new DiscoError("OPTION_INVALID", text);
}
