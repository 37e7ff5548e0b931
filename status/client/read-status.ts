import { setTimeout as pause } from "node:timers/promises";
import type { Client, VerdictOptions } from "../../client/index.ts";
import type { ClusterStatus } from "../../protocol/api/index.ts";

/**
 * Slightly longer than the 7 s after which the agent gives up on the servers, so that the agent's own response arrives
 * first.
 */
const requestTimeoutMs = 8_000;
/** The maximum wait for balancers and other tools to report, after a start or after a route was added. */
const settleMsMax = 4_000;
const pauseMs = 200;

/**
 * Reads the cluster's overall status and its problems. If nothing has failed but some reports are still pending, it
 * waits briefly for them, so that scripts do not have to retry.
 */
export async function readStatus(client: Client, options: VerdictOptions): Promise<ClusterStatus> {
	const deadlineMs = performance.now() + settleMsMax;
	for (;;) {
		const status = await readVerdict(client, { ...options, timeoutMs: requestTimeoutMs });
		const isPending = status.Problems.some(({ Code }) => Code === "starting" || Code === "route-missing");
		if (!isPending || status.Status === "failure" || performance.now() >= deadlineMs) return status;
		await pause(pauseMs);
	}
}

/** The time that a request waits for a busy agent looks like a difference of the clocks, so that is measured twice. */
async function readVerdict(client: Client, options: VerdictOptions): Promise<ClusterStatus> {
	const status = await client.status.verdict(options);
	return status.Problems.some(({ Code }) => Code === "clock-differs") ? client.status.verdict(options) : status;
}
