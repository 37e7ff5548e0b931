import { type FileUse, findFileUses } from "../../../protocol/api/file-uses.ts";
import { reasonOfCheck, type ServiceEntry, severity, stateOfCheck, type Tool } from "../../../protocol/api/index.ts";
import {
	awaitsFirstResult,
	type Ejection,
	type InstanceState,
	stateOfInstance,
} from "../../../protocol/api/instance-state.ts";
import { extractCause, type ServiceCounts } from "../../../status/service-rows.ts";

/**
 * The `State` of an instance in JSON, from worst to best. `none` means that the instance has no checks of its own.
 */
const stateLabels = {
	unknown: "unknown",
	critical: "DOWN",
	starting: "DOWN",
	ejected: "ejected",
	warning: "warning",
	maintenance: "maint",
	none: "unchecked",
	passing: "healthy",
} as const satisfies Record<InstanceState, string>;

/** An instance as `disco services NAME -format=json` prints it. */
export interface Instance {
	readonly ID: string;
	readonly Node: string;
	readonly Address: string;
	readonly Port: number;
	readonly State: (typeof stateLabels)[InstanceState];
	/** Set if the instance is `DOWN` only because its checks have no result yet. */
	readonly Starting?: true;
	readonly Weight: number;
	readonly Tags: readonly string[];
	/** The reasons why its checks fail, worst first. */
	readonly Causes: readonly string[];
	readonly Files: readonly FileUse[];
}

interface Context {
	readonly tools?: readonly Tool[];
	readonly ejections?: readonly Ejection[];
	/** Whether the entries come from a server that has no leader. */
	readonly isStale?: boolean;
}

/** Returns the instances, worst first. */
export function listInstances(
	entries: readonly ServiceEntry[],
	{ tools = [], ejections = [], isStale = false }: Context = {},
): readonly Instance[] {
	const order: readonly string[] = Object.values(stateLabels);

	return entries
		.map(({ Node, Service, Checks }) => {
			const ejection = ejections.find((each) => each.Node === Node.Node && each.ID === Service.ID);
			const state = stateOfInstance(Checks, { isEjected: ejection !== undefined, isStale });

			return {
				ID: Service.ID,
				Node: Node.Node,
				Address: Service.Address || Node.Address,
				// The API omits port 0.
				Port: Service.Port || 0,
				State: stateLabels[state],
				...(state === "starting" ? { Starting: true as const } : {}),
				Weight: Service.Weights?.Passing ?? 1,
				Tags: Service.Tags ?? [],
				Causes: [...failingChecks(Checks).map(describeFailure), ...(ejection === undefined ? [] : [ejection.Problem])],
				Files: findFileUses(tools, { Node, Service, Checks }),
			};
		})
		.sort(
			(a, b) => order.indexOf(a.State) - order.indexOf(b.State) || (`${a.ID} ${a.Node}` < `${b.ID} ${b.Node}` ? -1 : 1),
		);
}

/** Summarizes the instances of a service as disco's servers do. */
export function summarizeService(name: string, entries: readonly ServiceEntry[]): ServiceCounts {
	const states = entries.map(({ Checks }) => stateOfInstance(Checks));
	const count = (state: InstanceState) => states.filter((each) => each === state).length;
	const [worst] = failingChecks(entries.flatMap(({ Checks }) => Checks));

	return {
		Name: name,
		Tags: [...new Set(entries.flatMap(({ Service }) => Service.Tags ?? []))].sort(),
		InstanceCount: entries.length,
		InstancesCritical: count("critical") + count("starting"),
		InstancesStarting: count("starting"),
		InstancesWarning: count("warning"),
		InstancesMaintenance: count("maintenance"),
		Reason: worst === undefined ? "" : reasonOfCheck(worst.Output, worst.Notes, worst.Name),
	};
}

type Check = ServiceEntry["Checks"][number];

const checkState = ({ CheckID, Status }: Check) => stateOfCheck(CheckID, Status);

/** Returns the checks that are not passing, worst first. */
function failingChecks(checks: readonly Check[]): readonly Check[] {
	return checks
		.filter(({ Status }) => Status !== "passing")
		.sort((a, b) => severity[checkState(a)] - severity[checkState(b)]);
}

function describeFailure(check: Check): string {
	const { CheckID, Output, Notes, ServiceID } = check;
	const cause = extractCause(reasonOfCheck(Output, Notes, awaitsFirstResult(check) ? "no result yet" : "no output"));
	if (checkState(check) === "maintenance") return `${cause} (${ServiceID === "" ? "node " : ""}maintenance)`;
	if (CheckID === "serfHealth") return "the node's agent is not responding";
	return `${cause} (${ServiceID === "" ? "the node's check" : "check"} ${CheckID})`;
}
