import type { Clock } from "../../lib/env/index.ts";

/** The maximum number of concurrent requests. */
const requestsMax = 4;
/** Fewer reads than this are sent individually, because joining them would save nothing. */
const readsMin = 4;

/** The result of one read within a joined request: either its response, or how to retry it. */
export type JoinedReadResult<Response> = { readonly response: Response } | "alone" | "together";

interface JoinSettings<Options, Reply> {
	/** Maximum number of reads in a request. */
	readonly readsMax: number;
	/**
	 * Only reads in the same group share a request. Returns undefined if a read with these options must be sent alone.
	 */
	readonly groupOf: (options: Options) => string | undefined;
	readonly readAlone: (name: string, options: Options) => Promise<Reply>;
	/** Returns undefined if the agent, or a proxy in front of it, does not support such requests. */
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
	/** Sends the read on its own. If the caller has cancelled it, this fails immediately with the usual error. */
	readonly readAlone: () => void;
}

/**
 * Returns a replacement for `readAlone` for programs that start with many reads. Reads that start at the same time are
 * combined into a few requests, with the same results. If a joined request fails, its reads are retried individually,
 * so that each reports its own error.
 */
export function joinReads<Options extends { readonly signal?: AbortSignal | undefined }, Response>(
	clock: Clock,
	{ readsMax, groupOf, readAlone, readTogether }: JoinSettings<Options, Response>,
): (name: string, options?: Options) => Promise<Response> {
	type Read = PendingRead<Options, Response>;
	let waiting: Read[] = [];
	let running = 0;
	let isUnsupported = false;

	function start(): void {
		while (waiting.length > 0 && running < requestsMax) {
			const group = waiting[0]?.group;
			const batch = new Set(waiting.filter((read) => read.group === group).slice(0, readsMax));
			waiting = waiting.filter((read) => !batch.has(read));

			running++;
			void readAll([...batch]).finally(() => {
				running--;
				start();
			});
		}
	}

	/** Never fails, because the reads of a failed request are retried individually. */
	async function readAll(reads: readonly Read[]): Promise<void> {
		const parts = await tryReadTogether(reads);

		const retries: Read[] = [];
		for (const [at, read] of reads.entries()) {
			const part = parts?.[at] ?? "alone";
			if (part === "alone") read.readAlone();
			else if (part === "together") retries.push(read);
			else read.resolve(part.response);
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
			const parts = await readTogether(names, options as Options);
			isUnsupported ||= parts === undefined;
			return parts;
		} catch {
			// Each read is sent again, and reports its own error.
			return undefined;
		}
	}

	return (name, options = {} as Options) => {
		const { signal } = options;
		const group = isUnsupported || signal?.aborted === true ? undefined : groupOf(options);
		if (group === undefined) return readAlone(name, options);

		return new Promise((resolve) => {
			let hasEnded = false;
			const end = (response: Response | Promise<Response>) => {
				hasEnded = true;
				signal?.removeEventListener("abort", sendAlone);
				resolve(response);
			};
			const sendAlone = () => {
				// The joined request of a cancelled read may fail later. Do not read again then, because nothing would handle
				// the error.
				if (!hasEnded) end(readAlone(name, options));
			};

			signal?.addEventListener("abort", sendAlone);
			const waitingCount = waiting.push({ name, options, group, resolve: end, readAlone: sendAlone });
			if (waitingCount === 1) clock.after(0, start);
		});
	};
}
