import { BoundedMap } from "../../../lib/collections/bounded-map.ts";
import type { Timer } from "../../../lib/env/index.ts";
import type { QuickConnection, QuickExchange } from "../quick/quick-connection.ts";
import type { QuickRequest } from "../quick/quick-request.ts";
import type { EncodedBody } from "../wire/encode-body.ts";
import type { CacheParts } from "./parts.ts";
import { minIndexOf, notesFor } from "./questions.ts";
import { RecentUrls } from "./recent-urls.ts";
import type { Stamp } from "./versions.ts";

const answersMax = 10_000;
const bytesMax = 32 * 1024 * 1024;
/** The approximate size of an answer without its question and its body: its headers and the objects. */
const overheadBytes = 1024;
/** Answers that were not used for this long are evicted, so that an idle agent needs no memory for them. */
const unusedMs = 10_000;

interface CachedAnswer {
	readonly stamp: Stamp;
	readonly head: string;
	readonly body: EncodedBody | undefined;
	readonly record: (elapsedMs: number) => void;
	/** Whether it was sent since the last search for unused answers. */
	isUsed: boolean;
}

/**
 * Caches answers by the bytes of their request, and repeats them while nothing has changed that they depend on. An answer is cached when its URL is
 * requested for the second time, because most are requested only once.
 */
export class Answers {
	readonly #parts: CacheParts;
	readonly #cached = new BoundedMap<string, CachedAnswer>({ entriesMax: answersMax, weightMax: bytesMax });
	readonly #asked = new RecentUrls();
	#timer: Timer | undefined;

	constructor(parts: CacheParts) {
		this.#parts = parts;
	}

	/** Answers a request, given as it was received. Returns false if no current answer is cached. */
	readonly repeat = (question: string, connection: QuickConnection): boolean => {
		const answer = this.#cached.peek(question);
		const { versions, mayShare, clock } = this.#parts;
		if (answer === undefined || !versions.isCurrent(answer.stamp) || !mayShare()) return false;
		answer.isUsed = true;
		const startMs = clock.monotonicMs();
		connection.write(answer.head, answer.body);
		answer.record(clock.monotonicMs() - startMs);
		return true;
	};

	/** Caches the answer to a request that is about to be answered, if it can be repeated. */
	watch(request: QuickRequest, exchange: QuickExchange): void {
		const { question } = exchange;
		// Blocking queries wait, also for the same answer.
		if (question === undefined || minIndexOf(request.search) > 0 || !this.#asked.add(request.url)) return;
		const { mayShare, versions, timerOf, clock } = this.#parts;
		if (!mayShare()) return;
		const notes = notesFor(request);
		const record = timerOf(request);
		if (notes === undefined || record === undefined) return;
		const rulesBefore = versions.rulesNow();
		exchange.repeating = {
			notes,
			keep: (head, body) => {
				const stamp = versions.stampOf(notes, rulesBefore);
				if (stamp === undefined) return;
				const sent = { head: "", end: "", bytes: undefined };
				// The body is counted twice, because it is kept once more together with its head.
				const sizeBytes = overheadBytes + question.length + 2 * (body?.byteLength ?? 0);
				this.#cached.set(question, { stamp, head, body: body && { sent, ...body }, record, isUsed: true }, sizeBytes);
				this.#timer ??= clock.after(unusedMs, this.#evictUnused);
			},
		};
	}

	close(): void {
		this.#timer?.cancel();
	}

	readonly #evictUnused = (): void => {
		for (const [question, answer] of this.#cached) {
			if (!answer.isUsed) this.#cached.delete(question);
			answer.isUsed = false;
		}
		this.#timer = this.#cached.size === 0 ? undefined : this.#parts.clock.after(unusedMs, this.#evictUnused);
	};
}
