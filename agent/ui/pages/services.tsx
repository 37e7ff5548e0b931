import type { BriefServiceSummary } from "../../../lib/api/index.ts";
import { countsOf, useNodesOfServices, useServices } from "../api/catalog.ts";
import { describeCounts } from "../health.ts";
import { Ago, timeOf } from "../parts/ago.tsx";
import { Tags } from "../parts/facts.tsx";
import { FilterBar } from "../parts/filter.tsx";
import { List } from "../parts/list.tsx";
import { isAnonymous, Loaded, Title } from "../parts/page.tsx";
import { SelectedServicesActions } from "../parts/service-actions.tsx";
import { Badge } from "../parts/state.tsx";
import { parameter } from "../router.ts";

const example = "disco services register -name=web -port=8080";

/** Which services exist, and are they healthy? */
export function ServicesPage() {
	const live = useServices().value;
	const nodes = useNodesOfServices(parameter("filter") !== "");
	const services = live.value ?? [];
	return (
		<>
			<Title text="Services">{live.value !== undefined && <span class="quiet">{services.length}</span>}</Title>
			<FilterBar label="Filter by name, tag or node" tags={services.flatMap(({ Tags: tags }) => tags ?? [])} hasTimes />
			<Loaded live={live}>
				{() =>
					services.length > 0 ? (
						<Services services={services} nodes={nodes} />
					) : live.isPartial || isAnonymous() ? undefined : (
						<p class="empty">
							No services are registered. This command registers one: <code>{example}</code>
						</p>
					)
				}
			</Loaded>
		</>
	);
}

interface ServicesProps {
	readonly services: readonly BriefServiceSummary[];
	readonly nodes: ReadonlyMap<string, string>;
}

function Services({ services, nodes }: ServicesProps) {
	const rows = services.map((service) => {
		const { Name: name, Tags: tags, Status: state } = service;
		return {
			name,
			state,
			tags: tags ?? [],
			service,
			json: service,
			changedAt: timeOf(service.ChangedAt),
			texts: [name.toLowerCase(), ...(tags ?? []).map((tag) => tag.toLowerCase()), nodes.get(name) ?? ""],
		};
	});
	return (
		<List
			section="services"
			label="Service"
			rows={rows}
			actions={(names) => <SelectedServicesActions names={names} />}
			columns={[
				{
					label: "Health",
					place: "first",
					cell: ({ state, service }) => <Badge state={state} text={describeCounts(countsOf(service))} />,
				},
				{ label: "Reason", place: "second", cell: ({ service }) => service.Reason },
				{ label: "Tags", place: "second", cell: ({ tags }) => <Tags tags={tags} /> },
				{ label: "Nodes", place: "nowhere", isNumber: true, cell: ({ service }) => service.NodeCount },
				{ label: "Changed", place: "nowhere", cell: ({ changedAt }) => changedAt && <Ago ms={changedAt} /> },
			]}
		/>
	);
}
