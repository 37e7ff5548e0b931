import { useRef } from "preact/hooks";
import { stateOfChecks } from "../../../protocol/api/instance-state.ts";
import { shortInstanceName } from "../../../protocol/catalog/instance-name.ts";
import { type BriefNode, useFullChecks, useNode } from "../../api/catalog.ts";
import { staleness } from "../../api/live.ts";
import { describeVersion, isServer, useMembers } from "../../api/members.ts";
import { denialFor } from "../../api/permissions.ts";
import { afterStatus, ejectionOf, instanceState, lostServers } from "../../api/situation.ts";
import { type Check, checkName, Outputs, worstFirst } from "../../components/checks.tsx";
import { Facts, metaPairs, renderTags } from "../../components/facts.tsx";
import { NodeActions } from "../../components/node-actions.tsx";
import { Empty, Loaded, Section, Title } from "../../components/page.tsx";
import { Badge } from "../../components/state.tsx";
import { Name, Table } from "../../components/table.tsx";
import { JsonButton } from "../../components/text-dialog.tsx";
import { formatTime } from "../../components/time.tsx";
import {
	Bars,
	CurrentState,
	Legend,
	spansOfInstance,
	spansOfNodeCheck,
	TimeAxis,
	TimeChoice,
	useTimelineHistory,
} from "../../components/timeline-bars.tsx";
import { UsedBy } from "../../components/used-by.tsx";
import { severity, stateOfCheck } from "../../health.ts";
import { linkTo } from "../../router.ts";
import { serversService } from "../../situation.ts";
import { LostServerCard } from "../cluster/lost-servers.tsx";
import { DashboardLink } from "../dashboard-link.tsx";
import { useRoundTrips } from "./round-trips.ts";
import { Sessions } from "./sessions.tsx";

function describeAbsence(removedAt: Date | null | undefined): string {
	const state = removedAt ? `left the catalog at ${formatTime(removedAt)}` : "does not exist";
	return `This node ${state}. It will appear here when it joins.`;
}

/** Shows what runs on a node, and whether it is reachable. */
export function NodePage({ name }: { readonly name: string }) {
	const live = afterStatus(useNode(name).value);
	const { value: node } = live;

	// Remember when the node left. The node is undefined while it is loading, and null if it does not exist.
	const removedAt = useRef<Date | null | undefined>(undefined);
	if (node) removedAt.current = null;
	else if (node === null && removedAt.current === null) removedAt.current = new Date();

	const lostServer = lostServers.value.find((each) => each.name === name);
	const badge = lostServer ? (
		<Badge state="critical" text="Lost" />
	) : (
		node && <Badge state={staleness.value === undefined ? stateOfChecks(selectChecks(node, "")) : "unknown"} />
	);

	return (
		<>
			<Title text={name} before={<a href={linkTo("nodes")}>Nodes</a>} badge={badge}>
				{node && <JsonButton name={name} value={{ ...node, Services: undefined, Checks: selectChecks(node, "") }} />}
				{node && <DashboardLink kind="node" Node={{ Name: name, Meta: node.Meta }} />}
				{node && <NodeActions node={node} />}
			</Title>
			{lostServer && <LostServerCard server={lostServer} />}
			<Loaded live={live}>
				{() =>
					node ? (
						<Details node={node} />
					) : (
						!lostServer && (
							<p class="empty">
								{denialFor({ Resource: "node", Access: "read", Segment: name }).value ??
									describeAbsence(removedAt.current)}
							</p>
						)
					)
				}
			</Loaded>
		</>
	);
}

function Details({ node }: { readonly node: BriefNode }) {
	const { Node: name } = node;
	useTimelineHistory("node", name, [
		{ node: name, ID: "", CreateIndex: 0, checks: selectChecks(node, "") },
		...node.Services.map(({ ID, CreateIndex }) => ({
			node: name,
			ID,
			CreateIndex,
			checks: selectChecks(node, "", ID),
		})),
	]);
	const checks = worstFirst(useFullChecks(name, "", selectChecks(node, "")));
	const member = useMembers(name)?.get(name);
	// Hide `consul-version`, because disco's agents set it to the Consul API version that they implement, which could be
	// mistaken for their own version.
	const meta = metaPairs(node.Meta).filter((pair) => !pair.startsWith("consul-version="));

	return (
		<>
			<Facts
				facts={{
					Address: <code>{node.Address}</code>,
					Role: member && (isServer(member) ? "Server" : "Client"),
					Version: describeVersion(member),
					"Round trip": useRoundTrips(name),
					Metadata: renderTags(meta, linkTo("nodes")),
				}}
			/>
			<Section title="Checks" actions={<TimeChoice />}>
				{checks.length === 0 ? (
					<p class="empty">This node has no checks of its own.</p>
				) : (
					<Checks node={name} checks={checks} />
				)}
			</Section>
			<Section title="Instances">
				<Instances node={node} />
			</Section>
			<Section title="Used by">
				<UsedBy of={{ node: name }} />
			</Section>
			<Sessions node={name} />
		</>
	);
}

const historyColumn = { label: "History", head: <TimeAxis />, width: 253, class: "beside" };

function Checks({ node, checks }: { readonly node: string; readonly checks: readonly Check[] }) {
	return (
		<Table
			label="Checks"
			class="compact"
			rows={checks}
			rowKey={({ CheckID: id }) => id}
			rowName={checkName}
			details={(check) => (
				<div class="check">
					<Outputs checks={[check]} />
				</div>
			)}
			columns={[
				{ label: "Check", width: 340, cell: (check) => <Name text={checkName(check)} state={stateOfCheck(check)} /> },
				{ ...historyColumn, cell: (check) => <Bars spans={spansOfNodeCheck(node, check.CheckID)} /> },
				{
					label: "State",
					class: "below apart quiet",
					cell: (check) => (
						<CurrentState state={stateOfCheck(check)} checks={[check]} spans={spansOfNodeCheck(node, check.CheckID)} />
					),
				},
			]}
		>
			<Legend />
		</Table>
	);
}

function Instances({ node }: { readonly node: BriefNode }) {
	const { Node: name } = node;
	const rows = node.Services.filter(({ Service }) => Service !== serversService)
		.map((service) => {
			const checks = selectChecks(node, "", service.ID);
			return { ...service, checks, state: instanceState(name, service.ID, checks) };
		})
		.sort((a, b) => severity[a.state] - severity[b.state]);
	if (rows.length === 0) return <Empty>No services run on this node.</Empty>;

	return (
		<Table
			label={`Instances on ${name}`}
			class="compact"
			rows={rows}
			rowKey={({ ID }) => ID}
			columns={[
				{
					label: "Instance",
					width: 170,
					cell: ({ ID, Service, state }) => (
						<Name
							text={shortInstanceName({ ID, Node: name })}
							state={state}
							href={linkTo("services", [Service, "instances", name, ID])}
						/>
					),
				},
				{ label: "Service", width: 110, cell: ({ Service }) => <a href={linkTo("services", Service)}>{Service}</a> },
				{ label: "Port", width: 60, class: "quiet", cell: ({ Port }) => <code>{Port || ""}</code> },
				{
					...historyColumn,
					cell: ({ ID, Service }) => <Bars spans={spansOfInstance(Service, name, ID)} />,
				},
				{
					label: "State",
					class: "below apart quiet",
					cell: ({ ID, Service, state, checks }) => (
						<CurrentState
							state={state}
							checks={checks}
							spans={spansOfInstance(Service, name, ID)}
							ejection={ejectionOf(name, ID)}
						/>
					),
				},
			]}
		/>
	);
}

/**
 * Returns the checks of the instances with these IDs. An empty ID selects the node's own checks, which affect all its
 * instances.
 */
function selectChecks({ Checks: checks }: BriefNode, ...serviceIds: readonly string[]) {
	return checks.filter(({ ServiceID: id }) => serviceIds.includes(id));
}
