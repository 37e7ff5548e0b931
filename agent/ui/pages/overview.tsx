import {
	type AutopilotState,
	type BriefNodeSummary,
	type BriefServiceSummary,
	type HealthState,
	severity,
} from "../../../lib/api/index.ts";
import { countsOf } from "../api/catalog.ts";
import { usePolled } from "../api/consumers.ts";
import { useLive } from "../api/live.ts";
import { type Overview, readOverview, readServers } from "../api/overview.ts";
import { describeCounts } from "../health.ts";
import { Ago, timeOf } from "../parts/ago.tsx";
import { isAnonymous, Loaded, Skeleton, Title } from "../parts/page.tsx";
import { StateIcon, stateWords } from "../parts/state.tsx";
import { linkTo } from "../router.ts";
import { ChangeRows } from "./changes/change-rows.tsx";

/** Number of rows below "Needs attention". */
const rowsMax = 20;

/** Is anything wrong now? */
export function OverviewPage() {
	const live = useLive(readOverview).value;
	return (
		<>
			<Title text="Overview" />
			<Loaded live={live}>
				{(overview) => (
					<div class="overview">
						<Attention {...overview} isPartial={live.isPartial || isAnonymous()} />
						<div>
							<Cluster />
							<Totals {...overview} />
						</div>
						<section aria-labelledby="recent">
							<h2 id="recent">Recent changes</h2>
							{overview.changes.length === 0 ? (
								<p class="empty">Nothing changed in the last 24 hours.</p>
							) : (
								<ChangeRows entries={overview.changes} />
							)}
							<p>
								<a href={linkTo("changes")}>All changes</a>
							</p>
						</section>
					</div>
				)}
			</Loaded>
		</>
	);
}

interface Problem {
	readonly name: string;
	readonly section: "services" | "nodes";
	readonly state: HealthState;
	readonly health: string;
	readonly reason: string;
	readonly changedAt: number | undefined;
}

function Attention({ services, nodes, isPartial }: Overview & { readonly isPartial: boolean }) {
	const problems = problemsOf(services, nodes);
	const rest = problems.length - rowsMax;
	return (
		<section aria-labelledby="attention">
			<h2 id="attention">Needs attention{problems.length > 0 && ` (${problems.length})`}</h2>
			{problems.length === 0 ? (
				<p class="empty">
					<StateIcon state="passing" /> Nothing {isPartial && "that you may see "}needs attention.
				</p>
			) : (
				<table class="list">
					<caption class="hidden">Services and nodes that need attention</caption>
					<thead class="hidden">
						<tr>
							<th scope="col">Name</th>
							<th scope="col">Health</th>
							<th scope="col">Reason</th>
							<th scope="col">Changed</th>
						</tr>
					</thead>
					<tbody>
						{problems.slice(0, rowsMax).map(({ name, section, state, health, reason, changedAt }) => (
							<tr key={`${section} ${name}`}>
								<th scope="row">
									<StateIcon state={state} />{" "}
									<a data-row href={linkTo(section, name)}>
										{name}
									</a>
								</th>
								<td>{health}</td>
								<td class="reason">{reason}</td>
								<td>{changedAt !== undefined && <Ago ms={changedAt} />}</td>
							</tr>
						))}
					</tbody>
				</table>
			)}
			{rest > 0 && (
				<p>
					and {rest} more: <a href={`${linkTo("services")}?status=problem`}>services</a>,{" "}
					<a href={`${linkTo("nodes")}?status=problem`}>nodes</a>
				</p>
			)}
		</section>
	);
}

/** Returns services and nodes that are unhealthy or in maintenance, worst and newest first. */
function problemsOf(services: readonly BriefServiceSummary[], nodes: readonly BriefNodeSummary[]): readonly Problem[] {
	const all: readonly Problem[] = [
		...services.map((service) => ({
			name: service.Name,
			section: "services" as const,
			state: service.InstancesMaintenance > 0 && service.Status === "passing" ? "maintenance" : service.Status,
			health: describeCounts(countsOf(service)),
			reason: service.Reason,
			changedAt: timeOf(service.ChangedAt),
		})),
		...nodes.map(({ Node: name, Status: state, Reason: reason, ChangedAt: changed }) => {
			const health = state === "maintenance" ? "node in maintenance" : `node is ${stateWords[state].toLowerCase()}`;
			return { name, section: "nodes" as const, state, health, reason, changedAt: timeOf(changed) };
		}),
	];
	return all
		.filter(({ state }) => state !== "passing" && state !== "none")
		.toSorted((a, b) => severity[a.state] - severity[b.state] || (b.changedAt ?? 0) - (a.changedAt ?? 0));
}

function Cluster() {
	const { value, failure } = usePolled(readServers);
	return (
		<section aria-labelledby="cluster">
			<h2 id="cluster">Servers</h2>
			{failure !== undefined ? (
				<p class="quiet">{failure.message}</p>
			) : value === undefined ? (
				<Skeleton />
			) : (
				<Servers cluster={value} />
			)}
		</section>
	);
}

function Servers({ cluster }: { readonly cluster: AutopilotState }) {
	const { Servers: byId, FailureTolerance: tolerance, Leader: leader, LostServers: lost = [] } = cluster;
	const servers = Object.values(byId);
	const healthy = servers.filter(({ Healthy: isHealthy }) => isHealthy).length;
	return (
		<dl class="facts">
			<div>
				<dt>Leader</dt>
				<dd>{byId[leader]?.Name ?? "none"}</dd>
			</div>
			<div>
				<dt>Healthy</dt>
				<dd>
					<StateIcon state={healthy === servers.length ? "passing" : "critical"} /> {healthy} of {servers.length}
				</dd>
			</div>
			{lost.length > 0 && (
				<div>
					<dt>Lost</dt>
					<dd>
						<StateIcon state="critical" /> {lost.map(({ Name: name }) => name).join(", ")}
					</dd>
				</div>
			)}
			<div>
				<dt>Failure tolerance</dt>
				<dd>{tolerance === 0 ? "none" : tolerance === 1 ? "1 server" : `${tolerance} servers`}</dd>
			</div>
		</dl>
	);
}

function Totals({ services, nodes }: Overview) {
	return (
		<section aria-labelledby="totals">
			<h2 id="totals">Totals</h2>
			<dl class="facts">
				<Total section="services" label="Services" states={services.map(({ Status: state }) => state)} />
				<Total section="nodes" label="Nodes" states={nodes.map(({ Status: state }) => state)} />
			</dl>
		</section>
	);
}

interface TotalProps {
	readonly section: string;
	readonly label: string;
	readonly states: readonly HealthState[];
}

const totalWords: Readonly<Record<HealthState, string>> = {
	passing: "passing",
	none: "without checks",
	maintenance: "in maintenance",
	warning: "with warnings",
	critical: "critical",
};

/** How many services or nodes are in each state, as text and as one bar. */
function Total({ section, label, states }: TotalProps) {
	const order = Object.keys(severity).toReversed() as HealthState[];
	const counts = order
		.map((state) => ({ state, count: states.filter((each) => each === state).length }))
		.filter(({ count }) => count > 0);
	let end = 0;
	return (
		<div>
			<dt>
				<a href={linkTo(section)}>
					{label} {states.length}
				</a>
			</dt>
			<dd>
				{counts.map(({ state, count }) => `${count} ${totalWords[state]}`).join(", ")}
				<svg class="timeline total" aria-hidden="true">
					{counts.map(({ state, count }) => {
						const start = end;
						end += (count / states.length) * 100;
						return (
							<g key={state} class={state}>
								<rect x={`${start}%`} width={`${end - start}%`} height="8" />
							</g>
						);
					})}
				</svg>
			</dd>
		</div>
	);
}
