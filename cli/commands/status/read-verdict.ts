import { setTimeout as pause } from "node:timers/promises";
import type { Client, VerdictOptions } from "../../../client/index.ts";
import type { Verdict } from "../../../lib/api/index.ts";

/** Slightly longer than the 7 s after which the agent gives up on the servers. */
const requestTimeoutMs = 8_000;
/** How long to wait at most for the tools to report after a start or a new route. */
const settleMsMax = 4_000;
const pauseMs = 200;

/**
 * Reads the agent's verdict. If nothing has failed but some reports are still pending, waits briefly for them, so that
 * scripts do not have to.
 */
export async function readVerdict(client: Client, options: VerdictOptions): Promise<Verdict> {
	const endMs = performance.now() + settleMsMax;
	for (;;) {
		const verdict = await client.status.verdict({ ...options, timeoutMs: requestTimeoutMs });
		const isPending = verdict.Problems.some(({ Code }) => Code === "starting" || Code === "route-missing");
		if (!isPending || verdict.Status === "failure" || performance.now() >= endMs) return verdict;
		await pause(pauseMs);
	}
}
