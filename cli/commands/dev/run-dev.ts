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
import { untilFatalSignals } from "../../signals.ts";
import { takeDir } from "./directory.ts";
import { startGuard } from "./guard.ts";
import { tellHealth } from "./health-lines.ts";
import { createInstances, hostInUrl, type Instances } from "./instances.ts";
import { createJournal, type Journal } from "./journal.ts";
import type { DevOptions } from "./options.ts";
import { createProxy, type DevProxy } from "./proxy.ts";
import { answersSoon } from "./responses.ts";

type Closer = () => Promise<void> | void;

/**
 * Starts all programs, prints their events, and stops them on SIGINT or SIGTERM. Returns the exit code. If a step
 * fails, for example because of a busy port or a missing program, it stops the programs that were already started and
 * throws the error.
 */
export async function runDev(options: DevOptions, io: CommandIo): Promise<number> {
	const opened: Closer[] = [];
	const stop = new AbortController();
	const ended = untilSignal(io.env).then(() => stop.abort());

	try {
		const started = start(options, io, opened, stop.signal);
		await Promise.race([started, ended]);
		await ended;

		io.stdout("\nStopping all programs ...\n");
		// The signal may have arrived during startup. Wait for startup to finish, so that a program that is just starting
		// is stopped too.
		await Promise.allSettled([started]);
		return 0;
	} finally {
		for (let closer = opened.pop(); closer !== undefined; closer = opened.pop()) {
			await Promise.resolve(closer()).catch((error: unknown) => io.stderr(`${errorMessage(error)}\n`));
		}
	}
}

async function start(options: DevOptions, io: CommandIo, opened: Closer[], stopped: AbortSignal): Promise<void> {
	const startedAtMs = nodeClock.monotonicMs();
	const journal = createJournal(io);

	const dir = takeDir(options.dir);
	opened.push(() => dir.release());
	const guard = startGuard(dir);
	opened.push(() => guard.close());

	let instances: Instances | undefined;
	let proxy: DevProxy | undefined;
	const httpAddress = `${hostInUrl(options.address)}:${options.httpPort}`;
	const agent = await startDevAgent(options, io, () => ({
		Instances: instances?.status() ?? [],
		Proxy: proxy?.status() ?? null,
		Events: [...journal.events],
	}));
	opened.push(() => agent.close());

	const client = createClient({ address: httpAddress });
	opened.push(() => client.close());

	proxy = createProxy(options, dir.data, guard, journal);
	if (proxy.installed) await requireFreePort(options);

	instances = createInstances({ ids: ["api-1", "api-2"], options, client, guard, journal });
	const watching = new AbortController();
	opened.push(() => watching.abort());
	void tellHealth(client, "api", journal, watching.signal);
	opened.push(() => instances?.stop());
	await instances.start();

	proxy.start();
	opened.push(() => proxy?.stop());

	const proxyAddress = `${hostInUrl(options.address)}:${options.proxyPort}`;
	if (proxy.installed && !(await answersSoon(options, stopped))) {
		if (stopped.aborted) return;
		journal.report(
			"note",
			`HAProxy is not serving http://${proxyAddress}/ yet; see the web UI for its configuration and state`,
		);
	}

	io.stdout(welcome(options, proxy, instances, journal, nodeClock.monotonicMs() - startedAtMs));
}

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
		const reason = errorCode(error) === "EADDRINUSE" ? "is in use by another process" : errorMessage(error);
		throw new DiscoError(
			"ADDRESS_IN_USE",
			`HAProxy's address ${address}:${proxyPort} ${reason}; stop it, or choose another port with -proxy-port`,
		);
	}

	server.close();
	await once(server, "close");
}

function welcome(options: DevOptions, proxy: DevProxy, instances: Instances, journal: Journal, tookMs: number): string {
	const host = hostInUrl(options.address);
	const [first] = instances.status();
	const dig = `dig @${options.address} -p ${options.dnsPort}`;
	const disco =
		options.httpPort === 8500 && options.address === "127.0.0.1" ? "" : `DISCO_HTTP_ADDR=${host}:${options.httpPort} `;
	// After `npm start` in a clone, the programs are not on the PATH.
	const program = process.argv[1] === resolve("dist/disco.js") ? "node dist/disco.js" : "disco";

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
		["File", `${options.dir}/haproxy.cfg`],
	];

	const tries = [
		...(proxy.installed ? [`curl http://${host}:${options.proxyPort}/`] : []),
		`curl http://${host}:${options.httpPort}/v1/health/service/api?passing`,
		`${dig} api.service.consul SRV`,
		...(proxy.installed ? [`${dig} api.haproxy.service.consul`] : []),
		`${disco}${program} kv put greeting hello`,
		`kill ${first?.PID ?? "PID"}    (stops api-1; it restarts after 10 s)`,
	];

	return [
		"",
		journal.strong(`disco is ready in ${(tookMs / 1000).toFixed(1)} s. Ctrl-C stops everything.`),
		"",
		...rows.map(([label = "", text = ""]) => `  ${label.padEnd(10)}${text}`),
		"",
		"Try, in another terminal:",
		...tries.map((text) => `  ${text}`),
		"",
		"",
	].join("\n");
}

/** How often to check whether npm's shell is still running. */
const parentLookMs = 500;

/**
 * Resolves on the first signal. The handlers stay installed until the process exits, so that a second Ctrl-C does not
 * interrupt the cleanup.
 */
function untilSignal(env: CommandIo["env"]): Promise<void> {
	return new Promise((resolve) => {
		untilFatalSignals().signal.addEventListener("abort", () => resolve());

		// npm runs this program in a shell that exits on SIGTERM without forwarding the signal.
		if (env["npm_lifecycle_event"] === undefined) return;
		const parent = process.ppid;
		const look = setInterval(() => {
			if (process.ppid !== parent) resolve();
		}, parentLookMs);
		// If the start fails, this timer must not keep the process alive.
		look.unref();
	});
}
