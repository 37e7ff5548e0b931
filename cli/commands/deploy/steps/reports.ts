import type { TrafficReport } from "../../../../lib/api/index.ts";
import type { DeployAgent } from "../adapters/agent.ts";
import { type Context, pollTicks } from "../context.ts";
import { deployError } from "../errors.ts";

/**
 * How long a balancer may be silent, that is, missing from the traffic reports. Short gaps are normal, because the
 * balancers need a few seconds to find a new leader, and a busy one can miss a query.
 */
export const silenceMsMax = 30_000;

/**
 * Describes the balancers that are missing from a report, and whose traffic is therefore unknown. Returns undefined if
 * the report is complete.
 */
export function describeSilence({ Balancers, Silent }: TrafficReport): string | undefined {
	if (Silent.length > 0) return `the balancer on ${Silent.join(", ")} is not reporting its traffic`;
	return Balancers.length === 0 ? "no balancer is reporting its traffic" : undefined;
}

export function silenceError(silence: string): Error {
	return deployError(
		`${silence}; each balancer needs a running HAProxy and this version of disco. Run disco status for details`,
	);
}

/** Waits for a report that includes all live balancers. Fails if one of them stays silent for too long. */
export async function readCompleteReport(
	agent: DeployAgent,
	services: readonly string[],
	context: Context,
): Promise<TrafficReport> {
	let report: TrafficReport = { Balancers: [], Silent: [] };

	for await (const elapsedMs of pollTicks(context)) {
		report = await agent.traffic(services);
		const silence = describeSilence(report);
		if (silence === undefined) break;
		if (elapsedMs > silenceMsMax) throw silenceError(silence);
	}
	return report;
}
