import {
	countStates,
	type HealthState,
	reasonOfCheck,
	type ServiceEntry,
	severity,
	stateOfCheck,
	type Tool,
	worstOf,
} from "../../../lib/api/index.ts";
import { extractCause, type ServiceCounts } from "../../../lib/api/verdict/service-rows.ts";
import { awaitsFirstResult } from "../../../lib/catalog/first-result.ts";
import { type FileUse, findFileUses } from "./file-uses.ts";

/**
 * The label that is printed for each instance state, from worst to best. `none` means that the instance has no checks
 * of its own.
 */
const stateLabels = {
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
	readonly State: (typeof stateLabels)[HealthState];
	/** Set if the instance is `DOWN` only because its checks have no result yet. */
	readonly Starting?: true;
	readonly Weight: number;
	readonly Tags: readonly string[];
	/** The reasons why its checks fail, worst first. */
	readonly Causes: readonly string[];
	readonly Files: readonly FileUse[];
}

/** Returns the instances, worst first. */
export function listInstances(entries: readonly ServiceEntry[], tools: readonly Tool[] = []): readonly Instance[] {
	const order: readonly string[] = Object.values(stateLabels);

	return entries
		.map(({ Node, Service, Checks }) => ({
			ID: Service.ID,
			Node: Node.Node,
			Address: Service.Address || Node.Address,
			// The API omits port 0.
			Port: Service.Port || 0,
			State: stateLabels[instanceState(Checks)],
			...(isStarting(Checks) ? { Starting: true as const } : {}),
			Weight: Service.Weights?.Passing ?? 1,
			Tags: Service.Tags ?? [],
			Causes: failingChecks(Checks).map(describeFailure),
			Files: findFileUses(tools, { Node, Service, Checks }),
		}))
		.sort(
			(a, b) => order.indexOf(a.State) - order.indexOf(b.State) || (`${a.ID} ${a.Node}` < `${b.ID} ${b.Node}` ? -1 : 1),
		);
}

/** Summarizes the instances of a service as disco's servers do. */
export function summarizeService(name: string, entries: readonly ServiceEntry[]): ServiceCounts {
	const counts = countStates(entries.map(({ Checks }) => instanceState(Checks)));
	const [worst] = failingChecks(entries.flatMap(({ Checks }) => Checks));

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

function instanceState(checks: readonly Check[]): HealthState {
	const hasServiceCheck = checks.some(({ ServiceID }) => ServiceID !== "");
	return worstOf(checks.map(checkState), hasServiceCheck);
}

function isStarting(checks: readonly Check[]): boolean {
	const critical = checks.filter(({ Status }) => Status === "critical");
	return critical.length > 0 && critical.every(awaitsFirstResult);
}

/** Returns the checks that are not passing, worst first. */
function failingChecks(checks: readonly Check[]): readonly Check[] {
	return checks
		.filter(({ Status }) => Status !== "passing")
		.sort((a, b) => severity[checkState(a)] - severity[checkState(b)]);
}

function describeFailure(check: Check): string {
	const { CheckID, Output, Notes, ServiceID } = check;
	const cause = extractCause(reasonOfCheck(Output, Notes, "no output yet"));
	if (checkState(check) === "maintenance") return `${cause} (${ServiceID === "" ? "node " : ""}maintenance)`;
	if (CheckID === "serfHealth") return "the node's agent is not responding";
	return `${cause} (${ServiceID === "" ? "the node's check" : "check"} ${CheckID})`;
}
