import { once } from "node:events";
import { createServer } from "node:net";
import { resolve } from "node:path";
import { loadAgentConfig } from "../../../agent/config/index.ts";
import { startAgent } from "../../../agent/runtime/index.ts";
import { createClient } from "../../../client/index.ts";
import { DiscoError, errorCode, errorMessage } from "../../../lib/errors.ts";
import { createLogger } from "../../../lib/log/index.ts";
import { nodeClock } from "../../../lib/node/index.ts";
import type { CommandIo } from "../../command.ts";
import { catchFatalSignals } from "../../signals.ts";
import { claimDirectory } from "./directory.ts";
import { startGuard } from "./guard.ts";
import { reportHealthChanges } from "./health-lines.ts";
import { createInstances, hostInUrl, type Instances } from "./instances.ts";
import { createJournal, type Journal } from "./journal.ts";
import type { DevOptions } from "./options.ts";
import { createProxy, type DevProxy } from "./proxy.ts";
import { sampleRoute } from "./routing.ts";
import { removeRouteWithSample } from "./sample-route.ts";
import { waitForProxy, waitForRoute } from "./wait-for-proxy.ts";

/** Stops one program, or releases one resource. */
type Closer = () => Promise<void> | void;

/**
 * Starts all programs, prints their events, and stops them on SIGINT or SIGTERM. Returns the exit code. If a step
 * fails, for example because of a busy port or a missing program, this function stops the programs that were already
 * started and throws the error.
 */
export async function runDev(options: DevOptions, io: CommandIo): Promise<number> {
	const closers: Closer[] = [];
	const stop = new AbortController();
	const signalled = untilSignal(io.env).then(() => stop.abort());

	try {
		const started = startPrograms(options, io, closers, stop.signal);
		// The race throws if startup fails. Otherwise, keep running until a signal arrives.
		await Promise.race([started, signalled]);
		await signalled;

		io.stdout("\nStopping all programs ...\n");
		// The signal may have arrived during startup. Wait for startup to finish, so that a program that is just starting
		// is stopped too.
		await Promise.allSettled([started]);
		return 0;
	} finally {
		// Clean up in the reverse order of startup.
		for (let closer = closers.pop(); closer !== undefined; closer = closers.pop()) {
			await Promise.resolve(closer()).catch((error: unknown) => io.stderr(`${errorMessage(error)}\n`));
		}
	}
}

/** Starts the agent, the sample instances and the balancer. Each step adds its cleanup function to `closers`. */
async function startPrograms(
	options: DevOptions,
	io: CommandIo,
	closers: Closer[],
	stopped: AbortSignal,
): Promise<void> {
	const startedAtMs = nodeClock.monotonicMs();
	const journal = createJournal(io);

	const dir = claimDirectory(options.dir);
	closers.push(() => dir.release());
	const guard = startGuard(dir);
	closers.push(() => guard.close());

	let instances: Instances | undefined;
	let proxy: DevProxy | undefined;
	const httpAddress = `${hostInUrl(options.address)}:${options.httpPort}`;
	const agent = await startDevAgent(options, io, () => ({
		Instances: instances?.status() ?? [],
		Proxy: proxy?.status() ?? null,
		Events: [...journal.events],
	}));
	closers.push(() => agent.close());

	const client = createClient({ address: httpAddress });
	closers.push(() => client.close());

	proxy = createProxy(options, dir.data, guard, journal);
	if (proxy.installed) await requireFreePort(options);

	const route = proxy.servesRoutes ? sampleRoute : undefined;
	instances = createInstances({ ids: ["api-1", "api-2"], route, options, client, guard, journal });
	const watching = new AbortController();
	closers.push(() => watching.abort());
	void reportHealthChanges(client, "api", journal, watching.signal);
	if (route !== undefined) void removeRouteWithSample(client, journal, watching.signal);
	closers.push(() => instances?.stop());
	await instances.start();

	proxy.start();
	closers.push(() => proxy?.stop());

	const proxyAddress = `${hostInUrl(options.address)}:${options.proxyPort}`;
	if (proxy.installed && !(await waitForProxy(options, stopped))) {
		if (stopped.aborted) return;
		journal.report(
			"note",
			`HAProxy is not serving http://${proxyAddress}/ yet; see the web UI for its configuration and state`,
		);
	} else if (proxy.servesRoutes && !(await waitForRoute(client, stopped))) {
		if (stopped.aborted) return;
		journal.report("note", 'the balancer has not reported a working route yet; run "disco routes" to see why');
	}

	io.stdout(formatWelcome(options, proxy, instances, journal, nodeClock.monotonicMs() - startedAtMs));
}

/** Starts an agent inside this process. `devStatus` supplies the state of the other programs to the web UI. */
async function startDevAgent(options: DevOptions, io: CommandIo, devStatus: () => unknown) {
	const args = [
		"-dev",
		"-ui",
		"-node=dev",
		`-bind=${options.address}`,
		`-client=${options.address}`,
		"-log-level=warn",
	];
	args.push(`-http-port=${options.httpPort}`, `-dns-port=${options.dnsPort}`);

	const config = loadAgentConfig(args, { hostName: "dev", env: io.env });
	if (config === undefined) throw new Error("unreachable: the arguments do not include -help");

	const logger = createLogger({
		level: config.log.level,
		clock: nodeClock,
		module: "agent",
		write: (line) => io.stderr(line),
	});
	return startAgent(config, { logger, devStatus });
}

/** Fails if HAProxy's port is in use. HAProxy itself would report this only after everything else has started. */
async function requireFreePort({ address, proxyPort }: DevOptions): Promise<void> {
	const server = createServer();
	try {
		server.listen(proxyPort, address);
		await once(server, "listening");
	} catch (error) {
		const problem =
			errorCode(error) === "EADDRINUSE"
				? "is in use by another process; stop that process, or choose"
				: `cannot be used (${errorMessage(error)}); choose`;
		throw new DiscoError(
			"ADDRESS_IN_USE",
			`HAProxy's address ${address}:${proxyPort} ${problem} another port with -proxy-port`,
		);
	}

	server.close();
	await once(server, "close");
}

function formatWelcome(
	options: DevOptions,
	proxy: DevProxy,
	instances: Instances,
	journal: Journal,
	startupMs: number,
): string {
	const host = hostInUrl(options.address);
	const [firstInstance, secondInstance] = instances.status();
	const dig = `dig @${options.address} -p ${options.dnsPort}`;
	const usesDefaultAddress = options.httpPort === 8500 && options.address === "127.0.0.1";
	const envPrefix = usesDefaultAddress ? "" : `DISCO_HTTP_ADDR=${host}:${options.httpPort} `;
	// After `npm start` in a clone, the programs are not on the PATH.
	const program = process.argv[1] === resolve("dist/disco.js") ? "node dist/disco.js" : "disco";
	const { WhyNoRoutes: whyNoRoutes, HTTPSPort: httpsPort } = proxy.status();
	const sampleUrl = new URL(sampleRoute);
	sampleUrl.port = String(options.proxyPort);

	const rows = [
		["Web UI", `http://${host}:${options.httpPort}/ui/`],
		["HTTP API", `http://${host}:${options.httpPort}/v1/`],
		["DNS", `${options.address}:${options.dnsPort} (UDP and TCP)`],
		[
			"HAProxy",
			proxy.installed
				? `http://${host}:${options.proxyPort}/`
				: `${options.haproxy} is not installed; the web UI shows the rendered file`,
		],
		["Routes", whyNoRoutes || `${sampleUrl} (routes with HTTPS use port ${httpsPort})`],
		["File", `${options.dir}/haproxy.cfg`],
	];

	const suggestions = [
		// Only requests to a route appear in the web UI's charts.
		...(proxy.servesRoutes ? [`curl ${sampleUrl}`] : []),
		...(proxy.installed ? [`curl http://${host}:${options.proxyPort}/`] : []),
		`curl http://${host}:${options.httpPort}/v1/health/service/api?passing`,
		`${dig} api.service.consul SRV`,
		...(proxy.installed ? [`${dig} api.haproxy.service.consul`] : []),
		...(proxy.servesRoutes
			? [
					`${envPrefix}${program} routes`,
					`${envPrefix}${program} services register -name=shop -port=${secondInstance?.Port} -meta=route=http://shop.localhost`,
					`curl http://shop.localhost:${options.proxyPort}/`,
				]
			: []),
		`${envPrefix}${program} kv put greeting hello`,
		`kill ${firstInstance?.PID ?? "PID"}    (stops api-1; it restarts after 10 s)`,
	];

	return [
		"",
		journal.strong(`disco is ready in ${(startupMs / 1000).toFixed(1)} s. Ctrl-C stops everything.`),
		"",
		...rows.map(([label = "", text = ""]) => `  ${label.padEnd(10)}${text}`),
		"",
		"Try, in another terminal:",
		...suggestions.map((text) => `  ${text}`),
		"",
		"",
	].join("\n");
}

/** How often to check whether npm's shell is still running. */
const parentCheckMs = 500;

/**
 * Resolves on the first signal. The handlers stay installed until the process exits, so that a second Ctrl-C does not
 * interrupt the cleanup.
 */
function untilSignal(env: CommandIo["env"]): Promise<void> {
	return new Promise((resolve) => {
		catchFatalSignals().signal.addEventListener("abort", () => resolve());

		// npm runs this program in a shell that exits on SIGTERM without forwarding the signal. Under npm, a change of the
		// parent process therefore counts as a signal too.
		if (env["npm_lifecycle_event"] === undefined) return;
		const parent = process.ppid;
		const parentCheck = setInterval(() => {
			if (process.ppid !== parent) resolve();
		}, parentCheckMs);
		// If startup fails, this timer must not keep the process alive.
		parentCheck.unref();
	});
}
