import { useSignal } from "@preact/signals";
import { notLoaded } from "../../api/live.ts";
import { afterStatus, faults, liveServices, routes, services } from "../../api/situation.ts";
import { isAnonymous } from "../../api/token.ts";
import { Command, CopyJson } from "../../components/copy.tsx";
import { renderTags } from "../../components/facts.tsx";
import { applyFilter, currentFilter, FilterBar } from "../../components/filter.tsx";
import { List } from "../../components/list.tsx";
import { Empty, Loaded, Title } from "../../components/page.tsx";
import { SelectedServicesActions } from "../../components/service-actions.tsx";
import { Reason, StateText } from "../../components/state.tsx";
import { Name } from "../../components/table.tsx";
import { Time } from "../../components/time.tsx";
import { getParameter, linkTo } from "../../router.ts";
import type { ServiceState } from "../../situation.ts";
import { RouteLink } from "../routes/route-link.tsx";
import { summarizeStates } from "../summary.ts";
import { type SearchTexts, SearchTextsLoader } from "./search-texts.ts";

interface Row extends ServiceState {
	readonly tags: readonly string[];
	/** The address of its first route. */
	readonly address: string | undefined;
	/** The lowercase texts that the filter searches. */
	readonly texts: readonly string[];
	readonly partState: "ejected" | undefined;
}

/** Lists the services and their health. */
export function ServicesPage() {
	const live = afterStatus(liveServices.value);
	const isFiltered = getParameter("filter") !== "";
	const searchTexts = useSignal<SearchTexts>(notLoaded);

	// The routes are reversed so that the first route of each service wins in the map.
	const served = routes.value.filter(({ route }) => route.State !== "refused").reverse();
	const addresses = new Map(served.map(({ route }) => [route.Service, route.Address]));
	const routeTexts = new Map<string, string>();
	for (const { route } of served)
		routeTexts.set(route.Service, `${routeTexts.get(route.Service) ?? ""}\n${route.Address}`);

	const rows = services.value.map(({ name, state, health, reason, changedAt, summary }): Row => {
		const [tags, address] = [summary?.Tags ?? [], addresses.get(name)];
		const ownText = [name, ...tags, routeTexts.get(name)].join("\n").toLowerCase();
		const texts = [ownText, searchTexts.value.value?.get(name) ?? ""];
		const partState = faults.value.get(name)?.some(({ kind }) => kind === "ejected") ? "ejected" : undefined;
		return { name, state, partState, health, reason, changedAt, summary, tags, address, texts };
	});

	// Without the search texts, it is unknown whether really nothing matches.
	const isUndecided =
		isFiltered && searchTexts.value.value === undefined && applyFilter(rows, currentFilter()).length === 0;

	return (
		<>
			{isFiltered && <SearchTextsLoader texts={searchTexts} />}
			<Title text="Services" about={summarizeStates(rows, "service")}>
				<FilterBar label="Filter by name, tag, node or metadata" rows={rows} hasTimes />
			</Title>
			<Loaded<unknown> live={isUndecided ? searchTexts.value : live}>
				{() =>
					// Do not claim that no services exist if ACLs may be hiding them.
					rows.length > 0 ? (
						<Services rows={rows} hasRoutes={addresses.size > 0} />
					) : isAnonymous() ? undefined : (
						<Empty>
							No services are registered. This command registers one:
							<Command text="disco services register -name=web -port=8080" />
						</Empty>
					)
				}
			</Loaded>
		</>
	);
}

function Services({ rows, hasRoutes }: { readonly rows: readonly Row[]; readonly hasRoutes: boolean }) {
	const routeColumn = {
		label: "Route",
		width: "19%",
		cell: ({ address }: Row) => address && <RouteLink address={address} />,
	};

	return (
		<List
			label="Services"
			rows={rows}
			rowKey={({ name }) => name}
			actions={(selected) => (
				<>
					<SelectedServicesActions names={selected.map(({ name }) => name)} />
					<CopyJson value={() => selected.flatMap(({ summary }) => summary ?? [])} />
				</>
			)}
			columns={[
				{
					label: "Service",
					width: "17%",
					cell: ({ name, state }) => <Name text={name} state={state} href={linkTo("services", name)} />,
				},
				{
					label: "State",
					width: 136,
					class: "beside",
					cell: ({ state, health }) => <StateText state={state} text={health} />,
				},
				{
					label: "Cause",
					class: "below",
					cell: ({ state, reason, tags }) =>
						reason === "" ? <span class="narrow">{renderTags(tags)}</span> : <Reason state={state} text={reason} />,
				},
				...(hasRoutes ? [routeColumn] : []),
				{ label: "Tags", width: hasRoutes ? "13%" : "24%", cell: ({ tags }) => renderTags(tags) },
				{ label: "Changed", width: 80, class: "end", cell: ({ changedAt }) => <Time at={changedAt} isAge /> },
			]}
		/>
	);
}
