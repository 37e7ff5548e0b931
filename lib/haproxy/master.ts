import { Backoff } from "../async/backoff.ts";
import { pause } from "../env/index.ts";
import { DiscoError, errorMessage } from "../errors.ts";
import { type HaproxyClient, isNoReplyError } from "./client.ts";

/** How long HAProxy may take to reload. */
const reloadMs = 60_000;
/** The master replies immediately or refuses the connection, unless the machine is very busy. */
const replyMs = 5_000;
const pollDelay = { firstMs: 10, maxMs: 40 };
/** The pause before a reload is requested again, if the master did not receive the request or declined it. */
const resendMs = 250;

/** The status that the master reports about itself. */
export interface MasterStatus {
	readonly pid: number;
	/** Includes failed reloads. */
	readonly reloads: number;
	/** The outcome of the last start or reload. */
	readonly load: "running" | "succeeded" | "failed";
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
	 * Reloads HAProxy, and resolves when the new process is running or the signal is aborted. It uses the socket, because
	 * SIGUSR2 would be lost while the master is starting or reloading. Errors: `HAPROXY_REFUSED` (the old process keeps
	 * running), `HAPROXY_TIMEOUT`.
	 */
	async reload(signal: AbortSignal): Promise<void> {
		const { clock } = this.#client;
		const endMs = clock.monotonicMs() + reloadMs;
		const remainingMs = () => Math.max(0, endMs - clock.monotonicMs());

		const before = await this.settled({ timeoutMs: reloadMs, signal });
		while (before !== undefined && !signal.aborted) {
			const reply = await this.#client.askMaster(this.#path, "reload", replyMs).catch(ignoreNoReply);
			if (reply?.startsWith("Success=1")) return;

			// HAProxy 2.6 never replies to that command, and a reply can be late or lost, so the master's counter decides.
			const after = await this.settled({ timeoutMs: remainingMs(), signal });
			if (after === undefined) return;
			if (after.reloads > before.reloads) {
				if (after.load === "failed") throw configRejectedError();
				return;
			}

			if (remainingMs() === 0) throw this.#timeout("it did not reload");
			await pause(resendMs, clock, signal);
		}
	}

	/**
	 * Waits until the master is neither starting nor reloading, and returns its status, or undefined if the signal is
	 * aborted. With `pid`, it ignores any other master on the socket. Error: `HAPROXY_TIMEOUT`.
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
				const status = await this.#status();
				const isOther = pid !== undefined && status.pid !== pid;
				if (!isOther && status.load !== "running") return status;
				reason = isOther
					? `another master (pid ${status.pid}) is using its socket`
					: "it is still loading its configuration";
			} catch (error) {
				if (!isNoReplyError(error)) throw error;
				reason = errorMessage(error);
			}

			if (clock.monotonicMs() >= endMs) throw this.#timeout(reason);
			await backoff.wait(clock, signal);
		}
		return undefined;
	}

	/** Reads the master's status. Both commands share a connection, so that the same process replies to both. */
	async #status(): Promise<MasterStatus> {
		return parseMasterStatus(await this.#client.askMaster(this.#path, "show proc; show startup-logs", replyMs));
	}

	/**
	 * Counts the HTTP requests in progress, the WebSockets and the TCP connections across all workers. Idle HTTP
	 * connections are not counted. Fails with the client's errors.
	 */
	async openStreams(): Promise<Record<"requests" | "webSockets" | "tcp", number>> {
		const processes = await this.#client.askMaster(this.#path, "show proc", replyMs);
		const counts = { requests: 0, webSockets: 0, tcp: 0 };

		for (const ask of this.#workers(processes, replyMs)) {
			for (const stream of (await ask("show sess all")).split(/^0x/m)) {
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
	 * Returns a command function for each worker that predates a reload. Such workers are still serving their open
	 * connections. Fails with the client's errors.
	 */
	async oldWorkers(timeoutMs: number): Promise<readonly ((command: string) => Promise<string>)[]> {
		const processes = await this.#client.askMaster(this.#path, "show proc", replyMs);
		const [, old = ""] = processes.split("# old workers");
		return this.#workers(old, timeoutMs);
	}

	#workers(processes: string, timeoutMs: number): readonly ((command: string) => Promise<string>)[] {
		return Array.from(
			processes.matchAll(/^(\d+) +worker/gm),
			([, pid]) =>
				(command) =>
					this.#client.askMaster(this.#path, `@!${pid} ${command}`, timeoutMs),
		);
	}

	#timeout(reason: string): DiscoError {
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

/** HAProxy 2.4 prints an extra number before the reload count, and does not count failed reloads. */
const masterLine = /^(\d+) +master +(?:\d+ +)?(\d+) +(?:\[failed: (\d+)\] +)?\d+d\S+ +(\d+)\.(\d+)/m;

/** Reads the reply to `show proc; show startup-logs`. Error: `HAPROXY_ANSWER`. */
export function parseMasterStatus(reply: string): MasterStatus {
	const [, pid, reloads, failed = 0, major, minor] = masterLine.exec(reply) ?? [];
	if (pid === undefined)
		throw new DiscoError("HAPROXY_ANSWER", `unexpected reply to "show proc": ${JSON.stringify(reply.slice(0, 200))}`);
	const counts = { pid: Number(pid), reloads: Number(reloads) };

	// Before HAProxy 3.1, the master replies only after loading has finished.
	const repliesEarly = Number(major) * 1000 + Number(minor) >= 3001;
	if (!repliesEarly) return { ...counts, load: Number(failed) > 0 ? "failed" : "succeeded" };

	// Later versions do not count every failure, but after one they list the remaining worker as an old worker.
	if (reply.includes("Loading success")) return { ...counts, load: "succeeded" };
	const hasNewWorker = /^# workers\n\d/m.test(reply);
	const hasFailed = /Failed to load worker|Loading failure/.test(reply) || (!hasNewWorker && counts.reloads > 0);
	return { ...counts, load: hasFailed ? "failed" : "running" };
}
