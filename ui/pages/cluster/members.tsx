import { useSignal } from "@preact/signals";
import { memberStatus } from "../../../protocol/api/catalog.ts";
import type { AgentMember } from "../../../protocol/api/index.ts";
import { forceLeave, measureReachability } from "../../api/cluster.ts";
import { describeVersion, isServer } from "../../api/members.ts";
import { denialFor } from "../../api/permissions.ts";
import { describeError } from "../../api/request.ts";
import { lostServers } from "../../api/situation.ts";
import { confirmAction } from "../../components/action.tsx";
import { Button } from "../../components/button.tsx";
import { notify } from "../../components/notices.tsx";
import { Section } from "../../components/page.tsx";
import { StateText } from "../../components/state.tsx";
import { Name, Table } from "../../components/table.tsx";
import type { State } from "../../health.ts";
import { linkTo } from "../../router.ts";

/** Maps the API's numeric member status to a state and a label. */
const states: Readonly<Record<number, readonly [State, string]>> = {
	1: ["passing", "Alive"],
	2: ["maintenance", "Leaving"],
	3: ["none", "Left"],
	4: ["critical", "Failed"],
};

/** Lists the agents of the datacenter, failed ones first. */
export function Members({ members }: { readonly members: readonly AgentMember[] }) {
	// The result of the reachability check: each member's round-trip time in milliseconds, or null if it did not reply.
	const roundTrips = useSignal<ReadonlyMap<string, number | null> | undefined>(undefined);
	const sorted = members.toSorted((a, b) => b.Status - a.Status || (a.Name < b.Name ? -1 : 1));

	const checkReachability = async () => {
		try {
			roundTrips.value = await measureReachability();
			const unreachableCount = [...roundTrips.value.values()].filter((each) => each === null).length;
			notify(
				unreachableCount === 0
					? "All members responded."
					: `${unreachableCount} of ${roundTrips.value.size} members did not respond.`,
			);
		} catch (error) {
			notify(`Failed to probe the members: ${describeError(error)}`);
		}
	};

	const describeRoundTrip = ({ Name: name }: AgentMember) => {
		const ms = roundTrips.value?.get(name);
		return roundTrips.value && (typeof ms === "number" ? `Responded in ${ms.toFixed(1)} ms` : "No response");
	};

	const denial = denialFor({ Resource: "operator", Access: "read" }).value;
	return (
		<Section
			title="Members"
			actions={
				<Button isSmall denial={denial} shortcut="r" onClick={() => void checkReachability()}>
					Check reachability
				</Button>
			}
		>
			<Table
				label="Members"
				rows={sorted}
				rowKey={({ Name: name }) => name}
				columns={[
					{
						label: "Agent",
						width: "20%",
						cell: (member) => (
							<Name
								text={member.Name}
								state={memberState(member)[0]}
								kind={isServer(member) ? "server" : ""}
								href={linkTo("nodes", member.Name)}
							/>
						),
					},
					{
						label: "State",
						width: 104,
						class: "beside",
						cell: (member) => <StateText state={memberState(member)[0]} text={memberState(member)[1]} />,
					},
					{
						label: "Address",
						width: 168,
						class: roundTrips.value ? "quiet" : "below quiet",
						cell: ({ Addr, Port }) => <code>{Addr.includes(":") ? `[${Addr}]:${Port}` : `${Addr}:${Port}`}</code>,
					},
					{ label: "Version", width: 112, class: "quiet", cell: describeVersion },
					{ label: "Response", head: "", class: roundTrips.value ? "below quiet" : "", cell: describeRoundTrip },
					{
						label: "Actions",
						head: "",
						width: 144,
						class: "after end",
						cell: ({ Name: name, Status }) => Status === memberStatus.failed && <ForceLeaveButton name={name} />,
					},
				]}
			/>
		</Section>
	);
}

function memberState({ Name: name, Status: status }: AgentMember): readonly [State, string] {
	// Autopilot marks a failed server as left when it removes it. Show such a server as lost, because it did not leave on
	// purpose.
	if (status !== memberStatus.failed && lostServers.value.some((server) => server.name === name))
		return ["critical", "Lost"];
	return states[status] ?? ["none", "Unknown"];
}

function ForceLeaveButton({ name }: { readonly name: string }) {
	const denial = denialFor({ Resource: "operator", Access: "write" }).value;
	return (
		<Button isSmall isDanger denial={denial} label={`Force to leave: ${name}`} onClick={() => askToForceLeave(name)}>
			Force to leave…
		</Button>
	);
}

function askToForceLeave(name: string): void {
	confirmAction({
		title: `Force ${name} to leave`,
		effect: `Removes ${name} and its services and checks from the catalog, and ends its sessions, which releases their locks. If the node returns, it rejoins.`,
		verb: "Force to leave",
		run: async () => {
			await forceLeave(name);
			notify(`${name} was marked as left.`);
		},
	});
}
