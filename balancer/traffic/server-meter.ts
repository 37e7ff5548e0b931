import type { TrafficCounts } from "../../protocol/api/index.ts";
import type { Counters } from "../../template/haproxy/index.ts";

/** HAProxy reports a moving average over this many response times, rounded to milliseconds. */
const averagedResponses = 1_024;
/** The error that this rounding can cause in the estimated sum of the response times. */
const roundingErrorMs = 2 * averagedResponses;
/** Above this mean response time, a server probably has long polls. */
const longPollMs = 500;

/** The amount by which a server's counters have increased between two readings. */
export interface TrafficIncrease {
	readonly counts: TrafficCounts;
	/** The number of requests that a sticky cookie sent to the server. */
	readonly pinned: number;
	readonly failedConnections: number;
}

type CounterName = { [Name in keyof Counters]: Counters[Name] extends number ? Name : never }[keyof Counters];

/**
 * Turns the readings of one row of HAProxy's cumulative counters, for a server or a whole backend, into increases. It
 * also estimates what HAProxy does not report, such as the number of requests that are waiting for a response.
 */
export class ServerMeter {
	#last: Counters | undefined;
	/** The number of requests so far, not counting retries. */
	#delivered = 0;
	/** The estimated number of requests that had no response headers yet at the last reading. */
	#waiting = 0;
	/** Tracks HAProxy's average, but ignores changes of one millisecond, which may be due to rounding. */
	#steadyMs = 0;
	/** The negative remainder of earlier estimates, which is subtracted from the next ones. */
	#carriedMs = 0;

	/**
	 * Returns whether a reading continues the previous one, which is not the case if the server was deleted and added
	 * again.
	 */
	isContinuedBy({ requests, responses }: Counters): boolean {
		return requests >= (this.#last?.requests ?? 0) && responses >= (this.#last?.responses ?? 0);
	}

	addReading(current: Counters): TrafficIncrease {
		const added = (name: CounterName) => Math.max(0, current[name] - (this.#last?.[name] ?? 0));

		// A server counts each connection attempt as a request, whereas a backend does not.
		const delivered = current.server === undefined ? current.requests : current.requests - current.retries;
		const Requests = Math.max(0, delivered - this.#delivered);
		this.#delivered += Requests;

		// A 1xx response can be final (a WebSocket upgrade), or precede another response (100 Continue). So 1xx responses
		// are only counted up to the number of requests that could have received a response.
		const expected = Math.max(0, this.#waiting + Requests - added("connectErrors"));
		const responded =
			current.informational === 0
				? added("responses")
				: Math.min(added("responses") + added("informational"), expected);

		// If the instance is behind the mTLS link, the balancer at the other end reports a reset as status 902, which
		// HAProxy counts under other statuses.
		const remoteResets = current.server?.includes(".link-") ? added("otherStatuses") : 0;
		const Responses = Math.max(0, responded - remoteResets);
		const withoutResponse = this.#waiting + Requests - responded - added("connectErrors");

		// HAProxy may count a header error twice, so the real number is between half of the counter and all of it. The
		// number of requests that ended without a response determines where in that range it is.
		const headerErrors = clamp(
			withoutResponse - current.open,
			Math.ceil(added("headerErrors") / 2),
			added("headerErrors"),
		);
		const Broken = added("connectErrors") + headerErrors + remoteResets;

		// HAProxy does not report whether a client left before or after the response headers. Normally, assume that it was
		// still waiting. With long polls, do not subtract these clients, because it is safer to overestimate the number of
		// waiting requests.
		const abandoned = current.averageMs < longPollMs ? added("clientAborts") : 0;
		this.#waiting = clamp(withoutResponse - headerErrors - abandoned, 0, current.open);

		const counts = {
			Requests,
			Responses,
			ClientErrors: added("clientErrors"),
			ServerErrors: added("serverErrors"),
			Broken,
			ResponseMs: this.#estimateResponseMs(current, added("responses")),
			SlowestMs: current.slowestMs,
			Open: current.open,
			Waiting: this.#waiting,
		};
		const pinned = Math.max(0, added("requests") - added("balanced"));
		const failedConnections = added("failedConnections");

		this.#last = current;
		return { counts, pinned, failedConnections };
	}

	/** Derives the sum of the new response times from how far they have moved HAProxy's average. */
	#estimateResponseMs({ averageMs, slowestMs }: Counters, count: number): number {
		const previous = this.#last?.responses ?? 0;
		const steadyMs = previous === 0 ? averageMs : clamp(this.#steadyMs, averageMs - 1, averageMs + 1);
		const movedMs = steadyMs - this.#steadyMs;
		this.#steadyMs = steadyMs;

		// The weight that the previous responses still have in the average, if each new one has the weight 1.
		const decayed = count === 0 ? averagedResponses : count / Math.expm1(count / averagedResponses);
		const estimateMs = count * averageMs + Math.min(previous, decayed) * movedMs + this.#carriedMs;

		// The sum can be neither negative nor larger than if every response had been the slowest.
		const possibleMs = clamp(estimateMs, 0, count * slowestMs);
		this.#carriedMs = clamp(estimateMs - possibleMs, -roundingErrorMs, 0);
		return Math.round(possibleMs);
	}
}

function clamp(value: number, min: number, max: number): number {
	return Math.min(Math.max(value, min), max);
}
