import { balancerCodes } from "../../../protocol/api/problems.ts";
import { certificateText, type MergedRoute } from "../../../protocol/routes/merge.ts";
import { useDevProxy } from "../../api/dev.ts";
import { balancers, liveStatus, problems, routes } from "../../api/situation.ts";
import { Command } from "../../components/copy.tsx";
import { CloseButton, Dialog, showDialog } from "../../components/dialog.tsx";
import { FilterBar } from "../../components/filter.tsx";
import { Icon } from "../../components/icon.tsx";
import { List } from "../../components/list.tsx";
import { Loaded, Title } from "../../components/page.tsx";
import { Reason, StateIcon, StateText } from "../../components/state.tsx";
import { linkTo } from "../../router.ts";
import { settings } from "../../settings.ts";
import { capitalize, pluralize } from "../../words.ts";
import { summarizeStates } from "../summary.ts";
import { Charts } from "./charts.tsx";
import { Domains } from "./domains.tsx";
import { FailedRequests } from "./failed-requests.tsx";
import { Path } from "./path.tsx";
import { RouteLink } from "./route-link.tsx";
import { Sparkline, useTrafficSummaries } from "./sparkline.tsx";
import { formatRate } from "./traffic.ts";

// `disco dev` runs no registrator, so it would not find a container.
const [instructions, exampleCommand] = settings.dev
	? [
			"Register your application's port with a route. The balancer of disco dev then serves it.",
			"disco services register -name=shop -port=3000 -meta=route=http://shop.localhost",
		]
	: [
			"Set a port and a domain on a container. The registrator registers it, and every balancer then serves it.",
			"docker run -d -e SERVICE_80_ROUTE=shop.example.com IMAGE",
		];

/** Lists the addresses that the balancers serve, and what is wrong with them. */
export function RoutesPage() {
	const notices = problems.value.filter(({ Code }) => balancerCodes.includes(Code));
	const whyNoRoutes = useDevProxy()?.WhyNoRoutes;
	return (
		<>
			<Title text="Routes" about={summarizeStates(routes.value, "route")}>
				{routes.value.length > 0 && <FilterBar label="Filter by address or service" rows={routes.value} />}
				<button type="button" class="wide" onClick={showInstructions}>
					How to add a route
				</button>
			</Title>
			{notices.map(({ Code, Severity, Text, Advice }) => (
				<p key={`${Code} ${Text}`} class={Severity === "failure" ? "notice critical" : "notice"}>
					{capitalize(Text)}. {Advice && `What to do: ${Advice}`}
				</p>
			))}
			{balancers.value.map(
				({ Host, RoutesLeftOut }) =>
					RoutesLeftOut > 0 && (
						<p key={Host} class="notice">
							The balancer on {Host} has {pluralize(RoutesLeftOut, "unlisted route")}.
						</p>
					),
			)}
			<Loaded live={liveStatus.value}>
				{() => {
					if (routes.value.length > 0) return <Routes />;
					if (whyNoRoutes) return <p class="empty">{whyNoRoutes}</p>;
					// Do not claim that no routes exist if a balancer has a problem, or if ACLs may be hiding them.
					if (notices.length > 0 || liveStatus.value.isPartial) return undefined;

					if (settings.dev && balancers.value.length === 0)
						return <p class="empty">The balancer of disco dev has not reported yet. Its terminal shows any error.</p>;

					return balancers.value.length === 0 ? (
						<p class="empty">
							No balancer has reported. This command starts one: <Command text="disco-template balancer" />
						</p>
					) : (
						<p class="empty">
							No routes exist yet. This command adds one: <Command text={exampleCommand} />
						</p>
					);
				}}
			</Loaded>
			<Domains />
		</>
	);
}

function showInstructions(): void {
	showDialog(
		<Dialog title="How to add a route" isWide>
			<p>{instructions}</p>
			<Command text={exampleCommand} />
			<p class="actions">
				<CloseButton>Close</CloseButton>
			</p>
		</Dialog>,
	);
}

function Routes() {
	const summaries = useTrafficSummaries();
	return (
		<List
			label="Routes"
			rows={routes.value.map((row) => ({ ...row, texts: [row.name.toLowerCase(), row.route.Service.toLowerCase()] }))}
			rowKey={({ route }) => `${route.Address} ${route.Service} ${route.State === "refused"}`}
			rowName={({ name }) => name}
			details={({ route, reason, followsService }) => (
				<>
					<Path route={route} reason={followsService ? reason : ""} />
					{route.State !== "refused" && <Charts route={route} />}
					{route.State !== "refused" && (
						<FailedRequests key={route.Address} route={route.Address} service={route.Service} />
					)}
				</>
			)}
			columns={[
				{
					label: "Address",
					width: "23%",
					cell: ({ state, route }) => (
						<>
							<StateIcon state={state} /> <RouteLink address={route.Address} />
						</>
					),
				},
				{
					label: "Service",
					width: "10%",
					cell: ({ route }) => <a href={linkTo("services", route.Service)}>{route.Service}</a>,
				},
				{ label: "Instances", width: 84, class: "beside", cell: ({ route }) => <ReadyCount {...route} /> },
				{ label: "Certificate", width: 112, cell: ({ route }) => <Certificate route={route} /> },
				{ label: "Last hour", width: 88, cell: ({ route }) => <Sparkline route={route} report={summaries} /> },
				{ label: "Req/s", width: 64, class: "end", cell: ({ route }) => formatRate(route.Traffic) },
				{
					label: "Problem",
					class: "below apart",
					cell: ({ state, reason, route }) =>
						reason !== "" ? (
							<Reason state={state} text={reason} />
						) : route.Warnings?.length ? (
							<span class="why" title={route.Warnings.join("\n")}>
								Warning: {route.Warnings.join("; ")}
							</span>
						) : (
							<span class="narrow quiet">{route.Service}</span>
						),
				},
			]}
		/>
	);
}

/** Shows how many of a route's instances are ready, that the balancers have rejected the route, or that it hangs. */
function ReadyCount({ State, Ready, Total, IsHanging }: MergedRoute) {
	if (IsHanging) return <StateText state="critical" text="Hangs" />;

	const text = State === "refused" ? "Refused" : `${Ready} of ${Total}`;
	return Ready > 0 && Ready === Total ? text : <StateText state={Ready === 0 ? "critical" : "warning"} text={text} />;
}

function Certificate({ route }: { readonly route: MergedRoute }) {
	const text = certificateText(route, Date.now());
	const isUnusable = text === "waiting" || text === "expired";
	return (
		<span class={isUnusable ? "ink critical" : "quiet"}>
			{text !== "" && <Icon name={isUnusable ? "changes" : "locks"} />} {capitalize(text) || "Not needed"}
		</span>
	);
}
