import { useSignal } from "@preact/signals";
import type { AgentMember } from "../../../../lib/api/index.ts";
import { forceLeave, measureReachability } from "../../api/cluster.ts";
import { isServer, programOf } from "../../api/members.ts";
import { messageOf } from "../../api/request.ts";
import { refusalOf } from "../../api/rights.ts";
import { lost } from "../../api/situation.ts";
import { askFor } from "../../components/action.tsx";
import { Button } from "../../components/button.tsx";
import { notify } from "../../components/notices.tsx";
import { Section } from "../../components/page.tsx";
import { Ink } from "../../components/state.tsx";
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
const failed = 4;

/** Lists the agents of the datacenter, failed ones first. */
export function Members({ members }: { readonly members: readonly AgentMember[] }) {
	const responses = useSignal<ReadonlyMap<string, number | null> | undefined>(undefined);
	const sorted = members.toSorted((a, b) => b.Status - a.Status || (a.Name < b.Name ? -1 : 1));

	const check = async () => {
		try {
			responses.value = await measureReachability();
			const missing = [...responses.value.values()].filter((each) => each === null).length;
			notify(
				missing === 0 ? "All members responded." : `${missing} of ${responses.value.size} members did not respond.`,
			);
		} catch (error) {
			notify(`Failed to probe the members: ${messageOf(error)}`);
		}
	};

	const answerOf = ({ Name: name }: AgentMember) => {
		const ms = responses.value?.get(name);
		return responses.value && (typeof ms === "number" ? `Responded in ${ms.toFixed(1)} ms` : "No response");
	};

	const refusal = refusalOf({ Resource: "operator", Access: "read" }).value;
	return (
		<Section
			title="Members"
			actions={
				<Button isSmall refusal={refusal} shortcut="r" onClick={() => void check()}>
					Check reachability
				</Button>
			}
		>
			<Table
				label="Members"
				rows={sorted}
				keyOf={({ Name: name }) => name}
				columns={[
					{
						label: "Agent",
						width: "20%",
						cell: (member) => (
							<Name
								text={member.Name}
								state={stateOf(member)[0]}
								kind={isServer(member) ? "server" : ""}
								href={linkTo("nodes", member.Name)}
							/>
						),
					},
					{
						label: "State",
						width: 104,
						class: "beside",
						cell: (member) => <Ink state={stateOf(member)[0]} text={stateOf(member)[1]} />,
					},
					{
						label: "Address",
						width: 168,
						class: responses.value ? "quiet" : "below quiet",
						cell: ({ Addr, Port }) => <code>{Addr.includes(":") ? `[${Addr}]:${Port}` : `${Addr}:${Port}`}</code>,
					},
					{ label: "Version", width: 112, class: "quiet", cell: programOf },
					{ label: "Response", head: "", class: responses.value ? "below quiet" : "", cell: answerOf },
					{
						label: "Actions",
						head: "",
						width: 144,
						class: "after end",
						cell: ({ Name: name, Status }) => Status === failed && <ForceLeave name={name} />,
					},
				]}
			/>
		</Section>
	);
}

function stateOf({ Name: name, Status: status }: AgentMember): readonly [State, string] {
	// Autopilot marks a failed server as left when it removes it.
	if (status !== failed && lost.value.some((server) => server.name === name)) return ["critical", "Lost"];
	return states[status] ?? ["none", "Unknown"];
}

function ForceLeave({ name }: { readonly name: string }) {
	const refusal = refusalOf({ Resource: "operator", Access: "write" }).value;
	return (
		<Button isSmall isDanger refusal={refusal} label={`Force to leave: ${name}`} onClick={() => askForLeave(name)}>
			Force to leave…
		</Button>
	);
}

function askForLeave(name: string): void {
	askFor({
		title: `Force ${name} to leave`,
		effect: `Removes ${name} and its services and checks from the catalog, and ends its sessions, which releases their locks. If it comes back later, it rejoins.`,
		verb: "Force to leave",
		run: async () => {
			await forceLeave(name);
			notify(`${name} was marked as left.`);
		},
	});
}
