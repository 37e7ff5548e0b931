import type { BriefNodeSummary } from "../../../lib/api/index.ts";
import { useNodes } from "../api/catalog.ts";
import { Ago, timeOf } from "../parts/ago.tsx";
import { FilterBar } from "../parts/filter.tsx";
import { List } from "../parts/list.tsx";
import { SelectedNodesActions } from "../parts/node-actions.tsx";
import { Loaded, Title } from "../parts/page.tsx";
import { Badge } from "../parts/state.tsx";

/** Metadata with the version of a node's agent. */
export const versionKey = "consul-version";

/** Which machines exist, and can they be reached? */
export function NodesPage() {
	const live = useNodes().value;
	return (
		<>
			<Title text="Nodes">{live.value !== undefined && <span class="quiet">{live.value.length}</span>}</Title>
			<FilterBar label="Filter by name, address or metadata" hasTimes />
			<Loaded live={live}>{(nodes) => (nodes.length === 0 ? undefined : <Nodes nodes={nodes} />)}</Loaded>
		</>
	);
}

function Nodes({ nodes }: { readonly nodes: readonly BriefNodeSummary[] }) {
	const actions = (names: readonly string[]) => {
		const selected = new Set(names);
		return <SelectedNodesActions nodes={nodes.filter(({ Node: name }) => selected.has(name))} />;
	};
	const rows = nodes.map((node) => {
		const { Node: name, Address: address, Status: state, Meta: meta } = node;
		const pairs = Object.entries(meta ?? {}).map(([key, value]) => `${key}=${value}`.toLowerCase());
		return {
			name,
			state,
			node,
			json: node,
			changedAt: timeOf(node.ChangedAt),
			texts: [name.toLowerCase(), address.toLowerCase(), ...pairs],
		};
	});
	return (
		<List
			section="nodes"
			label="Node"
			rows={rows}
			actions={actions}
			columns={[
				{ label: "Health", place: "first", cell: ({ state }) => <Badge state={state} /> },
				{ label: "Address", place: "second", cell: ({ node }) => <code>{node.Address}</code> },
				{ label: "Reason", place: "second", cell: ({ node }) => node.Reason },
				{ label: "Services", place: "nowhere", cell: ({ node }) => servicesOf(node) },
				{ label: "Version", place: "nowhere", cell: ({ node }) => node.Meta?.[versionKey] ?? "" },
				{ label: "Changed", place: "nowhere", cell: ({ changedAt }) => changedAt && <Ago ms={changedAt} /> },
			]}
		/>
	);
}

function servicesOf({ ServiceCount: count, ServicesCritical: critical }: BriefNodeSummary): string {
	return critical === 0 ? String(count) : `${critical} of ${count} down`;
}
