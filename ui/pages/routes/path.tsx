import type { ComponentChildren } from "preact";
import type { RouteInstanceReport } from "../../../lib/api/index.ts";
import { shortInstanceName } from "../../../lib/catalog/instance-name.ts";
import { certificateText, describeRequestPaths, type MergedRoute } from "../../../lib/routes/merge.ts";
import { parseCause } from "../../cause.ts";
import { Icon, type IconName } from "../../components/icon.tsx";
import { StateIcon } from "../../components/state.tsx";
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

	// Use the reason only if exactly one instance is failing, because otherwise it is unknown which one it belongs to.
	const hasOneFailure = Instances.filter(({ State }) => State === "critical").length === 1;
	const { code, lead } = parseCause(hasOneFailure ? reason : "");
	const failure = `${code} ${lead.replace(/[:,]$/, "")}`.trim() || "Check fails";
	const validity = certificateText(route, Date.now());

	// The rows and the diagram have room only for the start of a cause, so the full texts are listed below them.
	const fullTexts = [
		...Problems,
		...(reason === "" ? [] : [reason]),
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
							failure={failure}
							isHanging={route.IsHanging === true}
						/>
					))}
				</ul>
			</div>
			{fullTexts.length > 0 && <pre>{fullTexts.join("\n")}</pre>}
		</div>
	);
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
					{name}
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
	/** The text to show if the instance's check is failing. */
	readonly failure: string;
	/** Whether the route's visitors give up waiting. */
	readonly isHanging: boolean;
}

/** The row for one instance, with its traffic, or with the reason why it receives none. */
function InstanceRow({ instance, service, failure, isHanging }: InstanceRowProps) {
	const { ID, Node, Address, State, Problem, Traffic, Ejected } = instance;
	// A draining instance was taken out of service on purpose, unless the balancer ejected it for failing requests.
	const state = isServing(instance) ? "passing" : State === "draining" && !Ejected ? "maintenance" : "critical";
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
				<span class="ink">
					{State === "critical" ? failure : Ejected ? "Ejected" : parseCause(Problem).lead || "Draining"}
				</span>
			)}
		</li>
	);
}
