import type { DomainsReport, RouteReport, ToolProblem } from "../protocol/api/index.ts";
import type { BalancerStatus } from "../template/report/status.ts";
import type { Inputs } from "./inputs.ts";
import type { DesiredState, ManagedProxy } from "./proxy/managed-proxy.ts";
import type { Reconciler } from "./reconcile.ts";
import { sharedPartialProblems } from "./report/report.ts";

interface StatusInputs {
	readonly inputs: Inputs;
	readonly proxy: ManagedProxy;
	readonly reconciler: Reconciler<DesiredState>;
	/** The problem that prevents all routes from being served, if there is one. */
	readonly outage: ToolProblem | undefined;
	readonly jobProblems: readonly ToolProblem[];
	readonly routes: readonly RouteReport[];
	readonly domains: DomainsReport | undefined;
}

/** Builds the balancer's status from the problems of its components. */
export function buildBalancerStatus({
	inputs,
	proxy,
	reconciler,
	outage,
	jobProblems,
	routes,
	domains,
}: StatusInputs): BalancerStatus {
	const { machine, sources, link } = inputs;
	const haproxy = proxy.driver?.status();
	const rejectedCommand = haproxy?.error && proxy.driver?.hasRejectedCommand ? `HAProxy: ${haproxy.error}` : undefined;

	// These problems make the balancer not ready.
	const blocking = [
		machine.problem,
		toProblem("routes-stale", sources.problems()[0] ?? link?.readProblems()[0]),
		// Do not list the machine's problem twice if it is also the cause of the outage.
		outage === machine.problem ? undefined : outage,
		toProblem("reload-failed", proxy.reloadError),
		toProblem("reload-failed", rejectedCommand),
		machine.quicProblem,
		...sharedPartialProblems(proxy.partialFailures),
	].filter((each) => each !== undefined);

	// The remaining problems do not affect readiness. A proxy that lags behind the desired state is reported only if no
	// reload error explains it.
	const lag = proxy.reloadError === undefined ? toProblem("reload-failed", reconciler.lastingDifference) : undefined;
	const causes = [blocking, lag ?? [], link?.problems() ?? [], jobProblems].flat();

	return {
		Ready: reconciler.desired !== undefined && blocking.length === 0,
		Problems: causes.map(({ Text }) => Text),
		Causes: causes,
		Reloads: haproxy?.reloads ?? 0,
		Routes: routes,
		...(domains && { Domains: domains }),
	};
}

function toProblem(Code: ToolProblem["Code"], Text: string | undefined): ToolProblem | undefined {
	return Text === undefined ? undefined : { Code, Text };
}
