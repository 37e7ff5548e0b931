import { Backoff } from "../async/backoff.ts";
import { pause } from "../env/index.ts";
import { DiscoError, errorMessage } from "../errors.ts";
import { type HaproxyClient, isNoReplyError } from "./client.ts";
import { readSessions, type Session } from "./sessions.ts";

/** How long HAProxy may take to reload. */
const reloadMs = 60_000;
/**
 * How long to wait for the master's reply. It replies or refuses the connection immediately, unless the machine is very
 * busy.
 */
const replyMs = 5_000;
const pollDelay = { firstMs: 10, maxMs: 40 };
/** The pause before a reload is requested again, if the master did not receive the request or declined it. */
const resendMs = 250;

/** The status that the master reports about itself. */
export interface MasterStatus {
	readonly pid: number;
	/** The number of reloads so far, including failed ones. */
	readonly reloads: number;
	/** The outcome of the last start or reload. `running` means that it is still in progress. */
	readonly load: "running" | "succeeded" | "failed";
}

interface UnansweredRequest {
	readonly backend: string;
	readonly server: string;
	readonly receivedBytes: number;
}

/**
 * Controls the HAProxy master process through its socket. While it reloads, the master refuses or closes connections.
 */
export class HaproxyMaster {
	readonly #client: HaproxyClient;
	readonly #path: string;

	constructor(client: HaproxyClient, path: string) {
		this.#client = client;
		this.#path = path;
	}

	/**
	 * Reloads HAProxy, and resolves when the new process is running or the signal is aborted. It sends the command over
	 * the socket, because a SIGUSR2 would be lost while the master is starting or reloading. Fails with `HAPROXY_REFUSED`
	 * (the old process keeps running) or `HAPROXY_TIMEOUT`.
	 */
	async reload(signal: AbortSignal): Promise<void> {
		const { clock } = this.#client;
		const endMs = clock.monotonicMs() + reloadMs;
		const remainingMs = () => Math.max(0, endMs - clock.monotonicMs());

		const before = await this.settled({ timeoutMs: reloadMs, signal });
		while (before !== undefined && !signal.aborted) {
			const reply = await this.#client.askMaster(this.#path, "reload", replyMs).catch(ignoreNoReply);
			if (reply?.startsWith("Success=1")) return;

			// A missing reply does not mean failure: HAProxy 2.6 never replies to `reload`, and a reply can be late or lost.
			// So check whether the master's reload counter has gone up.
			const after = await this.settled({ timeoutMs: remainingMs(), signal });
			if (after === undefined) return;
			if (after.reloads > before.reloads) {
				if (after.load === "failed") throw configRejectedError();
				return;
			}

			if (remainingMs() === 0) throw this.#timeoutError("it did not reload");
			await pause(resendMs, clock, signal);
		}
	}

	/**
	 * Waits until the master is neither starting nor reloading, and returns its status, or undefined if the signal is
	 * aborted. If `pid` is set, it also waits until that process is the master on the socket. Fails with
	 * `HAPROXY_TIMEOUT`.
	 */
	async settled(options: {
		readonly timeoutMs: number;
		readonly signal: AbortSignal;
		readonly pid?: number;
	}): Promise<MasterStatus | undefined> {
		const { timeoutMs, signal, pid } = options;
		const { clock } = this.#client;
		const endMs = clock.monotonicMs() + timeoutMs;
		const backoff = new Backoff(pollDelay);

		while (!signal.aborted) {
			let reason: string;
			try {
				const status = await this.#readStatus();
				const isOtherMaster = pid !== undefined && status.pid !== pid;
				if (!isOtherMaster && status.load !== "running") return status;
				reason = isOtherMaster
					? `another master (pid ${status.pid}) is using its socket`
					: "it is still loading its configuration";
			} catch (error) {
				if (!isNoReplyError(error)) throw error;
				reason = errorMessage(error);
			}

			if (clock.monotonicMs() >= endMs) throw this.#timeoutError(reason);
			await backoff.wait(clock, signal);
		}
		return undefined;
	}

	/** Reads the master's status. Both commands share a connection, so that the same process replies to both. */
	async #readStatus(): Promise<MasterStatus> {
		return parseMasterStatus(await this.#client.askMaster(this.#path, "show proc; show startup-logs", replyMs));
	}

	/**
	 * Counts the HTTP requests in progress, the WebSockets and the TCP connections across all workers. Idle HTTP
	 * connections are not counted. Fails with the errors of `HaproxyClient`.
	 */
	async countOpenStreams(): Promise<Record<"requests" | "webSockets" | "tcp", number>> {
		const processes = await this.#client.askMaster(this.#path, "show proc", replyMs);
		const counts = { requests: 0, webSockets: 0, tcp: 0 };

		for (const sendToWorker of this.#createWorkerSenders(processes, replyMs)) {
			const sessions = await readSessions(sendToWorker);

			for (const { status } of sessions.filter(({ isFromClient }) => isFromClient)) {
				// Status 101 means that the connection was upgraded to a WebSocket.
				if (status === undefined) counts.tcp++;
				else counts[status === 101 ? "webSockets" : "requests"]++;
			}
		}
		return counts;
	}

	/** Lists all workers' HTTP requests without response headers. Fails with the errors of `HaproxyClient`. */
	async listUnansweredRequests(timeoutMs: number): Promise<readonly UnansweredRequest[]> {
		const processes = await this.#client.askMaster(this.#path, "show proc", timeoutMs);
		const lists: (readonly Session[])[] = [];
		for (const send of this.#createWorkerSenders(processes, timeoutMs)) lists.push(await readSessions(send));

		const unanswered = lists.flat().filter(({ status }) => status === -1 || status === 0);
		return unanswered.map(({ backend, server, receivedBytes }) => ({ backend, server, receivedBytes }));
	}

	/**
	 * Returns one function for each worker from before the last reload, which sends a command to that worker. Such
	 * workers are still serving their open connections. Fails with the errors of `HaproxyClient`.
	 */
	async oldWorkers(timeoutMs: number): Promise<readonly ((command: string) => Promise<string>)[]> {
		const processes = await this.#client.askMaster(this.#path, "show proc", replyMs);
		const [, old = ""] = processes.split("# old workers");
		return this.#createWorkerSenders(old, timeoutMs);
	}

	/** Works like `oldWorkers`, but includes the current worker. */
	async allWorkers(timeoutMs: number): Promise<readonly ((command: string) => Promise<string>)[]> {
		return this.#createWorkerSenders(await this.#client.askMaster(this.#path, "show proc", replyMs), timeoutMs);
	}

	/** Returns one function for each worker in the output of `show proc`, which sends it a command through the master. */
	#createWorkerSenders(processes: string, timeoutMs: number): readonly ((command: string) => Promise<string>)[] {
		return Array.from(
			processes.matchAll(/^(\d+) +worker/gm),
			([, pid]) =>
				(command) =>
					this.#client.askMaster(this.#path, `@!${pid} ${command}`, timeoutMs),
		);
	}

	#timeoutError(reason: string): DiscoError {
		return new DiscoError("HAPROXY_TIMEOUT", `HAProxy's master at ${this.#path} is not responding: ${reason}`);
	}
}

export function configRejectedError(): DiscoError {
	return new DiscoError(
		"HAPROXY_REFUSED",
		"HAProxy rejected its new configuration and is keeping the old one; its log says why",
	);
}

/** For `catch`: turns a missing reply into undefined, which the caller must treat as unknown. Throws other errors. */
export function ignoreNoReply(error: unknown): undefined {
	if (!isNoReplyError(error)) throw error;
	return undefined;
}

/**
 * Matches the master's row in `show proc`, and captures its PID, reloads, failed reloads, and major and minor version.
 * HAProxy 2.4 prints an extra number before the reload count, and does not count failed reloads.
 */
const masterRowPattern = /^(\d+) +master +(?:\d+ +)?(\d+) +(?:\[failed: (\d+)\] +)?\d+d\S+ +(\d+)\.(\d+)/m;

/** Parses the reply to `show proc; show startup-logs`. Fails with `HAPROXY_ANSWER`. */
export function parseMasterStatus(reply: string): MasterStatus {
	const [, pid, reloads, failed = 0, major, minor] = masterRowPattern.exec(reply) ?? [];
	if (pid === undefined)
		throw new DiscoError("HAPROXY_ANSWER", `unexpected reply to "show proc": ${JSON.stringify(reply.slice(0, 200))}`);
	const counts = { pid: Number(pid), reloads: Number(reloads) };

	// Before HAProxy 3.1, the master replies only after loading has finished, so the failure counter shows the outcome.
	const repliesWhileLoading = Number(major) * 1000 + Number(minor) >= 3001;
	if (!repliesWhileLoading) return { ...counts, load: Number(failed) > 0 ? "failed" : "succeeded" };

	// Later versions do not count every failure, so the startup log and the list of workers decide. After a failed
	// reload, the surviving worker is listed as an old worker, and there is no current one.
	if (reply.includes("Loading success")) return { ...counts, load: "succeeded" };
	const hasNewWorker = /^# workers\n\d/m.test(reply);
	const hasFailed = /Failed to load worker|Loading failure/.test(reply) || (!hasNewWorker && counts.reloads > 0);
	return { ...counts, load: hasFailed ? "failed" : "running" };
}
