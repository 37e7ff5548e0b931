import type { Clock } from "../../lib/env/index.ts";

/** The maximum number of concurrent requests. */
const requestsMax = 4;
/** The minimum number of reads to join. Fewer reads are sent individually, because joining them would save nothing. */
const readsMin = 4;

/**
 * The result of one read within a joined request. It is either the response, or an instruction to retry the read:
 * `alone` in a request of its own, or `together` with the other reads that have this result.
 */
export type JoinedReadResult<Response> = { readonly response: Response } | "alone" | "together";

interface JoinSettings<Options, Reply> {
	/** Maximum number of reads in a request. */
	readonly readsMax: number;
	/**
	 * Returns a key for a read's options. Only reads with the same key can share a request. Returns undefined if the read
	 * must be sent alone.
	 */
	readonly groupKey: (options: Options) => string | undefined;
	readonly readAlone: (name: string, options: Options) => Promise<Reply>;
	/**
	 * Sends several reads in one request, and returns one result per name. Returns undefined if the agent, or a proxy in
	 * front of it, does not support such requests.
	 */
	readonly readTogether: (
		names: readonly string[],
		options: Options,
	) => Promise<readonly JoinedReadResult<Reply>[] | undefined>;
}

interface PendingRead<Options, Result> {
	readonly name: string;
	readonly options: Options;
	readonly group: string;
	readonly resolve: (response: Result) => void;
	/**
	 * Sends the read on its own. If the caller has cancelled it, this fails immediately with the client's normal abort
	 * error.
	 */
	readonly readAlone: () => void;
}

/**
 * Returns a replacement for `readAlone` for programs that start with many reads. Reads that start at the same time are
 * combined into a few requests, with the same results. If a joined request fails, its reads are retried individually,
 * so that each reports its own error.
 */
export function joinReads<Options extends { readonly signal?: AbortSignal | undefined }, Response>(
	clock: Clock,
	{ readsMax, groupKey, readAlone, readTogether }: JoinSettings<Options, Response>,
): (name: string, options?: Options) => Promise<Response> {
	type Read = PendingRead<Options, Response>;
	let waiting: Read[] = [];
	let running = 0;
	let isUnsupported = false;

	function sendWaitingReads(): void {
		while (waiting.length > 0 && running < requestsMax) {
			const group = waiting[0]?.group;
			const batch = new Set(waiting.filter((read) => read.group === group).slice(0, readsMax));
			waiting = waiting.filter((read) => !batch.has(read));

			running++;
			void readAll([...batch]).finally(() => {
				running--;
				sendWaitingReads();
			});
		}
	}

	/**
	 * Sends a batch of reads and settles each of them. It never rejects, because the reads of a failed request are
	 * retried individually.
	 */
	async function readAll(reads: readonly Read[]): Promise<void> {
		const results = await tryReadTogether(reads);

		const retries: Read[] = [];
		for (const [at, read] of reads.entries()) {
			const result = results?.[at] ?? "alone";
			if (result === "alone") read.readAlone();
			else if (result === "together") retries.push(read);
			else read.resolve(result.response);
		}

		if (retries.length > 0) await readAll(retries);
	}

	async function tryReadTogether(reads: readonly Read[]): Promise<readonly JoinedReadResult<Response>[] | undefined> {
		const [first] = reads;
		if (first === undefined || isUnsupported || reads.length < readsMin) return undefined;

		try {
			// Drop the signal, so that a caller that cancels its read does not cancel the others.
			const { signal: _, ...options } = first.options;
			const names = reads.map(({ name }) => name);
			const results = await readTogether(names, options as Options);
			isUnsupported ||= results === undefined;
			return results;
		} catch {
			// The caller then sends each read individually, so that each reports its own error.
			return undefined;
		}
	}

	return (name, options = {} as Options) => {
		const { signal } = options;
		const group = isUnsupported || signal?.aborted === true ? undefined : groupKey(options);
		if (group === undefined) return readAlone(name, options);

		return new Promise((resolve) => {
			let hasEnded = false;
			const end = (response: Response | Promise<Response>) => {
				hasEnded = true;
				signal?.removeEventListener("abort", sendAlone);
				resolve(response);
			};
			const sendAlone = () => {
				// A read that was cancelled has already ended, but its joined request may still fail later and call this again.
				// Do not read again in that case, because nothing would handle the error.
				if (!hasEnded) end(readAlone(name, options));
			};

			signal?.addEventListener("abort", sendAlone);
			const waitingCount = waiting.push({ name, options, group, resolve: end, readAlone: sendAlone });
			// The first waiting read schedules the request, so that all reads that start in the same tick can join it.
			if (waitingCount === 1) clock.after(0, sendWaitingReads);
		});
	};
}
