import type { Clock } from "../../../lib/env/index.ts";
import { errorMessage } from "../../../lib/errors.ts";
import type { Logger } from "../../../lib/log/index.ts";
import type { AclEndpoints } from "../../endpoints/index.ts";
import type { UseLog } from "../policy/index.ts";

const intervalMs = 10_000;
/**
 * An unchanged list is sent again after this many intervals, because a new leader may have been elected, and it starts
 * with an empty list.
 */
const idleResendIntervals = 30;
/**
 * An unchanged list is sent again after only this many intervals if its uses keep occurring, so that the leader knows
 * that they are still current.
 */
const activeResendIntervals = 6;

/**
 * Periodically reports the token uses that no ACL rule covers, and that only the default policy allows, to the leader.
 * This lets `disco acl suggest` suggest rules for all agents in the datacenter. Returns a function that stops the
 * reports.
 */
export function reportUses(parts: {
	readonly uses: UseLog;
	/**
	 * Records the permissions that tokens need even without a request, such as for existing registrations. Called every
	 * minute.
	 */
	readonly recordImplicitUses: () => Promise<void>;
	readonly acl: () => AclEndpoints | undefined;
	readonly token: () => string;
	readonly clock: Clock;
	readonly logger: Logger;
}): () => void {
	const { uses, recordImplicitUses, acl, token, clock, logger } = parts;
	let reportedVersion = 0;
	let reportedUseCount = 0;
	let skippedIntervals = 0;
	let minute = -1;
	let isStopped = false;
	let timer = clock.after(intervalMs, next);

	function next(): void {
		void report().finally(() => {
			if (!isStopped) timer = clock.after(intervalMs, next);
		});
	}

	async function report(): Promise<void> {
		try {
			if (uses.minute !== minute) {
				minute = uses.minute;
				await recordImplicitUses();
			}

			// `version` increases with each new entry in the list, and `recordedCount` with each use, even a repeated one.
			const { version, recordedCount } = uses;
			if (version === 0) return;

			const resendIntervals = recordedCount === reportedUseCount ? idleResendIntervals : activeResendIntervals;
			if (version === reportedVersion && ++skippedIntervals < resendIntervals) return;

			await acl()?.reportUses(uses.list(), { datacenter: "", token: token() });
			reportedVersion = version;
			reportedUseCount = recordedCount;
			skippedIntervals = 0;
		} catch (error) {
			logger.debug("failed to report token uses that have no matching rule; trying again", {
				error: errorMessage(error),
			});
		}
	}

	return () => {
		isStopped = true;
		timer.cancel();
	};
}
