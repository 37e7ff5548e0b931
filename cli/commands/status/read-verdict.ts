import { setTimeout as pause } from "node:timers/promises";
import type { Client, VerdictOptions } from "../../../client/index.ts";
import type { Verdict } from "../../../lib/api/index.ts";

/** The agent gives up on the servers after 7 s. */
const responseMsMax = 8_000;
/** Longest wait for tools to report, after a start or a new route. */
const settleMsMax = 4_000;
const pauseMs = 200;

/** Reads the agent's verdict. If it has no failure, and reports are on their way, this waits a moment for them, so that scripts need not. */
export async function readVerdict(client: Client, options: VerdictOptions): Promise<Verdict> {
	const endMs = performance.now() + settleMsMax;
	for (;;) {
		const verdict = await client.status.verdict({ ...options, timeoutMs: responseMsMax });
		const isPending = verdict.Problems.some(({ Code }) => Code === "starting" || Code === "route-missing");
		if (!isPending || verdict.Status === "failure" || performance.now() >= endMs) return verdict;
		await pause(pauseMs);
	}
}
