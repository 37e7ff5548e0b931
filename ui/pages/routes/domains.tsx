import { liveStatus } from "../../api/situation.ts";
import { capitalize } from "../../words.ts";

/** Lists the domains of services that are pending or have a problem, with one paragraph for each cause. */
export function Domains() {
	return (
		<>
			{liveStatus.value.value?.Domains?.map(({ Service, State, Problem, Names }) => (
				<p key={Service + Names[0]} class="quiet">
					<b>{capitalize(State)}</b> for {Service}: {Names.join(", ")}: {Problem}
				</p>
			))}
		</>
	);
}
