import type { AgentMember, AutopilotState } from "../../../protocol/api/index.ts";
import { removeServer, type Server, transferLeadership } from "../../api/cluster.ts";
import { describeVersion } from "../../api/members.ts";
import { denialFor } from "../../api/permissions.ts";
import { confirmAction } from "../../components/action.tsx";
import { Button } from "../../components/button.tsx";
import { notify } from "../../components/notices.tsx";
import { Name, Table } from "../../components/table.tsx";
import { linkTo } from "../../router.ts";
import { describeLag } from "./tolerance.ts";

const roles: Readonly<Record<string, string>> = { leader: "Leader", voter: "Follower", "non-voter": "Non-voter" };

export function serverRole({ ReadReplica: isReplica, Status: status }: Server): string {
	return isReplica ? "Read replica" : (roles[status] ?? status);
}

/** The table of servers, with their Raft roles and replication status. */
export function Servers({
	state,
	members,
}: {
	readonly state: AutopilotState;
	readonly members: readonly AgentMember[];
}) {
	const leaderIndex = state.Servers[state.Leader]?.LastIndex ?? 0;
	return (
		<Table
			label="Servers"
			rows={Object.values(state.Servers).toSorted((a, b) => (a.Name < b.Name ? -1 : 1))}
			rowKey={({ ID }) => ID}
			columns={[
				{
					label: "Server",
					width: "20%",
					cell: ({ Name: name, Healthy }) => (
						<Name text={name} state={Healthy ? "passing" : "critical"} href={linkTo("nodes", name)} />
					),
				},
				{ label: "Role", width: 104, class: "beside", cell: serverRole },
				{ label: "Address", width: 168, class: "quiet", cell: ({ Address }) => <code>{Address}</code> },
				{
					label: "Version",
					width: 112,
					class: "quiet",
					cell: (server) => describeVersion(members.find(({ Name: name }) => name === server.Name)),
				},
				{
					label: "Log",
					class: "quiet",
					cell: ({ LastIndex, LastTerm }) => (
						<span title={`Term ${LastTerm}`}>{describeLag(LastIndex, leaderIndex)}</span>
					),
				},
				{ label: "Last contact", width: 112, class: "below quiet", cell: describeLastContact },
				{
					label: "Actions",
					head: "",
					width: 128,
					class: "after end",
					cell: (server) => <ServerActions server={server} state={state} />,
				},
			]}
		/>
	);
}

function describeLastContact({ NodeStatus: status, Status: role, LastContact: time }: Server): string {
	if (role === "leader") return "";
	// The API formats the time like `12.345ms`. Drop the fraction.
	return status === "alive" ? `${time.replace(/\.\d+/, "")} ago` : `none (${status})`;
}

/** Offers to make a healthy follower the leader, or to remove a server that is no longer alive. */
function ServerActions({ server, state }: { readonly server: Server; readonly state: AutopilotState }) {
	const denial = denialFor({ Resource: "operator", Access: "write" }).value;
	const { Name: name, ID: id, Healthy: isHealthy, Status: status, NodeStatus: nodeStatus } = server;

	if (status === "voter" && isHealthy) {
		return (
			<Button isSmall denial={denial} label={`Make leader: ${name}`} onClick={() => askForTransfer(id, name)}>
				Make leader…
			</Button>
		);
	}

	if (nodeStatus === "alive" || status === "leader") return null;
	return (
		<Button
			isSmall
			isDanger
			denial={denial}
			label={`Remove ${name}`}
			onClick={() => confirmRemoveServer(id, name, state)}
		>
			Remove…
		</Button>
	);
}

function askForTransfer(id: string, name: string): void {
	confirmAction({
		title: `Make ${name} the leader`,
		effect:
			"The current leader becomes a follower. Writes wait until the change is done, which usually takes less than a second.",
		verb: "Make leader",
		run: async () => {
			await transferLeadership(id);
			notify(`${name} is the leader.`);
		},
	});
}

function confirmRemoveServer(id: string, name: string, { Voters: voters }: AutopilotState): void {
	const remaining = voters.filter((each) => each !== id).length;
	confirmAction({
		title: `Remove ${name}`,
		effect: `Do this only if ${name} will not return. The cluster will have ${remaining} voting ${remaining === 1 ? "server" : "servers"}, and ${Math.floor(remaining / 2) + 1} must be alive.`,
		verb: "Remove",
		run: async () => {
			await removeServer(id);
			notify(`Server ${name} was removed.`);
		},
	});
}
