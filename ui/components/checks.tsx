import { type HealthCheck, isMaintenanceCheck, reasonOfCheck } from "../../protocol/api/index.ts";
import { severity, stateOfCheck } from "../health.ts";
import { withDrainTime } from "./time.tsx";

export type Check = Pick<HealthCheck, "CheckID" | "Name" | "Status"> &
	Partial<HealthCheck> & { readonly Starting?: true };

/** Sorts checks, worst first. Among checks in the same state, an instance's own come before those of its node. */
export function worstFirst<Each extends Check>(checks: readonly Each[]): readonly Each[] {
	return checks.toSorted(
		(a, b) => severity[stateOfCheck(a)] - severity[stateOfCheck(b)] || Number(!a.ServiceID) - Number(!b.ServiceID),
	);
}

/**
 * Returns the display name of a check. The API calls the agent's own check "Serf Health Status", as Consul does, but
 * the UI shows it as "Agent".
 */
export function checkName({ CheckID: id, Name: name }: Pick<Check, "CheckID" | "Name">): string {
	if (id === "serfHealth") return "Agent";
	return isMaintenanceCheck(id) ? "Maintenance" : name || id;
}

/** Shows the full output of each check below its name. */
export function Outputs({ checks }: { readonly checks: readonly Check[] }) {
	if (checks.length === 0) return null;
	return (
		<pre>
			{checks.map((check) => (
				<span key={check.CheckID} class="output">
					<span class="quiet">
						{[checkName(check), check.Interval && `every ${check.Interval}`, withDrainTime(check.Notes ?? "")]
							.filter(Boolean)
							.join(", ")}
						{"\n"}
					</span>
					{check.Output?.trimEnd() || (stateOfCheck(check) === "starting" && "No result yet")}
				</span>
			))}
		</pre>
	);
}

/**
 * Returns the reason for a maintenance, or else why the worst check is failing, or an empty string if none has failed.
 */
export function worstReason(checks: readonly Check[]): string {
	const failing = worstFirst(checks.filter((check) => !["passing", "starting"].includes(stateOfCheck(check))));
	const worst = failing.find((check) => stateOfCheck(check) === "maintenance") ?? failing[0];
	return worst === undefined ? "" : reasonOfCheck(worst.Output ?? "", worst.Notes ?? "", checkName(worst));
}
