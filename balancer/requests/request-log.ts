import { join } from "node:path";
import { type Client, HttpStatusError } from "../../client/index.ts";
import { Backoff } from "../../lib/async/backoff.ts";
import { type Activity, type Clock, pause, type Random } from "../../lib/env/index.ts";
import { DiscoError, errorCode, errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { BalancerLog, BalancerQuestion, BalancerTurn } from "../../protocol/api/index.ts";
import { noLeaderText } from "../../protocol/api/matched-texts.ts";
import { commandRefusedError } from "../../template/haproxy/index.ts";
import type { RouteDriver } from "../proxy/driver.ts";
import { routePaths } from "../proxy/files.ts";
import type { Snapshot } from "../proxy/snapshot.ts";
import type { Reachability } from "../report/reachability.ts";
import type { RoutesConfig } from "../settings/index.ts";
import { handleTrafficQuestion } from "../traffic/questions.ts";
import type { TrafficWatch } from "../traffic/watch.ts";
import { describeRequest } from "./describe.ts";
import { parseLogLine } from "./log-line.ts";
import { LogSocket } from "./log-socket.ts";
import { RecentRequests } from "./recent-requests.ts";
import { detectSymptom } from "./symptoms.ts";

/** Successful requests are logged for this long after the last query from a client that follows the log. */
const followMs = 6_000;
const pollMs = 500;
/** The pause after a long poll that returned early without a query, which prevents a busy loop. */
const emptyPollPauseMs = 100;
/** The pause after a rejected call doubles up to this limit, because the agent logs each rejection. */
const rejectionPauseMsMax = 30_000;
const longPollTimeoutMs = 15_000;

interface Dependencies {
	readonly client: Client;
	readonly clock: Clock;
	readonly activity: Activity;
	readonly random: Random;
	readonly log: Logger;
	readonly signal: AbortSignal;
	/** Undefined for nginx, in which case the balancer reports that it has no log. */
	readonly driver: RouteDriver | undefined;
	readonly snapshot: () => Snapshot | undefined;
	readonly traffic: TrafficWatch;
	readonly reachability: Reachability;
	/** Returns whether the template in use supports the request log, and whether it supports bans. */
	readonly templateFeatures: () => Pick<BalancerLog, "Logs" | "Bans">;
}

/**
 * Stores the requests that HAProxy logs, and responds to the queries of `disco routes log` and to traffic queries. The
 * balancer has no port for these queries. Instead, it long-polls the leader, which relays them.
 */
export class RequestLog {
	readonly #config: RoutesConfig;
	readonly #deps: Dependencies;
	readonly #id: string;
	readonly #socket: LogSocket;
	readonly #recent = new RecentRequests();
	#followsUntilMs = Number.NEGATIVE_INFINITY;
	/** The PID of the HAProxy process that is currently logging all requests. */
	#followedPid: number | undefined;
	#socketError: string | undefined;

	constructor(config: RoutesConfig, deps: Dependencies) {
		this.#config = config;
		this.#deps = deps;
		this.#id = Buffer.from(deps.random.bytes(6)).toString("hex");

		const path = join(routePaths(config.dataDir).jail, "requests.sock");
		this.#socket = new LogSocket({
			...deps,
			path,
			id: this.#id,
			onLine: (line) => this.#handleLine(line),
			// A change in the socket's connections is the first sign that HAProxy has exited, or that another program has
			// reloaded it, so wake the balancer up.
			onConnections: () => deps.activity.notify(),
			onMissed: () => this.#recent.recordGap(),
		});
	}

	/** Resolves after the signal has been aborted. */
	async run(): Promise<void> {
		await Promise.all([this.#listen(), this.#serveQueries()]);
	}

	get #isFollowed(): boolean {
		return this.#deps.clock.monotonicMs() < this.#followsUntilMs;
	}

	#handleLine(text: string): void {
		const line = parseLogLine(text);
		if (line === undefined) {
			// HAProxy sends this notice when its log buffer has overflowed.
			if (/ \d+ events? dropped$/.test(text)) this.#recent.recordGap();
			return;
		}

		const request = describeRequest(line, this.#deps.snapshot());
		this.#deps.traffic.requestLogged(line, detectSymptom(line));
		if (request.Cause !== "" || this.#isFollowed) this.#recent.add(request);
	}

	/** Keeps the log socket open, and keeps HAProxy's logging in step with whether a client is following the log. */
	async #listen(): Promise<void> {
		const { driver, activity, log, signal } = this.#deps;
		if (driver === undefined) return;

		while (!signal.aborted) {
			await this.#socket.ensureListening().catch((error: unknown) => {
				const text = `routes: failed to open the socket of the request log: ${errorMessage(error)}`;
				if (text !== this.#socketError) log.warn(text);
				this.#socketError = text;
			});
			await this.#syncFollowMode();
			await activity.pause(pollMs, signal, { hasWork: this.#followedPid !== undefined });
		}
		this.#socket.close();
	}

	/**
	 * Makes HAProxy log all requests while a client follows the log, and only the failed ones otherwise. The setting
	 * belongs to one HAProxy process, so it is sent again after a reload.
	 */
	async #syncFollowMode(): Promise<void> {
		const { driver, log } = this.#deps;
		const pidToFollow = this.#isFollowed ? driver?.status().process?.pid : undefined;
		if (!this.#isFollowed) this.#recent.forgetSuccessful();
		if (driver === undefined || pidToFollow === this.#followedPid) return;

		const command = `experimental-mode on; set var proc.follow int(${pidToFollow === undefined ? 0 : 1})`;
		try {
			const reply = (await driver.ask(command)).trim();
			if (reply !== "") throw commandRefusedError(command, reply);
			this.#followedPid = pidToFollow;
		} catch (error) {
			if (!(error instanceof DiscoError)) throw error;
			// The driver already warns if HAProxy does not reply, and the next poll retries.
			log.debug(`routes: request log: ${error.message}`);
		}
	}

	/** Long-polls the leader. Each call delivers the response to the previous query, and waits for the next query. */
	async #serveQueries(): Promise<void> {
		const { client, clock, log, signal } = this.#deps;
		const emptyBody: BalancerTurn = { Balancer: this.#id };
		const rejectionBackoff = new Backoff({ firstMs: 2 * pollMs, maxMs: rejectionPauseMsMax });

		for (let body = emptyBody; !signal.aborted; ) {
			try {
				const sentAtMs = clock.monotonicMs();
				const query = await client.consumers.balancerTurn(body, { signal, timeoutMs: longPollTimeoutMs });
				body = query === null ? emptyBody : { ...emptyBody, Question: query.ID, Log: await this.#respond(query) };
				rejectionBackoff.reset();

				// An agent that is stopping returns immediately instead of waiting for a query.
				if (query === null && clock.monotonicMs() - sentAtMs < pollMs) await pause(emptyPollPauseMs, clock, signal);
			} catch (error) {
				// Consul and older agents lack this endpoint. Debug level is enough, because `disco routes log` shows which
				// balancers do not respond.
				log.debug(`routes: failed to serve the request log: ${errorMessage(error)}`);

				// A missing leader is temporary, so it is retried without backoff.
				const isRejected = error instanceof HttpStatusError && !error.body.includes(noLeaderText);
				body = emptyBody;
				if (!isRejected) rejectionBackoff.reset();
				await pause(isRejected ? rejectionBackoff.nextMs() : pollMs, clock, signal);
			}
		}
	}

	async #respond(query: BalancerQuestion): Promise<BalancerLog> {
		const { clock, activity, templateFeatures } = this.#deps;
		if (query.Follow) {
			activity.notify();
			this.#followsUntilMs = clock.monotonicMs() + followMs;
			await this.#syncFollowMode();
		}

		const log = { ...this.#recent.select(query), ...templateFeatures(), TrustedProxies: this.#config.trustedProxies };
		const Traffic = await this.#readTraffic(query);
		return Traffic === undefined ? log : { ...log, Traffic };
	}

	async #readTraffic({ Traffic: query }: BalancerQuestion): Promise<BalancerLog["Traffic"]> {
		const { driver, traffic, reachability, snapshot, clock, log } = this.#deps;
		if (query === undefined || driver === undefined) return undefined;

		const masterSocket = routePaths(this.#config.dataDir).master;
		return handleTrafficQuestion(query, { traffic, reachability, snapshot: snapshot(), masterSocket, clock }).catch(
			(error: unknown) => {
				// Without `Traffic` in the response, the client reports this balancer's traffic as unknown.
				const level = errorCode(error) === "HAPROXY_ANSWER" ? "warn" : "debug";
				log[level](`routes: failed to read the traffic: ${errorMessage(error)}`);
				return undefined;
			},
		);
	}
}
