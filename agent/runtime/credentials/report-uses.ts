import type { Clock } from "../../../lib/env/index.ts";
import { errorMessage } from "../../../lib/errors.ts";
import type { Logger } from "../../../lib/log/index.ts";
import type { AclEndpoints } from "../../endpoints/index.ts";
import type { UseLog } from "../../security/policy/index.ts";

const intervalMs = 10_000;
/** After this many intervals, everything is reported again, because a new leader may have been elected. */
const repeatAfter = 30;
/**
 * The shorter limit that applies while known uses keep occurring, so that the leader knows that they are still active.
 */
const renewAfter = 6;

/**
 * Reports to the leader which requests are allowed only by the default policy, so that `disco acl suggest` can suggest
 * rules for all agents in the datacenter. Returns a function that stops the reports.
 */
export function reportUses(parts: {
	readonly uses: UseLog;
	/** Records permissions that tokens need even though no request shows it. Called every minute. */
	readonly noteOthers: () => Promise<void>;
	readonly acl: () => AclEndpoints | undefined;
	readonly token: () => string;
	readonly clock: Clock;
	readonly logger: Logger;
}): () => void {
	const { uses, noteOthers, acl, token, clock, logger } = parts;
	let reportedVersion = 0;
	let notedBefore = 0;
	let quietIntervals = 0;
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
				({ minute } = uses);
				await noteOthers();
			}

			const { version, noted } = uses;
			if (version === 0) return;

			const quietMax = noted === notedBefore ? repeatAfter : renewAfter;
			if (version === reportedVersion && ++quietIntervals < quietMax) return;

			await acl()?.reportUses(uses.list(), { datacenter: "", token: token() });
			reportedVersion = version;
			notedBefore = noted;
			quietIntervals = 0;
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
