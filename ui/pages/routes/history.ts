import type { TrafficHistory, TrafficReport, TrafficSeries } from "../../../protocol/api/index.ts";
import type { MergedRoute } from "../../../protocol/routes/merge.ts";

/** The values of a chart at one time step. Requests and errors are rates per second. */
export type Point = Record<Exclude<keyof TrafficSeries, "GaveUp">, number>;

/** The history of a route, summed over all balancers. */
export type Chart = NonNullable<ReturnType<typeof buildChart>>;

const hourMs = 3_600_000;

/**
 * Sums the histories that all balancers have for a route, over the last hour at most. Balancers may use time steps of
 * different lengths, so the chart uses the longest. Returns undefined if the route has had no traffic.
 */
export function buildChart(report: TrafficReport | undefined, route: Pick<MergedRoute, "Address" | "Project">) {
	const histories = (report?.Balancers ?? [])
		.flatMap(({ Routes }) => Routes)
		.flatMap(({ Address, Project, History }) =>
			Address === route.Address && Project === route.Project && History?.StepMs ? History : [],
		);
	if (histories.length === 0) return undefined;

	const stepMs = Math.max(...histories.map(({ StepMs }) => StepMs));
	const endMs = Math.max(...histories.map(({ EndMs }) => EndMs));
	const firstMs = Math.max(endMs - hourMs, Math.min(...histories.map(({ StartMs }) => StartMs)));
	const startMs = firstMs - (firstMs % stepMs);

	// Builds the points of one line. `pick` selects the line's series from each balancer's history.
	const sumSeries = (pick: (history: TrafficHistory) => TrafficSeries | undefined) =>
		Array.from({ length: Math.ceil((endMs - startMs) / stepMs) }, (_, at) => {
			const point = { Requests: 0, ClientErrors: 0, Errors: 0, MeanMs: 0, Open: 0 };
			for (const history of histories) addStep(point, history, pick(history), startMs + at * stepMs, stepMs);
			return point;
		});

	const names = new Set(histories.flatMap(({ Instances }) => Instances.map(({ Name }) => Name)).sort());
	return {
		startMs,
		stepMs,
		total: sumSeries(({ Total }) => Total),
		instances: [...names].map((name) => ({
			name,
			points: sumSeries(({ Instances }) => Instances.find(({ Name }) => Name === name)?.Series),
		})),
		marks: histories.flatMap(({ Marks }) => Marks).sort((a, b) => a.TimeMs - b.TimeMs),
	};
}

/**
 * Adds one balancer's traffic to the point that starts at `fromMs`. The chart's step (`stepMs`) may span several of the
 * balancer's own steps (`StepMs`).
 */
function addStep(
	point: Point,
	history: TrafficHistory,
	series: TrafficSeries | undefined,
	fromMs: number,
	stepMs: number,
): void {
	const { StartMs, EndMs, StepMs } = history;
	// The last step may be incomplete.
	const lengthMs = Math.min(stepMs, EndMs - fromMs);
	let openMax = 0;

	for (let offsetMs = 0; offsetMs < lengthMs; offsetMs += StepMs) {
		const value = (column: keyof TrafficSeries) => series?.[column]?.[(fromMs + offsetMs - StartMs) / StepMs] ?? 0;
		const rate = (column: keyof TrafficSeries) => (1_000 * value(column)) / lengthMs;

		point.Requests += rate("Requests");
		point.ClientErrors += rate("ClientErrors");
		point.Errors += rate("Errors") + rate("GaveUp");
		// Update the running mean, weighted by the number of requests.
		point.MeanMs += ((value("MeanMs") - point.MeanMs) * rate("Requests")) / (point.Requests || 1);
		openMax = Math.max(openMax, value("Open"));
	}
	point.Open += openMax;
}

/**
 * Returns the points of an SVG line in a 100 by 100 box, whose top edge stands for `axisMax`. Each step is a horizontal
 * segment.
 */
export function polylinePoints(points: readonly Point[], column: keyof Point, axisMax: number): string {
	const width = 100 / points.length;
	return points
		.map((point, at) => {
			const y = 100 - (100 * point[column]) / axisMax;
			return `${at * width},${y} ${(at + 1) * width},${y}`;
		})
		.join(" ");
}

/** Returns the value for the top of the y-axis: the highest value, rounded up to one significant digit. */
export function axisTop(points: readonly Point[], column: keyof Point): number {
	const highest = Math.max(...points.map((point) => point[column])) || 1;
	const unit = 10 ** Math.floor(Math.log10(highest));
	return unit * Math.ceil(highest / unit);
}
