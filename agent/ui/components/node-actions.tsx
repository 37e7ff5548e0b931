import { type BriefNodeSummary, type NodeSummary, nodeMaintenanceId } from "../../../lib/api/index.ts";
import { agentOf, forEach, type Instance, maintain, removeNode } from "../api/agents.ts";
import { messageOf } from "../api/request.ts";
import { refusalOf } from "../api/rights.ts";
import { settings } from "../settings.ts";
import { serversService } from "../situation.ts";
import { count } from "../words.ts";
import { askFor } from "./action.tsx";
import { Button } from "./button.tsx";
import { notify } from "./notices.tsx";
import { Remaining } from "./remaining.tsx";

/** The fields of a node that its actions need. */
interface Node {
	readonly Node: string;
	readonly Services: readonly Pick<NodeSummary["Services"][number], "Service">[];
	readonly Checks: Instance["Checks"];
}

function mayWrite(node: string): string | undefined {
	return refusalOf({ Resource: "node", Access: "write", Segment: node }).value;
}

/** Actions for a node, next to its title. A node whose agent is alive cannot be removed. */
export function NodeActions({ node }: { readonly node: Node }) {
	const { Node: name, Checks: checks } = node;
	const refusal = mayWrite(name);
	const agent = agentOf(checks);
	const isInMaintenance = checks.some(({ CheckID: id }) => id === nodeMaintenanceId);
	// Removing a failed agent from the gossip pool also requires this permission.
	const noForceLeave = refusalOf({ Resource: "operator", Access: "write" }).value;

	return (
		<>
			{isInMaintenance ? (
				<Button refusal={refusal} onClick={() => void endMaintenance([name])}>
					End maintenance
				</Button>
			) : (
				agent !== "failed" && (
					<Button refusal={refusal} shortcut="m" onClick={() => askForMaintenance([name], servicesOf(node))}>
						Maintenance…
					</Button>
				)
			)}
			{agent !== "alive" && name !== settings.node && (
				<Button
					isDanger
					refusal={refusal ?? (agent === "failed" ? noForceLeave : undefined)}
					onClick={() => askToRemove(node, agent)}
				>
					Remove…
				</Button>
			)}
		</>
	);
}

type SelectedNode = Pick<BriefNodeSummary, "Node" | "Status">;

/** Actions for the selected nodes. Nodes that were already in maintenance stay in it if the user undoes an action. */
export function SelectedNodesActions({ nodes }: { readonly nodes: readonly SelectedNode[] }) {
	const refusal = nodes.map(({ Node: name }) => mayWrite(name)).find((reason) => reason !== undefined);
	const namesOf = (isInMaintenance: boolean) =>
		nodes.filter(({ Status: state }) => (state === "maintenance") === isInMaintenance).map(({ Node: name }) => name);
	const [working, maintained] = [namesOf(false), namesOf(true)];

	return (
		<>
			{working.length > 0 && (
				<Button refusal={refusal} shortcut="m" onClick={() => askForMaintenance(working, [])}>
					Maintenance…
				</Button>
			)}
			{maintained.length > 0 && (
				<Button refusal={refusal} onClick={() => void endMaintenance(maintained)}>
					End maintenance
				</Button>
			)}
		</>
	);
}

function servicesOf({ Services: services }: Node): readonly string[] {
	return [...new Set(services.map(({ Service: service }) => service))].filter((name) => name !== serversService);
}

function countOf(names: readonly string[]): string {
	return names.length === 1 ? (names[0] ?? "") : `${names.length} nodes`;
}

function askForMaintenance(names: readonly string[], services: readonly string[]): void {
	const what = countOf(names);
	askFor({
		title: `Maintenance for ${what}`,
		effect: (
			<>
				<p>Takes all instances on {what} out of service. Their processes keep running.</p>
				<Remaining services={services} isAffected={({ Node: { Node: node } }) => names.includes(node)} />
			</>
		),
		field: { label: "Reason" },
		typed: names.length > 1 ? what : undefined,
		verb: "Start maintenance",
		run: async (reason) => {
			const set = (enable: boolean) => forEach(names, (name) => maintain(name, "", enable, reason));
			await set(true);
			notify(`${what} is in maintenance.`, () => set(false));
		},
	});
}

async function endMaintenance(names: readonly string[]): Promise<void> {
	try {
		await forEach(names, (name) => maintain(name, "", false));
		notify(`Maintenance ended for ${countOf(names)}.`);
	} catch (error) {
		notify(messageOf(error));
	}
}

function askToRemove(node: Node, agent: "failed" | "none"): void {
	const { Node: name, Services: services, Checks: checks } = node;
	const why =
		agent === "failed"
			? "Its agent has failed. If the machine returns, it registers itself again."
			: "No agent runs on it. The program that registered it may do so again.";

	askFor({
		title: `Remove ${name}`,
		effect: (
			<>
				<p>
					Removes {name} with {count(services.length, "service")}, {count(checks.length, "check")} and all its sessions,
					which releases their locks.
				</p>
				<p>{why}</p>
			</>
		),
		verb: "Remove",
		run: async () => {
			await removeNode(name);
			notify(`${name} was removed.`);
		},
	});
}
