import { groupBy } from "../../lib/collections/group-by.ts";
import {
	type ClusterStatus,
	type MergedRoute,
	type RouteTrafficDetail,
	type TrafficQuestion,
	type TrafficReport,
	trafficSubjectsMax,
} from "../../protocol/api/index.ts";
import { failedProbesText, incidentKey } from "../../protocol/routes/incidents.ts";

/**
 * How often the routes are probed. Each request carries a probe ID that changes this often, and a balancer probes only
 * once for each ID.
 */
const roundMs = 30_000;

/**
 * Has the balancers probe the routes whose failure is unconfirmed, which means that the balancer that detected it has
 * since restarted or stopped reporting. Returns the keys of the incidents whose instances all pass the probe.
 */
export async function findRecovered(
	{ Routes = [] }: ClusterStatus,
	queryBalancers: (query: TrafficQuestion) => Promise<TrafficReport>,
	nowMs: number,
): Promise<readonly string[]> {
	const unconfirmed = Routes.filter((route) => route.IsUnconfirmed && wasDetectedByProbes(route));
	if (unconfirmed.length === 0) return [];

	// If there are more routes than fit in one request, each round probes the next batch.
	const round = Math.floor(nowMs / roundMs);
	const first = trafficSubjectsMax * (round % Math.ceil(unconfirmed.length / trafficSubjectsMax));
	const batch = unconfirmed.slice(first, first + trafficSubjectsMax);

	const addresses = batch.map(({ Address }) => Address);
	const { Balancers } = await queryBalancers({
		Routes: addresses,
		Services: [],
		View: "counts",
		Probe: `incident-${round}`,
	});
	const details = Balancers.flatMap((balancer) => balancer.Routes);
	const byKey = groupBy(details, incidentKey);
	return batch.map(incidentKey).filter((key) => allInstancesWork(byKey.get(key) ?? []));
}

/**
 * Returns whether probes detected the problem. A probe cannot end a problem that it is unable to see, such as failing
 * forward auth or a dead API behind a working front page.
 */
function wasDetectedByProbes({ Cause, Problems: [text = ""] }: MergedRoute): boolean {
	if (Cause !== "ejected") return Cause === "probes-failing";

	// The text explains each ejection after the words "ejected: it ". All of them must be due to failed probes.
	const [, ...reasons] = text.split("ejected: it ");
	return reasons.length > 0 && reasons.every((each) => each.startsWith(failedProbesText));
}

/**
 * Returns whether every instance that is in use or ejected was probed, and passed all its probes. Each instance is
 * probed only by the balancers that reach it directly, so the reports of all balancers are combined.
 */
function allInstancesWork(details: readonly RouteTrafficDetail[]): boolean {
	const used = details.flatMap(({ Instances = [] }) => Instances).filter((each) => each.InRotation || each.Ejected);
	const instances = [...groupBy(used, ({ Node, ID }) => `${Node} ${ID}`).values()];

	const results = instances.map((reports) => reports.flatMap(({ Probe }) => Probe?.State ?? []));
	return results.length > 0 && results.every((states) => states.length > 0 && states.every((each) => each === "works"));
}
