import type { PreparedQuery } from "../../../protocol/api/index.ts";
import { useLive } from "../../api/live.ts";
import { readQueries } from "../../api/queries.ts";
import { isAnonymous } from "../../api/token.ts";
import { SearchField } from "../../components/choices.tsx";
import { matchesFilter, NoMatches } from "../../components/filter.tsx";
import { Empty, Loaded, Title } from "../../components/page.tsx";
import { Name, Table } from "../../components/table.tsx";
import { currentPage, linkTo } from "../../router.ts";
import { QueryPage } from "./query-page.tsx";

/** The path of the form for a new query. An existing query has its ID as its path. */
const newPath = "new";

/** The list of prepared queries, or one query. */
export function QueriesSection() {
	const live = useLive(readQueries).value;
	const { name } = currentPage.value;

	if (name === newPath) return <QueryPage query={undefined} />;
	if (name !== "") {
		const query = live.value?.find(({ ID: id }) => id === name);
		if (query !== undefined) return <QueryPage key={name} query={query} />;
	}

	return (
		<>
			<Title
				text={name === "" ? "Prepared queries" : "Prepared query"}
				about="A prepared query is a DNS name that selects instances by rules."
			>
				{name === "" && <SearchField label="Filter by name or service" />}
				<a class="button" aria-keyshortcuts="n" href={linkTo("queries", newPath)}>
					New query
				</a>
			</Title>
			<Loaded live={live}>
				{(queries) => {
					if (name !== "") {
						return (
							<p class="empty">
								This query does not exist. <a href={linkTo("queries")}>Show all queries</a>
							</p>
						);
					}
					if (queries.length > 0) return <QueryTable queries={queries} />;
					// Do not claim that no queries exist if ACLs may be hiding them.
					if (live.isPartial || isAnonymous()) return undefined;

					return (
						<Empty>
							No queries exist yet. A query can find the nearest instances, filter them by tag, or fail over to another
							datacenter.
						</Empty>
					);
				}}
			</Loaded>
		</>
	);
}

function QueryTable({ queries }: { readonly queries: readonly PreparedQuery[] }) {
	const rows = queries.filter(({ Name: name = "", Service: { Service: service } }) => matchesFilter(name, service));
	if (rows.length === 0) return <NoMatches />;

	return (
		<Table
			label="Prepared queries"
			rows={rows}
			rowKey={({ ID = "" }) => ID}
			columns={[
				{
					label: "Query",
					width: "30%",
					cell: ({ ID = "", Name: name, Template }) => (
						<Name
							icon="queries"
							text={name || ID}
							kind={Template?.Type ? "template" : ""}
							href={linkTo("queries", ID)}
						/>
					),
				},
				{ label: "Finds", class: "below", cell: describeRule },
				{ label: "Failover", class: "quiet", cell: describeFailover },
			]}
		/>
	);
}

/** Describes which instances a query finds: `web with tag v1, nearest to _agent first`. */
function describeRule({ Service: { Service: service, Tags: tags, Near: near } }: PreparedQuery): string {
	const tagged = tags?.length ? ` with tag ${tags.join(", ")}` : "";
	return `${service}${tagged}${near ? `, nearest to ${near} first` : ""}`;
}

/** Describes the datacenters that a query falls back to: `tries the nearest 2 datacenters, dc3`. */
function describeFailover({ Service: { Failover: failover } }: PreparedQuery): string {
	const { NearestN: count, Datacenters: named, Targets: targets } = failover ?? {};
	const nearest = count ? [`the nearest ${count === 1 ? "datacenter" : `${count} datacenters`}`] : [];
	const others = [...nearest, ...(named ?? []), ...(targets ?? []).map(({ Datacenter: each }) => each)];
	return others.length === 0 ? "" : `tries ${others.join(", ")}`;
}
