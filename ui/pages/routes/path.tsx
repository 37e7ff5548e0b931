import { type ComponentChildren, Fragment } from "preact";
import { isDrainReason, type RouteInstanceReport } from "../../../protocol/api/index.ts";
import { shortInstanceName } from "../../../protocol/catalog/instance-name.ts";
import { certificateText, describeRequestPaths, type MergedRoute } from "../../../protocol/routes/merge.ts";
import { type BriefCheck, type BriefEntry, instanceKey } from "../../api/catalog.ts";
import { useRead } from "../../api/live.ts";
import { fetchJson } from "../../api/request.ts";
import { instanceState, services } from "../../api/situation.ts";
import { parseCause } from "../../cause.ts";
import { worstReason } from "../../components/checks.tsx";
import { Icon, type IconName } from "../../components/icon.tsx";
import { StateIcon, stateLabels } from "../../components/state.tsx";
import { withDrainTime } from "../../components/time.tsx";
import type { State } from "../../health.ts";
import { linkTo } from "../../router.ts";
import { routeStates } from "../../situation.ts";
import { capitalize, pluralize } from "../../words.ts";
import { formatErrorRate, formatRate } from "./traffic.ts";

const instancesMax = 12;
/**
 * The height of an instance's row, and the gap below it. They must match the style sheet, because the connecting lines
 * are drawn from these numbers without measuring the rows.
 */
const [targetPx, gapPx] = [32, 4];

const certificateSourceLabels = { file: "File", local: "Local CA", acme: "ACME", "": "" } as const;

const isServing = ({ State, Reachable }: RouteInstanceReport) => State === "ready" && Reachable !== false;

/**
 * Draws the path of a request from the domain through the balancers to the instances. `reason` says why a check of the
 * service is failing.
 */
export function Path({ route, reason }: { readonly route: MergedRoute; readonly reason: string }) {
	const { Address, Service, Certificate, Options, Balancers, Instances, Problems, Traffic } = route;

	// Sort the serving instances first, and move the last ones into `shown`. If there are too many instances, this hides
	// serving ones before failing ones.
	const hidden = Instances.toSorted((a, b) => Number(isServing(b)) - Number(isServing(a)) || (a.ID < b.ID ? -1 : 1));
	const shown = hidden.splice(-instancesMax);
	const height = Math.max(0, shown.length * (targetPx + gapPx) - gapPx);

	const findChecks = useChecks(route);
	const validity = certificateText(route, Date.now());

	// The rows and the diagram have room only for the start of a cause, so the full texts are listed below them.
	const fullTexts = [
		...Problems,
		...(reason === "" ? [] : [withDrainTime(reason)]),
		...(route.Warnings ?? []).map((warning) => `Warning: ${warning}`),
	];

	// Describe how the balancers reach the instances on other machines, as distinct pairs of a node and a description.
	const remotePaths = shown.flatMap((each) =>
		describeRequestPaths({ ...each, Ways: each.Ways?.filter(({ Way }) => Way !== "local") ?? [] }).map(
			(description) => [each.Node, description],
		),
	);
	const distinctPaths = [...new Map(remotePaths.map((pair) => [pair.join(), pair])).values()];

	return (
		<div class="path">
			<Stage title="Domain" icon="routes" name={Address || "No address"}>
				<Line name="Certificate">
					{Certificate?.Source
						? `${certificateSourceLabels[Certificate.Source]}, ${validity}`
						: capitalize(validity) || "Not needed"}
				</Line>
				{Options.map((option) => (
					<Line key={option} name="Option">
						{option}
					</Line>
				))}
			</Stage>
			<div class="wire">
				<span>{formatRate(Traffic)}/s</span>
			</div>
			<Stage title="Balancers" icon="balancer" name={pluralize(Balancers.length, "balancer")}>
				{Balancers.map(({ Host, State, Traffic: balancerTraffic }) => (
					<Line
						key={Host}
						name={
							<>
								<StateIcon state={routeStates[State]} /> {Host}
							</>
						}
					>
						{formatRate(balancerTraffic)} req/s
					</Line>
				))}
				{distinctPaths.map(([node, description]) => (
					<Line key={`${node} ${description}`} name={`To ${node}`}>
						{description}
					</Line>
				))}
				<Line name="Errors">{formatErrorRate(Traffic)}</Line>
			</Stage>
			<svg class="fan" width="88" height={height} aria-hidden="true">
				{shown.map((instance, at) => {
					const y = at * (targetPx + gapPx) + targetPx / 2;
					return (
						<path
							key={at}
							class={isServing(instance) ? "" : "out"}
							d={`M0 ${height / 2}C48 ${height / 2} 36 ${y} 88 ${y}`}
						/>
					);
				})}
			</svg>
			<div>
				<h2>
					{hidden.length > 0 ? `${shown.length} of ${Instances.length} instances` : "Instances"} of {Service}
					<span class="columns">
						<span>Req/s</span> <span>Errors</span>
					</span>
				</h2>
				<ul class="targets">
					{shown.map((instance) => (
						<InstanceRow
							key={`${instance.Node} ${instance.ID}`}
							instance={instance}
							service={Service}
							checks={findChecks(instance)}
							isHanging={route.IsHanging === true}
						/>
					))}
				</ul>
			</div>
			{fullTexts.length > 0 && <pre>{fullTexts.join("\n")}</pre>}
		</div>
	);
}

/**
 * Reads the checks of a route's instances, and again whenever the service changes. Returns a function that finds them.
 */
function useChecks({ Service: name }: MergedRoute): (instance: RouteInstanceReport) => readonly BriefCheck[] {
	const path = `v1/health/service/${encodeURIComponent(name)}?brief`;
	const summary = services.value.find((each) => each.name === name)?.summary;
	const entries = useRead((signal) => fetchJson<readonly BriefEntry[]>(path, signal), [path, summary])?.value ?? [];

	const checks = new Map(entries.map((entry) => [instanceKey(entry), entry.Checks]));
	return ({ Node, ID }) => checks.get(`${Node}\t${ID}`) ?? [];
}

interface StageProps {
	readonly title: string;
	readonly icon: IconName;
	readonly name: string;
	readonly children: ComponentChildren;
}

/** A box in the diagram: the domain or the balancers. */
function Stage({ title, icon, name, children }: StageProps) {
	return (
		<div>
			<h2>{title}</h2>
			<div class="stop">
				<b>
					<Icon name={icon} />
					<span>
						{name.split(/(?<=[^/])(?=\/\w)/).map((part, at) => (
							<Fragment key={at}>
								{part}
								<wbr />
							</Fragment>
						))}
					</span>
				</b>
				<dl>{children}</dl>
			</div>
		</div>
	);
}

function Line({ name, children }: { readonly name: ComponentChildren; readonly children: ComponentChildren }) {
	return (
		<div>
			<dt>{name}</dt>
			<dd>{children}</dd>
		</div>
	);
}

interface InstanceRowProps {
	readonly instance: RouteInstanceReport;
	readonly service: string;
	/** Empty until they have been read. */
	readonly checks: readonly BriefCheck[];
	/** Whether the route's visitors give up waiting. */
	readonly isHanging: boolean;
}

/** The row for one instance, with its traffic, or with the reason why it receives none. */
function InstanceRow({ instance, service, checks, isHanging }: InstanceRowProps) {
	const { ID, Node, Address, Problem, Traffic } = instance;
	const [state, text] = describeInstance(instance, checks);
	// An instance can pass its checks and still fail its requests.
	const failsMostRequests =
		state === "passing" && (isHanging || 2 * Traffic.ErrorsPerSecond > Traffic.RequestsPerSecond);

	return (
		<li class={state === "passing" ? "" : `out ${state}`} title={`${Address} ${Problem}`}>
			<StateIcon state={failsMostRequests ? "warning" : state} />
			<a class="tail" href={linkTo("services", [service, "instances", Node, ID])}>
				<bdi dir="ltr">{shortInstanceName(instance)}</bdi>
			</a>{" "}
			{state === "passing" ? (
				<>
					<span class="number">{formatRate(Traffic)}</span> <span class="number quiet">{formatErrorRate(Traffic)}</span>
				</>
			) : (
				<span class="ink">{text}</span>
			)}
		</li>
	);
}

/**
 * Returns an instance's state on a route, and why it gets no requests. The balancer's report decides whether it does.
 */
function describeInstance(instance: RouteInstanceReport, checks: readonly BriefCheck[]): readonly [State, string] {
	const state = instanceState(instance.Node, instance.ID, checks);
	if (state === "unknown") return [state, stateLabels[state]];
	if (isServing(instance)) return ["passing", ""];

	const reason = worstReason(checks);
	if (state === "maintenance" && isDrainReason(reason)) return [state, "Draining"];
	if (state === "maintenance" || state === "starting" || state === "ejected") return [state, stateLabels[state]];

	const { code, lead } = parseCause(instance.State === "critical" ? reason : instance.Problem);
	const cause = `${code} ${lead.replace(/[:,]$/, "")}`.trim();
	return instance.State === "draining" ? ["maintenance", cause || "Not in use"] : ["critical", cause || "Check fails"];
}
