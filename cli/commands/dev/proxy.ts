import { spawnSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { Backoff } from "../../../lib/async/backoff.ts";
import { keepRunning } from "../../../lib/async/restart-loop.ts";
import { hostPort } from "../../../lib/net/ip-address.ts";
import { nodeClock } from "../../../lib/node/index.ts";
import { parseLogEvent } from "../../../protocol/tools/log-events.ts";
import { type Child, startChild } from "./child.ts";
import type { Guard } from "./guard.ts";
import type { Journal } from "./journal.ts";
import type { DevOptions } from "./options.ts";
import {
	chooseHttpsPort,
	clearProductionSettings,
	explainMissingRoutes,
	installAdvice,
	sampleRoute,
} from "./routing.ts";

export type DevProxy = ReturnType<typeof createProxy>;

/**
 * The initial and maximum delay before the balancer is restarted after an unexpected exit. The delay doubles each time.
 */
const restartDelay = { firstMs: 500, maxMs: 10_000 };

/**
 * Runs `disco-template balancer`, and reports the events in its log. If HAProxy is not installed, the balancer only
 * renders the configuration file.
 */
export function createProxy(options: DevOptions, dataDir: string, guard: Guard, journal: Journal) {
	const file = join(options.dir, "haproxy.cfg");
	const address = hostPort(options.address, options.proxyPort);
	const version = readHaproxyVersion(options.haproxy);
	const installed = version !== "";
	const whyNoRoutes = explainMissingRoutes(options, version);
	const servesRoutes = whyNoRoutes === "";

	const args = [
		...[options.templateProgram, "balancer", `-data-dir=${dataDir}`, `-destination=${file}`],
		...[`-bind=${options.address}`, `-http-port=${options.proxyPort}`, `-program=${options.haproxy}`],
		...[`-consul-addr=${hostPort(options.address, options.httpPort)}`, "-log-level=info", `-no-commands=${!installed}`],
		...(options.template === undefined ? [] : [`-source=${options.template}`]),
	];
	// The default service receives requests for an IP address or localhost. DISCO_COMPAT is cleared, so that the balancer
	// does not inherit the user's value.
	const env = {
		HAPROXY_BIND: address,
		HAPROXY_SOCKET_DIR: dataDir,
		HAPROXY_DEFAULT_SERVICE: "api",
		DISCO_COMPAT: "",
		...(servesRoutes ? { ...clearProductionSettings(process.env), DISCO_DEV_ROUTE: sampleRoute } : {}),
	};

	const readConfig = () => (existsSync(file) ? readFileSync(file, "utf8") : "");
	const stopping = new AbortController();
	let child: Child | undefined;
	let isRunning = false;
	let httpsPort = 0;
	// The first error since HAProxy last started or reloaded, or an empty string. The web UI shows it.
	let problem = "";

	function onLine(line: string): void {
		const event = parseLogEvent(line);

		if (event === "warning" || event === "error") {
			if (event === "error") problem ||= line;
			if (!stopping.signal.aborted) journal.report("note", line);
		} else if (event === "programStarted" || event === "haproxyReloaded") {
			journal.report("proxy", isRunning ? "HAProxy reloaded" : `HAProxy listens on ${address}`);
			[isRunning, problem] = [true, ""];
		} else if (event === "rendered") {
			const config = servesRoutes ? selectNamedBackends(readConfig()) : readConfig();
			journal.report("file", `rendered haproxy.cfg: ${summarizeConfig(config)}`);
		}
	}

	/** Runs the balancer until it exits, and returns a message that describes the exit. */
	async function runOnce(): Promise<string> {
		if (servesRoutes) httpsPort = await chooseHttpsPort(options.address, httpsPort);
		if (stopping.signal.aborted) return "the balancer was stopped";

		const mode = servesRoutes ? ["-by-name", `-https-port=${httpsPort}`] : ["-names-only"];
		child = startChild({ command: process.execPath, args: [...args, ...mode], env, guard, onLine });
		const exitMessage = `the balancer exited (${(await child?.ended) ?? "it could not be started"})`;
		[isRunning, problem] = [false, problem || exitMessage];
		return exitMessage;
	}

	function runWithRestarts(): Promise<void> {
		const onFailure = (exitMessage: string, delayMs: number) =>
			journal.report("note", `${exitMessage}; restarting in ${delayMs / 1000} s`);
		const backoff = new Backoff(restartDelay);
		return keepRunning({ run: runOnce, onFailure, backoff, stableMs: restartDelay.maxMs }, nodeClock, stopping.signal);
	}

	return {
		installed,
		servesRoutes,
		start: () => void runWithRestarts(),
		/** Returns HAProxy's state and configuration for the web UI. */
		status: () => ({
			Installed: installed,
			Running: isRunning,
			Version: version,
			Address: address,
			HTTPPort: options.proxyPort,
			HTTPSPort: httpsPort,
			WhyNoRoutes: whyNoRoutes,
			File: file,
			Config: readConfig(),
			Problem: installed
				? problem
				: `${options.haproxy} is not installed, so the file is only rendered. ${installAdvice}.`,
		}),
		async stop() {
			stopping.abort();
			await child?.stop();
		},
	};
}

/** Returns the version, for example `2.6.12`, or an empty string if HAProxy is not installed. */
function readHaproxyVersion(program: string): string {
	const result = spawnSync(program, ["-v"], { encoding: "utf8", timeout: 5_000 });
	if (result.error !== undefined || result.status !== 0) return "";
	return /version (\d[\d.]*)/i.exec(result.stdout)?.[1] ?? "unknown";
}

/** Returns the backends of the services' names. Those of routes are left out, because they contain internal servers. */
function selectNamedBackends(text: string): string {
	const sections = text.split(/^(?=\S)/m);
	return sections.filter((section) => /^backend \S+_backend\s/.test(section)).join("");
}

/** Summarizes an HAProxy configuration, for example as `2 servers for api, web`. */
function summarizeConfig(text: string): string {
	const serverCount = text.match(/^\s+server /gm)?.length ?? 0;
	const services = text.match(/(?<=^backend )\S+(?=_backend\s*$)/gm)?.join(", ") ?? "no service";
	return `${serverCount} ${serverCount === 1 ? "server" : "servers"} for ${services}`;
}
