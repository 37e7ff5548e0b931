import { type BriefNodeSummary, type NodeSummary, nodeMaintenanceId } from "../../protocol/api/index.ts";
import { agentStatus, type Instance, readServiceNames, removeNode, runForEach, setMaintenance } from "../api/agents.ts";
import { denialFor } from "../api/permissions.ts";
import { describeFailedAction } from "../api/request.ts";
import { settings } from "../settings.ts";
import { serversService } from "../situation.ts";
import { pluralize } from "../words.ts";
import { confirmAction } from "./action.tsx";
import { Button } from "./button.tsx";
import { startAndReport } from "./maintenance.ts";
import { notify } from "./notices.tsx";

/** The fields of a node that its actions need. */
interface Node {
	readonly Node: string;
	readonly Services: readonly Pick<NodeSummary["Services"][number], "Service">[];
	readonly Checks: Instance["Checks"];
}

/** Returns the reason why the user may not change a node, or undefined if they may. */
function nodeWriteDenial(node: string): string | undefined {
	return denialFor({ Resource: "node", Access: "write", Segment: node }).value;
}

/** Actions for a node, next to its title. A node whose agent is alive cannot be removed. */
export function NodeActions({ node }: { readonly node: Node }) {
	const { Node: name, Checks: checks } = node;
	const denial = nodeWriteDenial(name);
	const agent = agentStatus(checks);
	const isInMaintenance = checks.some(({ CheckID: id }) => id === nodeMaintenanceId);
	// Removing a node whose agent has failed also removes it from the gossip pool, which requires `operator:write`.
	const forceLeaveDenial = denialFor({ Resource: "operator", Access: "write" }).value;

	return (
		<>
			{isInMaintenance ? (
				<Button denial={denial} onClick={() => void endMaintenance([name])}>
					End maintenance
				</Button>
			) : (
				agent !== "failed" && (
					<Button denial={denial} shortcut="m" onClick={() => askForMaintenance([name])}>
						Maintenance…
					</Button>
				)
			)}
			{agent !== "alive" && name !== settings.node && (
				<Button
					isDanger
					denial={denial ?? (agent === "failed" ? forceLeaveDenial : undefined)}
					onClick={() => confirmRemoveNode(node, agent)}
				>
					Remove…
				</Button>
			)}
		</>
	);
}

type SelectedNode = Pick<BriefNodeSummary, "Node" | "Status">;

/**
 * Actions for the selected nodes. Starting maintenance skips the nodes that are already in maintenance, so that undoing
 * the action does not end theirs.
 */
export function SelectedNodesActions({ nodes }: { readonly nodes: readonly SelectedNode[] }) {
	const denial = nodes.map(({ Node: name }) => nodeWriteDenial(name)).find((reason) => reason !== undefined);
	const selectNames = (isInMaintenance: boolean) =>
		nodes.filter(({ Status: state }) => (state === "maintenance") === isInMaintenance).map(({ Node: name }) => name);
	const [inService, inMaintenance] = [selectNames(false), selectNames(true)];

	return (
		<>
			{inService.length > 0 && (
				<Button denial={denial} shortcut="m" onClick={() => askForMaintenance(inService)}>
					Maintenance…
				</Button>
			)}
			{inMaintenance.length > 0 && (
				<Button denial={denial} onClick={() => void endMaintenance(inMaintenance)}>
					End maintenance
				</Button>
			)}
		</>
	);
}

async function readAllServiceNames(nodes: readonly string[]): Promise<readonly string[]> {
	const all = new Set<string>();
	await runForEach(nodes, async (node) => {
		for (const name of await readServiceNames(node)) all.add(name);
	});
	return [...all].filter((name) => name !== serversService);
}

function describeNodes(names: readonly string[]): string {
	return names.length === 1 ? (names[0] ?? "") : `${names.length} nodes`;
}

function askForMaintenance(names: readonly string[]): void {
	const subject = describeNodes(names);
	confirmAction({
		title: `Maintenance for ${subject}`,
		effect: <p>Takes all instances on {subject} out of service. Their processes keep running.</p>,
		withdrawal: {
			name: subject,
			services: () => readAllServiceNames(names),
			isAffected: ({ Node: { Node: node } }) => names.includes(node),
		},
		field: { label: "Reason" },
		typed: names.length > 1 ? subject : undefined,
		verb: "Start maintenance",
		run: (reason) => {
			const targets = names.map((node) => ({ node, serviceId: "", name: node }));
			return startAndReport(targets, subject, reason);
		},
	});
}

async function endMaintenance(names: readonly string[]): Promise<void> {
	try {
		await runForEach(names, (name) => setMaintenance(name, "", false));
		notify(`Maintenance ended for ${describeNodes(names)}.`);
	} catch (error) {
		notify(describeFailedAction(error));
	}
}

function confirmRemoveNode(node: Node, agent: "failed" | "none"): void {
	const { Node: name, Checks: checks } = node;
	const services = node.Services.filter(({ Service }) => Service !== serversService);
	const isServer = services.length < node.Services.length;
	const explanation =
		agent === "failed"
			? "Its agent has failed. If the machine returns, it registers itself again."
			: "No agent runs on it. The program that registered it may do so again.";

	confirmAction({
		title: `Remove ${name}`,
		effect: (
			<>
				<p>
					Removes {name} with {pluralize(services.length, "instance")}, {pluralize(checks.length, "check")} and all its
					sessions, which releases their locks.
				</p>
				{isServer && agent === "failed" && <p>It also stops being one of the cluster's servers.</p>}
				<p>{explanation}</p>
			</>
		),
		verb: "Remove",
		run: async () => {
			await removeNode(name);
			notify(`${name} was removed.`);
		},
	});
}
