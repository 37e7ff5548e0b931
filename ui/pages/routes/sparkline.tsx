import { useEffect } from "preact/hooks";
import type { TrafficReport } from "../../../protocol/api/index.ts";
import { trafficSubjectsMax } from "../../../protocol/api/traffic.ts";
import type { MergedRoute } from "../../../protocol/routes/merge.ts";
import { fetchJson } from "../../api/request.ts";
import { usePolled } from "../../api/tools.ts";
import { axisTop, buildChart, polylinePoints } from "./history.ts";

/** The routes whose rows are rendered. A long list renders only the rows near the viewport. */
const renderedRoutes = new Set<MergedRoute>();

/** Polls the traffic summaries of all routes whose rows are rendered, in one request. */
export function useTrafficSummaries(): TrafficReport | undefined {
	return usePolled((signal) => {
		// The agent rejects a request that names no route, so send an empty address until a row has been rendered.
		const addresses =
			renderedRoutes.size === 0 ? [""] : [...renderedRoutes].slice(-trafficSubjectsMax).map(({ Address }) => Address);
		const query = new URLSearchParams(addresses.map((address) => ["route", address]));
		return fetchJson<TrafficReport>(`v1/disco/traffic?view=summary&${query}`, signal);
	}).value;
}

/** Charts the requests to a route in the last hour, with errors in red. */
export function Sparkline({
	route,
	report,
}: {
	readonly route: MergedRoute;
	readonly report: TrafficReport | undefined;
}) {
	useEffect(() => {
		renderedRoutes.add(route);
		return () => renderedRoutes.delete(route);
	}, [route]);

	const total = buildChart(report, route)?.total;
	if (total === undefined || route.State === "refused") return null;

	const axisMax = axisTop(total, "Requests");
	return (
		<svg
			class="chart"
			viewBox="0 0 100 100"
			preserveAspectRatio="none"
			role="img"
			aria-label="Requests in the last hour"
		>
			<polygon points={`0,100 ${polylinePoints(total, "Requests", axisMax)} 100,100`} />
			<polygon class="critical" points={`0,100 ${polylinePoints(total, "Errors", axisMax)} 100,100`} />
			<polyline stroke="var(--accent)" points={polylinePoints(total, "Requests", axisMax)} />
		</svg>
	);
}
