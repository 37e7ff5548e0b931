import type { Timer } from "../../../lib/env/index.ts";
import { assert } from "../../../lib/errors.ts";
import type { WatchSet } from "../../endpoints/index.ts";
import { createDeadlines, type Deadlines, type Waiting } from "../../util/deadlines.ts";
import { headOf, ParsedExchange } from "../quick/parsed-exchange.ts";
import type { QuickExchange } from "../quick/quick-connection.ts";
import type { QuickRequest } from "../quick/quick-request.ts";
import type { EncodedBody } from "../wire/encode-body.ts";
import type { CacheDependencies } from "./dependencies.ts";
import { isRepeatable, minIndexOf, notesFor, waitMsOf, withWait } from "./questions.ts";

/** Up to a sixteenth of the wait is added at random, as in all blocking queries. */
const jitterPart = 16;
/** A shared query waits as long as it may, because this file watches the time of each client. */
const longest = "24h";
/** A wait that is over immediately. */
const shortest = "1ns";
/** Number of clients that get their answer before other tasks get a turn. Each needs about 10 us. */
const answersPerTurn = 256;

interface PollResponse {
	readonly head: string;
	readonly body: EncodedBody | undefined;
	/** The answer contains at least this many changes (`Versions.changesNow`). */
	readonly changes: number;
}

/** Gets undefined if the query failed. */
type OnResponse = (response: PollResponse | undefined) => void;

/** A blocking query that is made in the name of a client, and does not end when that client disconnects. */
class Query extends ParsedExchange {
	readonly remoteAddress: string;
	readonly remotePort: number;
	readonly notes: WatchSet | undefined;
	readonly #changesBefore: number;
	#onResponse: OnResponse | undefined;

	constructor(request: QuickRequest, client: QuickExchange, changesBefore: number, onResponse: OnResponse) {
		super(request);
		this.remoteAddress = client.remoteAddress;
		this.remotePort = client.remotePort;
		this.notes = notesFor(request);
		this.#changesBefore = changesBefore;
		this.#onResponse = onResponse;
	}

	answer(status: number, headers: readonly string[], body: EncodedBody | undefined): void {
		this.end({
			head: headOf(status, headers),
			body: body && { ...body, sent: { head: "", end: "", bytes: undefined } },
			changes: this.notes?.changes ?? this.#changesBefore,
		});
	}

	end(response: PollResponse | undefined): void {
		const onResponse = this.#onResponse;
		this.#onResponse = undefined;
		onResponse?.(response);
	}

	cancel(): void {
		if (this.#onResponse === undefined) return;
		this.#onResponse = undefined;
		this.gone();
	}
}

/** The clients that wait with the same question. */
interface Poll {
	readonly name: string;
	/** The result of `Versions.rulesNow` when the question was asked. */
	readonly rules: number;
	readonly startMs: number;
	readonly members: Set<Member>;
	readonly query: Query;
}

/** One client's blocking query. */
class Member implements Waiting {
	readonly poll: Poll;
	readonly request: QuickRequest;
	readonly exchange: QuickExchange;
	/** The changes that the client may have seen before it asked. Its answer must contain them. */
	readonly changes: number;
	/** When the wait ends, without the random part. */
	readonly endMs: number;
	readonly onDue: () => void;
	timer: Timer | undefined;

	constructor(given: Omit<Member, "timer" | "onDue">, onDue: (member: Member) => void) {
		this.poll = given.poll;
		this.request = given.request;
		this.exchange = given.exchange;
		this.changes = given.changes;
		this.endMs = given.endMs;
		this.onDue = () => onDue(this);
	}
}

/**
 * Lets clients that wait with the same question share one blocking query, so that a change needs one read for thousands of them. The first client
 * waits alone, because most questions have only one.
 */
export class Polls {
	readonly #deps: CacheDependencies;
	readonly #deadlines: Deadlines;
	/** The questions with a client that waits alone. */
	readonly #alone = new Set<string>();
	readonly #polls = new Map<string, Poll>();
	#due: { readonly exchange: QuickExchange; readonly answer: PollResponse | undefined }[] = [];

	constructor(deps: CacheDependencies) {
		this.#deps = deps;
		this.#deadlines = createDeadlines(deps.clock);
	}

	/** Answers a blocking query later, together with others. Returns false if the request does not wait, or has to wait alone. */
	join(request: QuickRequest, exchange: QuickExchange): boolean {
		const { question } = exchange;
		const { search } = request;
		if (question === undefined || minIndexOf(search) === 0) return false;
		const { versions, mayShare, timerOf, waits, random, clock } = this.#deps;
		const record = timerOf(request);
		if (record === undefined) return false;
		if (!this.#alone.has(question)) {
			this.#alone.add(question);
			exchange.onEnd = () => this.#alone.delete(question);
			return false;
		}
		const waitMs = isRepeatable(search) ? waitMsOf(search, waits) : undefined;
		if (waitMs === undefined || !mayShare()) return false;
		const startMs = clock.monotonicMs();
		exchange.onEnd = () => record(clock.monotonicMs() - startMs);
		const changes = versions.changesNow();
		const poll = this.#pollOf(request, exchange);
		const member = new Member({ poll, request, exchange, changes, endMs: startMs + waitMs }, (due) => {
			this.#remove(due);
			this.#askAlone(due);
		});
		member.timer = this.#deadlines.add(member, waitMs + (random() * waitMs) / jitterPart);
		poll.members.add(member);
		exchange.onGone(() => this.#remove(member));
		return true;
	}

	#pollOf(request: QuickRequest, exchange: QuickExchange): Poll {
		const { versions, clock } = this.#deps;
		const rules = versions.rulesNow();
		// The agent lists the programs that wait, by their address and some of their headers.
		const name = `${exchange.remoteAddress}\n${rules}\n${request.url}\n${request.head.lines}`;
		const open = this.#polls.get(name);
		if (open !== undefined) return open;
		const poll: Poll = {
			name,
			rules,
			startMs: clock.monotonicMs(),
			members: new Set(),
			query: this.#ask(request, exchange, longest, (response) => this.#answer(poll, response)),
		};
		this.#polls.set(name, poll);
		return poll;
	}

	/** Starts a query with another time to wait. `onResponse` is never called before this returns. */
	#ask(given: QuickRequest, client: QuickExchange, wait: string, onResponse: OnResponse): Query {
		const { versions, take } = this.#deps;
		// `dispatch` records the duration of this client's request.
		client.onEnd = undefined;
		const request = { ...given, search: withWait(given.search, wait) };
		const query = new Query(request, client, versions.changesNow(), onResponse);
		const isTaken = take(request, query, () => query.end(undefined));
		assert(isTaken, "`join` was called for a quick route");
		return query;
	}

	/** Answers the clients, except those that may have seen a newer state or can wait longer than the query. They ask alone. */
	#answer(poll: Poll, response: PollResponse | undefined): void {
		const { versions, clock, waits } = this.#deps;
		this.#polls.delete(poll.name);
		const isForAll = versions.rulesNow() === poll.rules && clock.monotonicMs() - poll.startMs < waits.waitMaxMs;
		for (const member of poll.members) {
			this.#remove(member);
			if (response === undefined || (isForAll && response.changes >= member.changes))
				this.#deliver(member.exchange, response);
			else this.#askAlone(member);
		}
	}

	/** Starts a query of the client's own for the rest of its time. */
	#askAlone({ request, exchange, endMs }: Member): void {
		const leftMs = Math.ceil(endMs - this.#deps.clock.monotonicMs());
		const wait = leftMs > 0 ? `${leftMs}ms` : shortest;
		const query = this.#ask(request, exchange, wait, (response) => this.#deliver(exchange, response));
		exchange.onGone(() => query.cancel());
	}

	#remove(member: Member): void {
		const { poll, timer } = member;
		timer?.cancel();
		poll.members.delete(member);
		if (poll.members.size > 0 || this.#polls.get(poll.name) !== poll) return;
		this.#polls.delete(poll.name);
		poll.query.cancel();
	}

	#deliver(exchange: QuickExchange, answer: PollResponse | undefined): void {
		this.#due.push({ exchange, answer });
		if (this.#due.length === 1) this.#deps.clock.after(0, this.#write);
	}

	readonly #write = (): void => {
		const now = this.#due.slice(0, answersPerTurn);
		this.#due = this.#due.slice(answersPerTurn);
		if (this.#due.length > 0) this.#deps.clock.after(0, this.#write);
		for (const { exchange, answer } of now) {
			if (exchange.isGone) continue;
			if (answer === undefined) exchange.connection.destroy();
			else exchange.send(answer.head, answer.body);
		}
	};
}
