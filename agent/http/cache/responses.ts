import { BoundedMap } from "../../../lib/collections/bounded-map.ts";
import type { Timer } from "../../../lib/env/index.ts";
import type { QuickConnection, QuickExchange } from "../quick/quick-connection.ts";
import type { QuickRequest } from "../quick/quick-request.ts";
import type { EncodedBody } from "../wire/encode-body.ts";
import type { CacheDependencies } from "./dependencies.ts";
import { minIndexOf, notesFor } from "./questions.ts";
import { RecentUrls } from "./recent-urls.ts";
import type { Stamp } from "./versions.ts";

const answersMax = 10_000;
const bytesMax = 32 * 1024 * 1024;
/** The approximate size of an answer without its question and its body: its headers and the objects. */
const overheadBytes = 1024;
/** Answers that were not used for this long are evicted, so that an idle agent needs no memory for them. */
const unusedMs = 10_000;

interface CachedResponse {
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
export class Responses {
	readonly #deps: CacheDependencies;
	readonly #cached = new BoundedMap<string, CachedResponse>({ entriesMax: answersMax, weightMax: bytesMax });
	readonly #asked = new RecentUrls();
	#timer: Timer | undefined;

	constructor(deps: CacheDependencies) {
		this.#deps = deps;
	}

	/** Answers a request, given as it was received. Returns false if no current answer is cached. */
	readonly repeat = (question: string, connection: QuickConnection): boolean => {
		const response = this.#cached.peek(question);
		const { versions, mayShare, clock } = this.#deps;
		if (response === undefined || !versions.isCurrent(response.stamp) || !mayShare()) return false;
		response.isUsed = true;
		const startMs = clock.monotonicMs();
		connection.write(response.head, response.body);
		response.record(clock.monotonicMs() - startMs);
		return true;
	};

	/** Caches the answer to a request that is about to be answered, if it can be repeated. */
	watch(request: QuickRequest, exchange: QuickExchange): void {
		const { question } = exchange;
		// Blocking queries wait, also for the same answer.
		if (question === undefined || minIndexOf(request.search) > 0 || !this.#asked.add(request.url)) return;
		const { mayShare, versions, timerOf, clock } = this.#deps;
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
		for (const [question, response] of this.#cached) {
			if (!response.isUsed) this.#cached.delete(question);
			response.isUsed = false;
		}
		this.#timer = this.#cached.size === 0 ? undefined : this.#deps.clock.after(unusedMs, this.#evictUnused);
	};
}
