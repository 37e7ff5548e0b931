import type { RouteReport } from "../api/index.ts";

/** Failures from fewer clients may come from a scanner or a forgotten browser tab. */
export const failingClientsMin = 3;

const problemText = "a tenth or more of the requests fail; disco routes log shows them";

/**
 * Adds up the failing clients of the balancers that report one route, because each balancer may see too few of them to
 * report a problem. If they are enough, the reports that have any become a warning.
 */
export function withFailingClients<Balancer>(
	reports: ReadonlyMap<Balancer, RouteReport>,
): ReadonlyMap<Balancer, RouteReport> {
	const clients = new Set([...reports.values()].flatMap(({ FailingClients = [] }) => FailingClients));

	const amend = ({ FailingClients, ...report }: RouteReport): RouteReport => {
		const isFailing = FailingClients !== undefined && clients.size >= failingClientsMin && report.State === "ok";
		return isFailing ? { ...report, State: "degraded", Cause: "requests-failing", Problems: [problemText] } : report;
	};
	return clients.size === 0 ? reports : new Map([...reports].map(([balancer, report]) => [balancer, amend(report)]));
}
