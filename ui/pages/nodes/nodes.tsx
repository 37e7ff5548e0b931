import { useNodes } from "../../api/catalog.ts";
import { describeVersion, isServer, useMembers } from "../../api/members.ts";
import { denialFor } from "../../api/permissions.ts";
import { lostServers } from "../../api/situation.ts";
import { CopyJson } from "../../components/copy.tsx";
import { metaPairs } from "../../components/facts.tsx";
import { FilterBar } from "../../components/filter.tsx";
import { List } from "../../components/list.tsx";
import { SelectedNodesActions } from "../../components/node-actions.tsx";
import { Loaded, Title } from "../../components/page.tsx";
import { Reason, StateText, stateLabels } from "../../components/state.tsx";
import { Name } from "../../components/table.tsx";
import { Time } from "../../components/time.tsx";
import { linkTo } from "../../router.ts";
import { summarizeStates } from "../summary.ts";
import { buildNodeStates, type NodeState } from "./node-states.ts";

/** Lists the nodes and whether they are reachable. */
export function NodesPage() {
	const live = useNodes().value;
	const nodes = buildNodeStates(live.value ?? [], lostServers.value);

	return (
		<>
			<Title text="Nodes" about={live.value && summarizeStates(nodes, "node")}>
				<FilterBar label="Filter by name, address or metadata" rows={nodes} hasTimes />
			</Title>
			<Loaded live={live}>{() => nodes.length > 0 && <Nodes nodes={nodes} />}</Loaded>
		</>
	);
}

function Nodes({ nodes }: { readonly nodes: readonly NodeState[] }) {
	const members = useMembers(nodes.length);
	const seesServers = denialFor({ Resource: "service", Access: "read", Segment: "consul" }).value === undefined;
	const rows = nodes.map((node) => {
		const { name, address, summary, isLost } = node;
		const member = members?.get(name);
		const texts = [[name, address, ...metaPairs(summary?.Meta)].join("\n").toLowerCase()];
		// Each server is also registered as an instance of the `consul` service, which the UI hides. Do not count it.
		const services = summary && Math.max(0, summary.ServiceCount - Number(seesServers && isServer(member)));
		return {
			...node,
			texts,
			services,
			version: describeVersion(member),
			kind: isLost || isServer(member) ? "server" : "",
		};
	});

	return (
		<List
			label="Nodes"
			rows={rows}
			rowKey={({ name }) => name}
			actions={(selected) => {
				const summaries = selected.flatMap(({ summary }) => summary ?? []);
				return (
					<>
						<SelectedNodesActions nodes={summaries} />
						<CopyJson value={() => summaries} />
					</>
				);
			}}
			columns={[
				{
					label: "Node",
					width: "20%",
					cell: ({ name, state, kind }) => <Name text={name} state={state} kind={kind} href={linkTo("nodes", name)} />,
				},
				{
					label: "State",
					width: 124,
					class: "beside",
					cell: ({ state, isLost }) => <StateText state={state} text={isLost ? "Lost" : stateLabels[state]} />,
				},
				{
					label: "Cause",
					class: "below",
					cell: ({ state, reason, address }) =>
						reason === "" ? <code class="narrow quiet">{address}</code> : <Reason state={state} text={reason} />,
				},
				{ label: "Address", width: 136, class: "quiet", cell: ({ address }) => <code title={address}>{address}</code> },
				{
					label: "Instances",
					width: 112,
					cell: ({ services = 0, summary }) =>
						summary?.ServicesCritical ? (
							<StateText
								state="critical"
								text={`${Math.min(summary.ServicesCritical, services)} of ${services} down`}
							/>
						) : (
							summary && services
						),
				},
				{ label: "Version", width: 112, class: "quiet", cell: ({ version }) => version },
				{ label: "Changed", width: 80, class: "end", cell: ({ changedAt }) => <Time at={changedAt} isAge /> },
			]}
		/>
	);
}
