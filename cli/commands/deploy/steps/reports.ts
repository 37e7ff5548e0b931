import type { TrafficReport } from "../../../../lib/api/index.ts";
import type { DeployAgent } from "../adapters/agent.ts";
import { type Context, polls } from "../context.ts";
import { deployError } from "../errors.ts";

/** A new leader needs some seconds until all balancers have found it, and a busy balancer can miss questions. */
export const silenceMsMax = 30_000;

/** Says which balancers are missing from a report; undefined if it is complete. Their traffic is unknown. */
export function describeSilence({ Balancers, Silent }: TrafficReport): string | undefined {
	if (Silent.length > 0) return `the balancer on ${Silent.join(", ")} does not report its traffic`;
	return Balancers.length === 0 ? "no balancer reports its traffic" : undefined;
}

export function silenceError(silence: string): Error {
	return deployError(`${silence}; each needs a running HAProxy and this version of disco. See disco status`);
}

/** Returns the counts of all live balancers, or fails. */
export async function readCompleteReport(
	agent: DeployAgent,
	services: readonly string[],
	context: Context,
): Promise<TrafficReport> {
	let report: TrafficReport = { Balancers: [], Silent: [] };

	for await (const elapsedMs of polls(context)) {
		report = await agent.traffic(services);
		const silence = describeSilence(report);
		if (silence === undefined) break;
		if (elapsedMs > silenceMsMax) throw silenceError(silence);
	}
	return report;
}
