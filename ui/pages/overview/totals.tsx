import { staleness } from "../../api/live.ts";
import { balancers, rates, routes, services, sumTraffic } from "../../api/situation.ts";
import { StateIcon } from "../../components/state.tsx";
import { formatTime } from "../../components/time.tsx";
import type { State } from "../../health.ts";
import { linkTo } from "../../router.ts";
import { countInState } from "../../situation.ts";
import { pluralize } from "../../words.ts";
import { formatErrorRate, formatRate } from "../routes/traffic.ts";

type States = readonly { readonly state: State }[];

/** Shows the headline figures. Routes and traffic appear only if a balancer reports them. */
export function Totals({ nodes }: { readonly nodes: States }) {
	const instances = services.value.reduce((sum, { summary }) => sum + (summary?.InstanceCount ?? 0), 0);
	const isPartly = services.value.some(
		({ state, summary }) => state === "maintenance" && summary?.InstancesMaintenance !== summary?.InstanceCount,
	);
	const hasBalancers = balancers.value.length > 0;

	return (
		<div class="box totals">
			<Total
				label="Services"
				rows={services.value}
				note={pluralize(instances, "instance")}
				paused={isPartly ? "with maintenance" : undefined}
			/>
			{hasBalancers && (
				<Total label="Routes" rows={routes.value} note={pluralize(balancers.value.length, "balancer")} />
			)}
			<Total label="Nodes" rows={nodes} note="None down" />
			{hasBalancers && <Traffic />}
		</div>
	);
}

const problemWords = [
	["critical", "down"],
	["warning", "degraded"],
	["maintenance", "in maintenance"],
	["starting", "starting"],
] as const;

interface TotalProps {
	readonly label: string;
	readonly rows: States;
	readonly note: string;
	/** Replaces "in maintenance", which is not true of a service that still serves. */
	readonly paused?: string | undefined;
}

/**
 * A tile that shows how many of the rows are healthy, and how many have each kind of problem. `note` is shown if none
 * has a problem.
 */
function Total({ label, rows, note, paused }: TotalProps) {
	const problems = problemWords
		.map(([state, word]) => ({ state, word, number: countInState(rows, state) }))
		.filter(({ number }) => number > 0);
	const healthy = problems.reduce((rest, { number }) => rest - number, rows.length);

	return (
		<a href={linkTo(label.toLowerCase())}>
			<b>{label}</b>
			<span class="figure">
				<b>{healthy.toLocaleString("en")}</b> of {rows.length.toLocaleString("en")} healthy
			</span>
			<span class="meter">
				{[...problems, { state: "passing", number: healthy }].map(
					({ state, number }) => number > 0 && <i key={state} class={state} style={{ flexGrow: number }} />,
				)}
			</span>
			<span class="parts">
				<AsOf />
				{staleness.value === undefined && problems.length === 0 && (rows.length > 0 ? note : "None found")}
				{problems.map(({ state, word, number }) => (
					<span key={state}>
						<StateIcon state={state} isSilent />
						{number} {state === "maintenance" ? (paused ?? word) : word}
					</span>
				))}
			</span>
		</a>
	);
}

/** Dates a tile whose figures are old. */
function AsOf() {
	return staleness.value === undefined ? null : <span>As of {formatTime(staleness.value.answeredAt)}</span>;
}

/**
 * A tile with the current request rate. Its chart covers only the time since the tab was opened, because it is drawn
 * from the rates that the tab has polled.
 */
function Traffic() {
	const traffic = sumTraffic(routes.value);
	// A line needs at least two points.
	const samples = rates.value.length < 2 ? [traffic.RequestsPerSecond, traffic.RequestsPerSecond] : rates.value;
	const highestRate = Math.max(1, ...samples);
	// Scale the samples to the 100 by 20 view box, from y = 19 for zero up to y = 4 for the highest rate.
	const points = samples
		.map((each, at) => `${(100 * at) / (samples.length - 1)} ${19 - (15 * each) / highestRate}`)
		.join("L");

	return (
		<a href={linkTo("routes")}>
			<b>Traffic</b>
			<span class="figure">
				<b>{formatRate(traffic)}</b> req/s
			</span>
			<svg class="spark" viewBox="0 0 100 20" preserveAspectRatio="none" aria-hidden="true">
				<path d={`M0 20L${points}L100 20z`} />
				<path d={`M${points}`} />
			</svg>
			<span class="parts">
				<AsOf />
				<span>
					{traffic.ErrorsPerSecond > 0 && <StateIcon state="warning" isSilent />}
					{formatErrorRate(traffic)} fail
				</span>
			</span>
		</a>
	);
}
