import { useSignal } from "@preact/signals";
import type { RouteInstanceReport, RouteTraffic, Tool } from "../../../lib/api/index.ts";
import { balancersOf, certificateText, type MergedRoute, mergeRoutes } from "../../../lib/routes/merge.ts";
import { readTools } from "../api/consumers.ts";
import { useLive } from "../api/live.ts";
import type { State } from "../health.ts";
import { Facts } from "../parts/facts.tsx";
import { currentFilter, FilterBar, filtered, NoMatches, useFirstRows } from "../parts/filter.tsx";
import { Loaded, Title } from "../parts/page.tsx";
import { StateIcon } from "../parts/state.tsx";
import { linkTo } from "../router.ts";

const states: Readonly<Record<MergedRoute["State"], State>> = {
	down: "critical",
	refused: "critical",
	degraded: "warning",
	ok: "passing",
};

/** Which addresses do the balancers serve, and what is wrong with them? */
export function RoutesPage() {
	const live = useLive(readTools).value;
	return (
		<>
			<Title text="Routes" />
			<FilterBar label="Filter by address or service" />
			<Loaded live={live}>{(tools) => <Balancers balancers={balancersOf(tools)} />}</Loaded>
		</>
	);
}

function Balancers({ balancers }: { readonly balancers: readonly Tool[] }) {
	const routes = mergeRoutes(balancers);
	const rows = routes.map((route) => ({
		route,
		name: route.Address,
		state: states[route.State],
		texts: [route.Address, route.Service.toLowerCase()],
	}));
	const { first, more } = useFirstRows(filtered(rows, currentFilter()));
	if (balancers.length === 0) {
		return (
			<p class="empty">
				No balancer has reported. This command starts one: <code>disco-template balancer</code>
			</p>
		);
	}
	return (
		<>
			{balancers.map(({ Host, Node, Ready, Summary, RoutesLeftOut = 0 }) =>
				Ready && RoutesLeftOut === 0 ? undefined : (
					<p key={`${Node} ${Host}`} class="notice">
						The balancer on {Host} {Ready ? `has ${RoutesLeftOut} more routes.` : `is not ready: ${Summary}`}
					</p>
				),
			)}
			{routes.length === 0 ? (
				<p class="empty">
					No routes yet. This command adds one: <code>docker run -d -e SERVICE_80_ROUTE=shop.example.com IMAGE</code>
				</p>
			) : first.length === 0 ? (
				<NoMatches />
			) : (
				<table class="list routes" aria-label="Routes">
					<Titles titles={["Address", "Service", "Instances", "Certificate", "Req/s", "Problem"]} />
					{first.map(({ route }) => (
						<RouteRow key={`${route.Address} ${route.Service} ${route.State === "refused"}`} route={route} />
					))}
				</table>
			)}
			{more}
		</>
	);
}

function Titles({ titles }: { readonly titles: readonly string[] }) {
	return (
		<thead>
			<tr>
				{titles.map((title) => (
					<th key={title} scope="col">
						{title}
					</th>
				))}
			</tr>
		</thead>
	);
}

/** A route. The row opens to show its balancers and instances. */
function RouteRow({ route }: { readonly route: MergedRoute }) {
	const isOpen = useSignal(false);
	const toggle = () => {
		isOpen.value = !isOpen.value;
	};
	return (
		<tbody>
			<tr>
				<th scope="row">
					<button type="button" class="toggle" data-row aria-expanded={isOpen.value} onClick={toggle}>
						<StateIcon state={states[route.State]} /> {route.Address || "No address"}
					</button>
				</th>
				<td>
					<a href={linkTo("services", route.Service)}>{route.Service}</a>
				</td>
				<td>{route.State === "refused" ? "Refused" : `${route.Ready} of ${route.Total}`}</td>
				<td>{certificateText(route, Date.now()) || "Not needed"}</td>
				<td>{route.Traffic.RequestsPerSecond}</td>
				<td>{route.Problems[0]}</td>
			</tr>
			{isOpen.value && (
				<tr class="details">
					<td colSpan={6}>
						<Facts facts={factsOf(route)} />
					</td>
				</tr>
			)}
		</tbody>
	);
}

function factsOf({
	Problems,
	Options,
	Certificate,
	Balancers: balancers,
	Instances,
}: MergedRoute): Record<string, string> {
	return Object.fromEntries([
		...Problems.slice(1).map((problem, at) => [`Problem ${at + 2}`, problem]),
		["Options", Options.join("; ")],
		[
			"Certificate",
			Certificate?.Source ? `${Certificate.Source}, until ${new Date(Certificate.NotAfter).toLocaleString()}` : "",
		],
		...balancers.map(({ Host, Traffic }) => [`Balancer on ${Host}`, trafficText(Traffic)]),
		...Instances.map((instance) => [`${instance.ID} on ${instance.Node}`, instanceText(instance)]),
	]);
}

function instanceText({ Address, State: state, Problem, Traffic }: RouteInstanceReport): string {
	return `${Address}, ${Problem || `${state}, ${trafficText(Traffic)}`}`;
}

function trafficText({ RequestsPerSecond, ErrorsPerSecond }: RouteTraffic): string {
	return `${RequestsPerSecond} requests and ${ErrorsPerSecond} errors per second`;
}
