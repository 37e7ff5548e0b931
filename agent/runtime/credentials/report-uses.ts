import type { Clock } from "../../../lib/env/index.ts";
import { errorMessage } from "../../../lib/errors.ts";
import type { Logger } from "../../../lib/log/index.ts";
import type { AclEndpoints } from "../../endpoints/index.ts";
import type { UseLog } from "../../security/policy/index.ts";

const pauseMs = 10_000;
/** After this many pauses, everything is reported again, because another leader may have been elected. */
const repeatAfter = 30;
/** The same while known uses continue, so that the leader knows that they do. */
const renewAfter = 6;

/**
 * Reports to the leader which requests only the default policy allows, so that `disco acl suggest` can suggest rules for all agents of the
 * datacenter. Returns a function that ends the reports.
 */
export function reportUses(parts: {
	readonly uses: UseLog;
	/** Notes what tokens need although no request shows it. Called every minute. */
	readonly noteOthers: () => Promise<void>;
	readonly acl: () => AclEndpoints | undefined;
	readonly token: () => string;
	readonly clock: Clock;
	readonly logger: Logger;
}): () => void {
	const { uses, noteOthers, acl, token, clock, logger } = parts;
	let reported = 0;
	let notedBefore = 0;
	let quiet = 0;
	let minute = -1;
	let hasEnded = false;
	let timer = clock.after(pauseMs, next);

	function next(): void {
		void report().finally(() => {
			if (!hasEnded) timer = clock.after(pauseMs, next);
		});
	}

	async function report(): Promise<void> {
		try {
			if (uses.minute !== minute) {
				({ minute } = uses);
				await noteOthers();
			}
			const { version, noted } = uses;
			if (version === 0 || (version === reported && ++quiet < (noted === notedBefore ? repeatAfter : renewAfter)))
				return;
			await acl()?.reportUses(uses.list(), { datacenter: "", token: token() });
			reported = version;
			notedBefore = noted;
			quiet = 0;
		} catch (error) {
			logger.debug("failed to report what tokens do without a rule; trying again", { error: errorMessage(error) });
		}
	}

	return () => {
		hasEnded = true;
		timer.cancel();
	};
}
