import { type Clock, pause } from "../../../lib/env/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import {
	type BalancerLog,
	type BalancerQuestion,
	type BalancerTurn,
	loggedRequestsMax,
	type RequestLog,
	type RequestLogQuestion,
	type TrafficQuestion,
	type TrafficReport,
} from "../../../protocol/api/index.ts";
import type { ReadOptions } from "../../endpoints/index.ts";

/**
 * A balancer's poll waits at most this long for a question. The balancer then polls again, so that a new leader soon
 * knows that it exists.
 */
export const turnWaitMs = 5_000;
/** A reader's request waits this long for the balancers to reply. */
const replyWaitMs = 3_000;
const balancersMax = 100;
const questionsMax = 16;
/** The maximum number of requests in a response. Each balancer gets an equal share. */
const requestsMax = 5_000;

interface KnownBalancer {
	readonly node: string;
	/** The monotonic time of the balancer's latest poll. */
	readonly seenMs: number;
	/** Aborted to end the balancer's current poll, because a question has arrived. */
	readonly wakeUp: AbortController;
}

interface OpenQuestion {
	/** The question for each balancer that has not replied yet. */
	readonly pending: Map<string, BalancerQuestion>;
	readonly replies: { readonly id: string; readonly node: string; readonly log: BalancerLog }[];
	/** Aborted to end the reader's wait, because all balancers have replied. */
	readonly wakeUp: AbortController;
}

/**
 * Relays readers' questions about request logs and traffic to the load balancers, and merges their replies. The leader
 * does not connect to the balancers. Instead, each balancer long-polls it: one poll (a "turn") delivers the reply to
 * the previous question and waits for the next one. The relay stores no logged requests; they stay on the balancers
 * until someone reads them.
 */
export class RequestRelay {
	readonly #clock: Clock;
	readonly #balancers = new Map<string, KnownBalancer>();
	readonly #open = new Map<number, OpenQuestion>();
	#lastId = 0;

	constructor(clock: Clock) {
		this.#clock = clock;
	}

	/**
	 * Handles one poll: accepts the balancer's reply and returns its next question, or null if none arrives in time.
	 * Fails with `REQUEST_LOG_BUSY`.
	 */
	async turn(
		node: string,
		turn: BalancerTurn,
		{ maxWaitMs, signal }: Pick<ReadOptions, "maxWaitMs" | "signal">,
	): Promise<BalancerQuestion | null> {
		const { Balancer: id, Question: questionId = 0, Log: log } = turn;
		this.#removeInactiveBalancers();
		if (!this.#balancers.has(id) && this.#balancers.size >= balancersMax) throw busyError(`${balancersMax} balancers`);

		const wakeUp = new AbortController();
		// Only a balancer that is willing to wait receives new questions.
		if (maxWaitMs > 0) this.#balancers.set(id, { node, seenMs: this.#clock.monotonicMs(), wakeUp });

		const open = this.#open.get(questionId);
		if (log !== undefined && open?.pending.delete(id)) {
			open.replies.push({ id, node, log });
			if (open.pending.size === 0) open.wakeUp.abort();
		}
		if (maxWaitMs === 0 || this.#nextQuestion(id) !== null) return this.#nextQuestion(id);

		const onDisconnect = () => {
			if (this.#balancers.get(id)?.wakeUp === wakeUp) this.#balancers.delete(id);
			wakeUp.abort();
		};
		if (signal?.aborted) onDisconnect();
		signal?.addEventListener("abort", onDisconnect);
		await pause(Math.min(maxWaitMs, turnWaitMs), this.#clock, wakeUp.signal);
		signal?.removeEventListener("abort", onDisconnect);
		return this.#nextQuestion(id);
	}

	/**
	 * Reads the request logs of all balancers. `expected` lists the nodes that are known to run a balancer; those that do
	 * not reply are reported as `Silent`. Fails with `REQUEST_LOG_BUSY`.
	 */
	async read(question: RequestLogQuestion, expected: readonly string[]): Promise<RequestLog> {
		// The cursor has the form `ID-N.ID-N`, where N is the sequence number of the last request read from that balancer.
		const cursor = new Map(
			[...question.After.matchAll(/(\w{1,32})-(\d{1,15})/g)].map(([, id, last]) => [id, Number(last)]),
		);
		this.#removeInactiveBalancers();
		const Limit = Math.min(question.Limit, loggedRequestsMax, Math.floor(requestsMax / this.#balancers.size));
		const { queried, replies } = await this.#queryAll((id) => ({ ...question, Limit, After: cursor.get(id) ?? -1 }));

		for (const { id, log } of replies) {
			// Delete first to move the entry to the end, because only the last `balancersMax` entries are kept.
			cursor.delete(id);
			cursor.set(id, log.Last);
		}

		const nodes = new Set([...expected, ...[...queried.values()].map(({ node }) => node)]);
		return {
			Requests: replies
				.flatMap(({ node, log }) => log.Requests.slice(0, Limit).map((request) => ({ ...request, Node: node })))
				.sort((a, b) => Number(a.Time > b.Time) - Number(a.Time < b.Time)),
			Cursor: [...cursor]
				.slice(-balancersMax)
				.map((pair) => pair.join("-"))
				.join("."),
			HasGap: replies.some(({ log }) => log.HasGap),
			Balancers: replies.map(({ node, log: { Logs, Bans, TrustedProxies } }) => ({
				Node: node,
				Logs,
				Bans,
				TrustedProxies,
			})),
			Silent: [...nodes].filter((name) => !replies.some(({ node }) => node === name)).sort(),
		};
	}

	/** Fetches the traffic statistics from all balancers. Fails with `REQUEST_LOG_BUSY`. */
	async traffic(Traffic: TrafficQuestion, expected: readonly string[]): Promise<TrafficReport> {
		this.#removeInactiveBalancers();
		const noRequests = { Address: "", Route: "", After: -1, Follow: false, Limit: 0 };
		const { queried, replies } = await this.#queryAll(() => ({ ...noRequests, Traffic }));

		const withTraffic = replies.filter(({ log }) => log.Traffic !== undefined);
		// A node is reported as silent if any of its balancers did not reply, even if another one did. A node can run two
		// balancers, and the one that did not reply may have open requests.
		const failed = [...queried].flatMap(([id, { node }]) =>
			withTraffic.some((result) => result.id === id) ? [] : node,
		);
		const missing = expected.filter((name) => !withTraffic.some(({ node }) => node === name));
		return {
			Balancers: withTraffic.map(({ node, log }) => ({ Node: node, Routes: log.Traffic ?? [] })),
			Silent: [...new Set([...failed, ...missing])].sort(),
		};
	}

	/** Sends a question to every known balancer, and waits until all have replied or `replyWaitMs` has passed. */
	async #queryAll(questionFor: (id: string) => Omit<BalancerQuestion, "ID">) {
		if (this.#open.size >= questionsMax) throw busyError(`${questionsMax} readers at a time`);
		const queried = new Map(this.#balancers);
		// IDs are based on the clock, so that a reply meant for a previous leader does not match one of this leader's
		// questions.
		const ID = Math.max(this.#lastId + 1, Math.floor(this.#clock.nowMs()));
		this.#lastId = ID;

		const pending = new Map([...queried.keys()].map((id) => [id, { ...questionFor(id), ID }]));
		const open: OpenQuestion = { pending, replies: [], wakeUp: new AbortController() };
		this.#open.set(ID, open);
		for (const { wakeUp } of queried.values()) wakeUp.abort();

		if (queried.size > 0) await pause(replyWaitMs, this.#clock, open.wakeUp.signal);
		this.#open.delete(ID);
		return { queried, replies: open.replies };
	}

	#nextQuestion(id: string): BalancerQuestion | null {
		return [...this.#open.values()].find(({ pending }) => pending.has(id))?.pending.get(id) ?? null;
	}

	#removeInactiveBalancers(): void {
		const oldestMs = this.#clock.monotonicMs() - turnWaitMs - replyWaitMs;
		for (const [id, { seenMs }] of this.#balancers) if (seenMs < oldestMs) this.#balancers.delete(id);
	}
}

function busyError(limit: string): DiscoError {
	return new DiscoError("REQUEST_LOG_BUSY", `the request log is limited to ${limit}; try again later`);
}
