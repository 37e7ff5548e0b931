import { connect } from "node:net";
import { type Clock, pause } from "../env/index.ts";
import { DiscoError, errorCode } from "../errors.ts";

/** How long HAProxy may take to start or reload. */
const patienceMs = 60_000;
const pollMs = 10;

/**
 * Reloads HAProxy through its master's socket, and resolves when the new process runs. A signal would be lost while the master starts or
 * reloads. Errors: `HAPROXY_REFUSED` (the old process keeps running), `HAPROXY_TIMEOUT`.
 */
export async function reloadMaster(path: string, clock: Clock, signal: AbortSignal): Promise<void> {
	const endMs = clock.monotonicMs() + patienceMs;
	const wait = async () => {
		if (clock.monotonicMs() > endMs)
			throw new DiscoError("HAPROXY_TIMEOUT", `HAProxy's master at ${path} does not answer`);
		await pause(pollMs, clock, signal);
	};
	const until = async (isReached: (reloads: number) => boolean) => {
		while (!signal.aborted) {
			const counts = reloadCounts(await tell(path, "show proc"));
			if (counts !== undefined && isReached(counts.reloads)) return counts;
			await wait();
		}
		return undefined;
	};
	const before = await until(() => true);
	if (before === undefined) return;
	// The master of HAProxy 3.2 answers while its worker starts, but declines to reload.
	while (!signal.aborted && (await tell(path, "reload")).includes("Another reload is still in progress")) await wait();
	const after = await until((reloads) => reloads > before.reloads);
	if (after !== undefined && after.failed > 0) throw refusedFile();
}

export function refusedFile(): DiscoError {
	return new DiscoError("HAPROXY_REFUSED", "HAProxy refuses its new file and keeps the old one; its log says why");
}

/** Resolves when the master's worker has opened its listeners, or when the signal is aborted. */
export async function workerRuns(path: string, clock: Clock, signal: AbortSignal): Promise<void> {
	// Since HAProxy 3.1, the master answers before its worker has started, and a command for that worker would never be answered.
	const runs = async () =>
		(await tell(path, "show startup-logs")).includes("Loading success") ||
		/^(?:2\.|3\.0\b)/.test(await tell(path, "show version"));
	while (!signal.aborted && !(await runs())) await pause(pollMs, clock, signal);
}

/**
 * Counts the HTTP requests in progress, and the WebSockets and TCP connections, of all workers. Idle HTTP connections are neither.
 * Returns undefined if the master does not reply, as during a reload.
 */
export async function openStreams(
	path: string,
): Promise<Record<"requests" | "webSockets" | "tcp", number> | undefined> {
	const processes = await tell(path, "show proc");
	if (reloadCounts(processes) === undefined) return undefined;

	const counts = { requests: 0, webSockets: 0, tcp: 0 };
	for (const [, pid] of processes.matchAll(/^(\d+) +worker/gm)) {
		for (const stream of (await tell(path, `@!${pid} show sess all`)).split(/^0x/m)) {
			// The Runtime API and HAProxy's own tasks have streams, too.
			if (!/^ {2}frontend=(?!GLOBAL ).*listener=\S+ \(id=[1-9]/m.test(stream)) continue;
			const status = /^ {2}txn=.* status=(\S+)/m.exec(stream)?.[1];
			if (status === undefined) counts.tcp++;
			else counts[status === "101" ? "webSockets" : "requests"]++;
		}
	}
	return counts;
}

/**
 * Returns a function that sends a command for each worker from before a reload. These still serve their open connections.
 * Returns undefined if the master does not reply, as during a reload.
 */
export async function oldWorkers(
	path: string,
	timeoutMs = patienceMs,
): Promise<readonly ((command: string) => Promise<string>)[] | undefined> {
	const processes = await tell(path, "show proc");
	if (reloadCounts(processes) === undefined) return undefined;

	const [, old = ""] = processes.split("# old workers");
	return Array.from(
		old.matchAll(/^(\d+) +worker/gm),
		([, pid]) =>
			(command) =>
				tell(path, `@!${pid} ${command}`, timeoutMs),
	);
}

/** Reads the answer to `show proc`. HAProxy 2.4 has another number before that of the reloads, and does not count failed ones. */
export function reloadCounts(answer: string): { readonly reloads: number; readonly failed: number } | undefined {
	const [, reloads, failed = 0] = /\bmaster +(?:\d+ +)?(\d+) +(?:\[failed: (\d+)\]|\d+d)/.exec(answer) ?? [];
	return reloads === undefined ? undefined : { reloads: Number(reloads), failed: Number(failed) };
}

/** The master closes its socket while it reloads. */
const interruptions = new Set(["ENOENT", "ECONNREFUSED", "ECONNRESET", "EPIPE"]);

/** Sends a command to a socket of HAProxy. Returns the reply, which is empty if no process listens there. */
export function tell(path: string, command: string, timeoutMs = patienceMs): Promise<string> {
	return new Promise((resolve, reject) => {
		let answer = "";
		const socket = connect(path, () => socket.write(`${command}; quit\n`));
		socket.setEncoding("utf8").on("data", (text: string) => {
			answer += text;
		});
		socket.setTimeout(timeoutMs, () => socket.destroy());
		socket.on("error", (error) => {
			if (!interruptions.has(errorCode(error) ?? "")) reject(error);
		});
		socket.on("close", () => resolve(answer));
	});
}
