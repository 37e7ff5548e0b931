import { backoffMs } from "../../../lib/async/backoff.ts";
import type { Clock, Timer } from "../../../lib/env/index.ts";
import { errorMessage } from "../../../lib/errors.ts";
import type { Logger } from "../../../lib/log/index.ts";
import { diagnoseJoinFailure } from "./join-failure.ts";

/**
 * With `usesBackoff`, the delay after the first attempt. It doubles each time, up to `intervalMs`, so that agents that
 * start together find each other quickly.
 */
const firstPauseMs = 1_000;

/**
 * Retries until one of the addresses can be joined. This implements `-retry-join`, and also `-join`, as in Consul 1.15
 * and later.
 */
export interface RetryJoin {
	/**
	 * Resolves once an address has been joined. Fails with the last error after `retriesMax` failed retries. Stays
	 * pending after `close`.
	 */
	readonly done: Promise<void>;
	/** Resolves after the first attempt, even if it failed. */
	readonly tried: Promise<void>;
	close(): void;
}

export function retryJoin(parts: {
	readonly addresses: readonly string[];
	/** The delay between attempts. */
	readonly intervalMs: number;
	/**
	 * Whether to start with short delays that grow to `intervalMs`. This applies only if the number of retries is
	 * unlimited.
	 */
	readonly usesBackoff: boolean;
	/** The number of retries after the first attempt, or 0 for no limit. */
	readonly retriesMax: number;
	readonly join: (addresses: readonly string[]) => Promise<void>;
	/** Whether the cluster works without the agents at these addresses, which may be gone permanently. */
	readonly isOptional: () => boolean;
	readonly clock: Clock;
	readonly logger: Logger;
}): RetryJoin {
	const { addresses, intervalMs, usesBackoff, retriesMax, join, isOptional, clock, logger } = parts;
	let timer: Timer | undefined;
	let isClosed = false;
	let lastCode = "";

	let markTried: () => void = () => {};
	const tried = new Promise<void>((resolve) => {
		markTried = resolve;
	});

	const done = new Promise<void>((resolve, reject) => {
		let attempts = 0;
		const attempt = () => {
			const joining = join(addresses);
			joining.then(markTried, markTried);
			joining.then(
				() => {
					logger.info("join completed");
					resolve();
				},
				(error: unknown) => {
					attempts++;
					if (isClosed) return;
					if (retriesMax > 0 && attempts > retriesMax) {
						reject(error);
						return;
					}

					const isBackingOff = usesBackoff && retriesMax === 0;
					const pauseMs = isBackingOff ? backoffMs({ firstMs: firstPauseMs, maxMs: intervalMs }, attempts) : intervalMs;

					const { code, advice } = diagnoseJoinFailure(error);
					// Log the error every time, as Consul does, but the advice only when the cause changes. Unreachable agents
					// get no advice, because they are often just not running yet.
					const shouldAdvise = code !== lastCode && code !== "JOIN_UNREACHABLE";
					// The exception is a repeated failure that does no harm, because it may repeat without end.
					const level = code === lastCode && isOptional() ? "debug" : "warn";
					lastCode = code;
					logger[level](`join failed, will retry: ${errorMessage(error)}`, { "retry-ms": pauseMs });
					if (shouldAdvise) logger.error(`this agent cannot join the others: ${advice}`);

					timer = clock.after(pauseMs, attempt);
				},
			);
		};

		attempt();
	});

	return {
		done,
		tried,
		close() {
			isClosed = true;
			timer?.cancel();
		},
	};
}
