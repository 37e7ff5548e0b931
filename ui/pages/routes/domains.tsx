import { liveStatus } from "../../api/situation.ts";
import { Section } from "../../components/page.tsx";
import { StateText } from "../../components/state.tsx";
import { Table } from "../../components/table.tsx";
import { capitalize } from "../../words.ts";

/** Lists the domains of services that are pending or have a problem. */
export function Domains() {
	const groups = liveStatus.value.value?.Domains;
	if (groups === undefined) return null;

	return (
		<Section title="Pending and failing domains">
			<Table
				label="Domains"
				rows={groups.flatMap((group) => group.Names.map((name) => ({ ...group, name })))}
				rowKey={({ name, Service }) => `${name} ${Service}`}
				columns={[
					{ label: "Domain", width: "23%", cell: ({ name }) => name },
					{ label: "Service", width: "10%", cell: ({ Service }) => Service },
					{
						label: "State",
						width: 112,
						class: "beside",
						cell: ({ State }) => (
							<StateText state={State === "pending" ? "starting" : "warning"} text={capitalize(State)} />
						),
					},
					{ label: "Problem", class: "below apart", cell: ({ Problem }) => <span title={Problem}>{Problem}</span> },
				]}
			/>
		</Section>
	);
}
