import {
	countStates,
	type HealthState,
	reasonOfCheck,
	type ServiceEntry,
	severity,
	stateOfCheck,
	worstOf,
} from "../../../lib/api/index.ts";
import { causeFirst, type ServiceCounts } from "../../../lib/api/verdict/service-rows.ts";

/** The label that is printed for each instance state. */
const stateWords = {
	critical: "DOWN",
	warning: "warning",
	maintenance: "maint",
	none: "unchecked",
	passing: "healthy",
} as const satisfies Record<HealthState, string>;

/** An instance as `disco services NAME -format=json` prints it. */
export interface Instance {
	readonly ID: string;
	readonly Node: string;
	readonly Address: string;
	readonly Port: number;
	readonly State: (typeof stateWords)[HealthState];
	readonly Tags: readonly string[];
	/** The reasons why its checks fail, worst first. */
	readonly Causes: readonly string[];
}

/** Returns the instances, worst first. */
export function instancesOf(entries: readonly ServiceEntry[]): readonly Instance[] {
	const order: readonly string[] = Object.values(stateWords);

	return entries
		.map(({ Node, Service, Checks }) => ({
			ID: Service.ID,
			Node: Node.Node,
			Address: Service.Address || Node.Address,
			// The API omits port 0.
			Port: Service.Port || 0,
			State: stateWords[stateOf(Checks)],
			Tags: Service.Tags ?? [],
			Causes: failing(Checks).map(causeOf),
		}))
		.sort(
			(a, b) => order.indexOf(a.State) - order.indexOf(b.State) || (`${a.ID} ${a.Node}` < `${b.ID} ${b.Node}` ? -1 : 1),
		);
}

/** Summarizes the instances of a service as disco's servers do. */
export function countsOf(name: string, entries: readonly ServiceEntry[]): ServiceCounts {
	const counts = countStates(entries.map(({ Checks }) => stateOf(Checks)));
	const [worst] = failing(entries.flatMap(({ Checks }) => Checks));

	return {
		Name: name,
		Tags: [...new Set(entries.flatMap(({ Service }) => Service.Tags ?? []))].sort(),
		InstanceCount: entries.length,
		InstancesCritical: counts.critical,
		InstancesWarning: counts.warning,
		InstancesMaintenance: counts.maintenance,
		Reason: worst === undefined ? "" : reasonOfCheck(worst.Output, worst.Notes, worst.Name),
	};
}

type Check = ServiceEntry["Checks"][number];

const checkState = ({ CheckID, Status }: Check) => stateOfCheck(CheckID, Status);

function stateOf(checks: readonly Check[]): HealthState {
	return worstOf(
		checks.map(checkState),
		checks.some(({ ServiceID }) => ServiceID !== ""),
	);
}

function failing(checks: readonly Check[]): readonly Check[] {
	return checks
		.filter(({ Status }) => Status !== "passing")
		.sort((a, b) => severity[checkState(a)] - severity[checkState(b)]);
}

function causeOf(check: Check): string {
	const { CheckID, Output, Notes, ServiceID } = check;
	const cause = causeFirst(reasonOfCheck(Output, Notes, "no output yet"));
	if (checkState(check) === "maintenance") return `${cause} (${ServiceID === "" ? "node " : ""}maintenance)`;
	if (CheckID === "serfHealth") return "the node's agent is not responding";
	return `${cause} (${ServiceID === "" ? "the node's check" : "check"} ${CheckID})`;
}
