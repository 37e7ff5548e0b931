import { type Signal, useSignal } from "@preact/signals";
import type { TrafficReport } from "../../../protocol/api/index.ts";
import type { MergedRoute } from "../../../protocol/routes/merge.ts";
import { fetchJson } from "../../api/request.ts";
import { usePolled } from "../../api/tools.ts";
import { axisTop, buildChart, type Chart, type Point, polylinePoints } from "./history.ts";

/** The charts of a route: the field of `Point` that each one plots, and its title. */
const panels = [
	["Requests", "Requests per second"],
	["Errors", "Errors per second"],
	["MeanMs", "Mean response time in ms"],
	["Open", "Open requests"],
	["ClientErrors", "4xx responses per second"],
] as const;

/** Marks are vertical lines for events. This maps each kind of event to the state whose colour its line has. */
const markStates = { deployment: "maintenance", ejection: "critical", readmission: "none" };
const marksShownMax = 8;

const formatClockTime = (timeMs: number) => new Date(timeMs).toLocaleTimeString("en-GB");
const formatNumber = (value = 0) => value.toLocaleString("en", { maximumSignificantDigits: 2 });

/** Charts the last hour of a route, with a line for each instance. */
export function Charts({ route }: { readonly route: MergedRoute }) {
	const query = new URLSearchParams({ route: route.Address, view: "history" });
	const { value, failure } = usePolled((signal) => fetchJson<TrafficReport>(`v1/disco/traffic?${query}`, signal));
	const cursor = useSignal<number | undefined>(undefined);
	const chart = buildChart(value, route);

	const unresponsiveNodes = value?.Silent.join(", ");
	const placeholder = value ? "No traffic in the last hour." : "Loading";
	// Show the most important notice: a failed read, then balancers that did not respond, then the absence of a chart.
	const notice =
		failure?.message ?? (unresponsiveNodes ? `No traffic data from ${unresponsiveNodes}.` : !chart && placeholder);
	if (chart === undefined) return <p class="charts quiet">{notice}</p>;

	const lines = chartLines(chart);
	return (
		<div class="charts">
			<p>
				{lines.map(({ name, color }) => (
					<b key={name} style={{ borderColor: color }}>
						{name}
					</b>
				))}
				{notice}
			</p>
			{panels.map(([column, title]) => (
				<Panel key={column} {...{ chart, column, title, cursor }} />
			))}
			<ul aria-label="Events">
				{chart.marks.slice(-marksShownMax).map(({ TimeMs, Kind, Instance, Text }, at) => (
					<li key={at} class={markStates[Kind]}>
						<span class="quiet">{formatClockTime(TimeMs)}</span> <b class="ink">{Instance}</b> {Text}
					</li>
				))}
			</ul>
		</div>
	);
}

/**
 * Returns the lines of a chart: the total, and one for each instance. Instances that the balancer ejected for failing
 * requests are red, and the others cycle through the remaining colours.
 */
function chartLines({ total, instances, marks }: Chart) {
	const colors = ["accent", "passing-bar", "maintenance-bar", "warning-bar", "text"];
	const instanceLines = instances.map((instance, at) => {
		const wasEjected = marks.some(({ Kind, Instance }) => Kind === "ejection" && Instance === instance.name);
		return { ...instance, color: `var(--${wasEjected ? "critical-bar" : colors[at % colors.length]})` };
	});
	return [{ name: "All", points: total, color: "var(--border)" }, ...instanceLines];
}

interface PanelProps {
	readonly chart: Chart;
	readonly column: keyof Point;
	readonly title: string;
	/**
	 * The index of the time step under the pointer. All panels share it, so that they show values for the same moment.
	 */
	readonly cursor: Signal<number | undefined>;
}

function Panel({ chart, column, title, cursor }: PanelProps) {
	const { startMs, stepMs, total, marks } = chart;
	const lines = chartLines(chart);
	const axisMax = axisTop(
		lines.flatMap(({ points }) => points),
		column,
	);

	const lengthMs = total.length * stepMs;
	const step = cursor.value ?? total.length - 1;
	const stepAtMs = startMs + step * stepMs;
	const verticalLine = (timeMs: number) => `M${(100 * (timeMs - startMs)) / lengthMs} 0v100`;

	return (
		<figure>
			<figcaption>
				<span>
					{title} {cursor.value !== undefined && `at ${formatClockTime(stepAtMs)}`}
				</span>
				<b>{formatNumber(total[step]?.[column])}</b>
			</figcaption>
			<span>{formatNumber(axisMax)}</span>
			<svg
				class="chart"
				viewBox="0 0 100 100"
				preserveAspectRatio="none"
				role="img"
				aria-label={title}
				onPointerMove={({ offsetX, currentTarget }) => {
					cursor.value = Math.floor((total.length * offsetX) / currentTarget.clientWidth);
				}}
				onPointerLeave={() => {
					cursor.value = undefined;
				}}
			>
				<polygon points={`0,100 ${polylinePoints(total, column, axisMax)} 100,100`} />
				{marks.map(({ TimeMs, Kind }, at) => (
					<path key={at} class={markStates[Kind]} d={verticalLine(TimeMs)} />
				))}
				{lines.map(({ name, points, color }) => (
					<polyline key={name} stroke={color} points={polylinePoints(points, column, axisMax)} />
				))}
				{cursor.value !== undefined && <path class="none" d={verticalLine(stepAtMs + stepMs / 2)} />}
			</svg>
			<div>
				{[0, 0.5, 1].map((fraction) => (
					<span key={fraction}>{formatClockTime(startMs + fraction * lengthMs)}</span>
				))}
			</div>
		</figure>
	);
}
