/** The only place where a deployment reads the balancers, so that no step can mistake silence for a confirmation. */
import type { TrafficReport } from "../../protocol/api/index.ts";
import type { DeployAgent } from "../adapters/agent.ts";
import { type Context, pollTicks } from "../context.ts";
import { deployError, Halt } from "../errors.ts";
import { listReadings, type Reading } from "../plan/readings.ts";

/**
 * How long the balancers may take to report, or to confirm a change. Short gaps are normal, because they need a few
 * seconds to find a new leader, and a busy one can miss a query.
 */
export const balancerMsMax = 30_000;

/** The state of the routes at every live balancer. */
export interface CompleteView {
	readonly isComplete: true;
	readonly report: TrafficReport;
	readonly readings: readonly Reading[];
}

/** At least one balancer has not reported, so nothing is known. */
export interface UnknownView {
	readonly isComplete: false;
	readonly reason: string;
}

export type BalancerView = CompleteView | UnknownView;

/** Reads the routes of these services. With `probeToken`, the balancers also probe each instance once per token. */
export async function readBalancers(
	agent: DeployAgent,
	services: readonly string[],
	probeToken?: string,
): Promise<BalancerView> {
	if (services.length === 0) return { isComplete: true, report: { Balancers: [], Silent: [] }, readings: [] };

	const report = await agent.traffic([...new Set(services)], probeToken);
	if (report.Silent.length > 0)
		return { isComplete: false, reason: `the balancer on ${report.Silent.join(", ")} is not reporting its traffic` };
	if (report.Balancers.length === 0) return { isComplete: false, reason: "no balancer is reporting its traffic" };

	return { isComplete: true, report, readings: listReadings(report) };
}

/**
 * Waits until all balancers have reported, and `findLagging` names none of them. Throws if that takes too long.
 * `change` completes the sentence "the balancer has not confirmed ...". With `halts`, no rollback follows.
 */
export async function awaitBalancers(
	agent: DeployAgent,
	services: readonly string[],
	context: Context,
	{ change = "", findLagging = (_view: CompleteView): readonly string[] => [], halts = false } = {},
): Promise<CompleteView> {
	const ticks = pollTicks(context);
	for (;;) {
		const { value: elapsedMs } = await ticks.next();
		const view = await readBalancers(agent, services);
		const lagging = view.isComplete ? [...new Set(findLagging(view))] : [];
		if (view.isComplete && lagging.length === 0) return view;

		if (elapsedMs <= balancerMsMax) continue;
		const refusal = `the balancer on ${lagging.join(", ")} has not confirmed ${change}`;
		const message = view.isComplete ? refusal : silenceError(view).message;
		throw halts ? new Halt(message) : deployError(message);
	}
}

export function silenceError({ reason }: Pick<UnknownView, "reason">): Error {
	return deployError(
		`${reason}; each balancer needs a running HAProxy and this version of disco. Run disco status for details`,
	);
}
