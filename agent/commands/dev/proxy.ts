import { execFile, spawnSync } from "node:child_process";
import { existsSync, type FSWatcher, readFileSync, watch } from "node:fs";
import { basename, join } from "node:path";
import type { Client } from "../../../client/index.ts";
import { errorMessage } from "../../../lib/errors.ts";
import { InOrder } from "../../../lib/in-order.ts";
import { nodeClock } from "../../../lib/node/index.ts";
import { reloadMaster } from "../../../lib/process/haproxy-master.ts";
import { type Child, startChild } from "./child.ts";
import type { Guard } from "./guard.ts";
import type { Journal } from "./journal.ts";
import type { DevOptions } from "./options.ts";

/** HAProxy and its configuration, as the page shows them. */
export interface ProxyStatus {
	readonly Installed: boolean;
	readonly Running: boolean;
	readonly Version: string;
	readonly Address: string;
	readonly File: string;
	/** Content of the rendered file; empty before the first rendering. */
	readonly Config: string;
	/** Why HAProxy does not run or refused the newest file; empty if there is no problem. */
	readonly Problem: string;
}

export interface DevProxy {
	readonly installed: boolean;
	/** Starts to watch the rendered file, which does not have to exist yet. HAProxy starts with the first one. */
	start(): Promise<void>;
	status(): ProxyStatus;
	stop(): Promise<void>;
}

/** Pause after an event before the file is read, because an editor or a rename causes several events for one change. */
const settleMs = 20;
/** How often to check the file without an event, because some file systems send none. */
const pollMs = 1_000;
/** First and longest pause before HAProxy is restarted after it ended by itself. The pause doubles each time. */
const restartMs = 500;
const restartMsMax = 10_000;

/**
 * Runs HAProxy with the rendered file. Each new file is checked first. After a reload, the old worker finishes its connections.
 */
export function createProxy(parts: {
	readonly options: DevOptions;
	/** The path for the socket of HAProxy's master. */
	readonly socket: string;
	readonly client: Client;
	readonly guard: Guard;
	readonly journal: Journal;
}): DevProxy {
	const { options, socket, client, guard, journal } = parts;
	const file = join(options.folder, "haproxy.cfg");
	const version = haproxyVersion(options.haproxy);
	let config = "";
	let problem = version === "" ? `${options.haproxy} is not installed; the web UI shows the rendered file` : "";
	let master: Child | undefined;
	/** Ends the wait for a reload when the master has ended or is about to be stopped. */
	let masterGone = new AbortController();
	let watcher: FSWatcher | undefined;
	let settle: NodeJS.Timeout | undefined;
	let poll: NodeJS.Timeout | undefined;
	let stopping = false;
	let lastLine = "";
	let restart: NodeJS.Timeout | undefined;
	let restarts = 0;
	let registered = "";
	const work = new InOrder();

	function look(): void {
		work.run(take).catch((error: unknown) => journal.tell("note", errorMessage(error)));
	}

	async function take(): Promise<void> {
		if (stopping || !existsSync(file)) return;
		const text = readFileSync(file, "utf8");
		if (text === config) return;
		config = text;
		const services = routedServices(text);
		journal.tell(
			"file",
			`rendered ${basename(file)}: ${countServers(text)} servers for ${services.join(", ") || "no service"}`,
		);
		if (version === "") return;
		const refusal = await checkConfig(options.haproxy, file);
		if (refusal !== undefined) {
			problem = `HAProxy refuses the file: ${refusal}`;
			journal.tell("note", `${problem}; it keeps the previous file`);
			return;
		}
		problem = "";
		if (master === undefined) startMaster();
		else await reload(masterGone.signal);
		await register(services);
	}

	async function reload(signal: AbortSignal): Promise<void> {
		try {
			await reloadMaster(socket, nodeClock, signal);
			if (!signal.aborted) journal.tell("proxy", "HAProxy reloaded");
		} catch (error) {
			problem = `${errorMessage(error)}: ${lastLine}`;
			journal.tell("note", problem);
		}
	}

	function startMaster(): void {
		const child = startChild({
			command: options.haproxy,
			args: ["-W", "-S", socket, "-f", file],
			guard,
			onLine: (line) => {
				lastLine = line;
			},
		});
		if (child === undefined) {
			problem = `HAProxy cannot be started: ${lastLine}`;
			journal.tell("note", problem);
			return;
		}
		master = child;
		masterGone = new AbortController();
		const startedAtMs = nodeClock.monotonicMs();
		journal.tell("proxy", `HAProxy listens on ${options.address}:${options.proxyPort}`);
		void child.ended.then((how) => {
			master = undefined;
			masterGone.abort();
			if (stopping) return;
			problem = `HAProxy ended (${how}): ${lastLine}`;
			if (nodeClock.monotonicMs() - startedAtMs > restartMsMax) restarts = 0;
			const pauseMs = Math.min(restartMsMax, restartMs * 2 ** Math.min(restarts++, 10));
			journal.tell("note", `${problem}; restarting in ${pauseMs / 1000} s`);
			restart = setTimeout(() => {
				if (stopping || master !== undefined) return;
				problem = "";
				startMaster();
			}, pauseMs);
		});
	}

	/** Registers HAProxy as a service with a tag for each service behind it, so that `api.haproxy.service.consul` leads to it. */
	async function register(services: readonly string[]): Promise<void> {
		const key = services.join(" ");
		if (key === registered) return;
		registered = key;
		await client.agent.registerService(
			{
				ID: "haproxy",
				Name: "haproxy",
				Tags: services,
				Address: options.address,
				Port: options.proxyPort,
				Check: { Name: "HAProxy listens", TCP: `${options.address}:${options.proxyPort}`, Interval: "2s" },
			},
			{ replaceExistingChecks: true },
		);
	}

	return {
		installed: version !== "",
		async start() {
			watcher = watch(options.folder, () => {
				clearTimeout(settle);
				settle = setTimeout(look, settleMs);
			});
			poll = setInterval(look, pollMs);
			look();
		},
		status: () => ({
			Installed: version !== "",
			Running: master !== undefined,
			Version: version,
			Address: `${options.address}:${options.proxyPort}`,
			File: file,
			Config: config,
			Problem: problem,
		}),
		async stop() {
			stopping = true;
			masterGone.abort();
			watcher?.close();
			clearTimeout(settle);
			clearInterval(poll);
			clearTimeout(restart);
			await work.idle();
			await master?.stop();
		},
	};
}

/** Returns the version, for example `2.6.12`, or an empty text if HAProxy is not installed. */
function haproxyVersion(program: string): string {
	const shown = spawnSync(program, ["-v"], { encoding: "utf8", timeout: 5_000 });
	if (shown.error !== undefined || shown.status !== 0) return "";
	return /version (\d[\d.]*)/i.exec(shown.stdout)?.[1] ?? "unknown";
}

/**
 * Returns HAProxy's error if it refuses the file, otherwise undefined. It must not block, because the agent runs in this process, too.
 */
function checkConfig(program: string, file: string): Promise<string | undefined> {
	return new Promise((resolve) => {
		execFile(program, ["-c", "-f", file], { timeout: 10_000 }, (error, stdout, stderr) => {
			resolve(error === null ? undefined : firstProblem(`${stderr}${stdout}` || error.message));
		});
	});
}

/** Returns the names of the services for which the template made backends. */
export function routedServices(config: string): string[] {
	return [...config.matchAll(/^backend (\S+)_backend\s*$/gm)]
		.map(([, name]) => name ?? "")
		.filter((name) => name !== "");
}

function countServers(config: string): number {
	return [...config.matchAll(/^\s+server \S+ /gm)].length;
}

/** Returns the line in which HAProxy reports the problem. */
function firstProblem(output: string): string {
	const line = output.split("\n").find((each) => /\[(?:ALERT|WARNING)\]/.test(each) || /error/i.test(each));
	return (line ?? output.split("\n")[0] ?? "").trim();
}
