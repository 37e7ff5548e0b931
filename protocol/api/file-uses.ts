import { groupBy } from "../../lib/collections/group-by.ts";
import { containerAddressTag } from "../catalog/container-instances.ts";
import { leftOutMax, type ServiceEntry, stateOfCheck, type Tool, type ToolFile, type Use, worstOf } from "./index.ts";

/** A file of disco-template that reads an instance's service. */
export interface FileUse {
	readonly Destination: string;
	readonly Host: string;
	readonly State: "used" | "left out" | "unknown";
	/** Empty if the file uses the instance. */
	readonly Reason: string;
}

interface Instance extends Omit<ServiceEntry, "Checks"> {
	readonly Checks: readonly { readonly CheckID: string; readonly Status: string }[];
}

/** Says of each file that reads the instance's service whether it uses the instance. */
export function findFileUses(tools: readonly Tool[], entry: Instance): readonly FileUse[] {
	const name = entry.Service.Service.toLowerCase();

	// A balancer has routes, which `disco routes` explains.
	return tools
		.filter(({ Routes }) => Routes === undefined)
		.flatMap(({ Host, Node, Files }) =>
			Files.flatMap((file) => {
				const uses = file.Uses.filter(({ Kind, Name }) => Kind === "service" && Name.toLowerCase() === name);
				const isRelevant = uses.length > 0 && file.Destination !== "";
				return isRelevant ? { Destination: file.Destination, Host, ...judge(file, Node, uses, entry) } : [];
			}),
		);
}

function judge(
	{ State, IsUnknown, IsHeldBack, LeftOut }: ToolFile,
	node: string,
	uses: readonly Use[],
	entry: Instance,
): Pick<FileUse, "State" | "Reason"> {
	if (IsUnknown)
		return { State: "unknown", Reason: "the state of the file is unknown, because its tool cannot report" };
	if (State !== "rendered") return { State: "unknown", Reason: "the file is not up to date" };
	if (IsHeldBack) return { State: "unknown", Reason: "a change to the file is waiting because of -wait" };
	if (LeftOut === undefined) return { State: "unknown", Reason: "its tool does not report its instances" };

	const reported = LeftOut.filter(({ Node, ID }) => Node === entry.Node.Node && ID === entry.Service.ID);
	const findReported = (selector: string | undefined) => reported.find(({ Selector }) => Selector === selector)?.Reason;
	const findRejection = ({ Selector }: Use) => (Selector === undefined ? undefined : findReported(Selector));

	const mismatches = uses.map(
		(use) => findRejection(use) ?? findMismatch(use, entry) ?? findDistance(use, node, entry),
	);
	const refusal = findReported(undefined);
	// The file only sees port 0, and not its cause.
	const ownReason = refusal && (findDistance({ Statuses: "passing" }, node, entry) ?? refusal);
	const reason = mismatches.includes(undefined) ? ownReason : mismatches[0];
	if (reason !== undefined) return { State: "left out", Reason: reason };

	const isComplete = LeftOut.length < leftOutMax;
	return isComplete
		? { State: "used", Reason: "" }
		: { State: "unknown", Reason: "the file leaves out many instances" };
}

/** Returns why the agent of a node leaves out another machine's container, which it does for passing instances. */
function findDistance(
	{ Statuses = "passing" }: Pick<Use, "Statuses">,
	node: string,
	{ Node, Service }: Instance,
): string | undefined {
	const isElsewhere = Service.TaggedAddresses?.[containerAddressTag] !== undefined && Node.Node !== node;
	if (!isElsewhere || Statuses !== "passing") return undefined;
	return `its port is not published, so it can be reached only on ${Node.Node}`;
}

/** Returns why a query does not return the instance, or undefined if it does. */
function findMismatch(
	{ Tag, OtherTags = [], Statuses = "passing" }: Use,
	{ Service, Checks }: Instance,
): string | undefined {
	const hasTag = (wanted: string) => Service.Tags?.some((tag) => tag.toLowerCase() === wanted.toLowerCase());
	const missingTag = (Tag === undefined ? [] : [Tag, ...OtherTags]).find((wanted) => !hasTag(wanted));
	if (missingTag !== undefined) return `it lacks the tag ${missingTag}`;

	const accepted = Statuses.split(",");
	const status = worstOf(
		Checks.map(({ CheckID, Status }) => stateOfCheck(CheckID, Status)),
		/* hasCheck */ true,
	);
	const isAccepted = accepted.includes("any") || accepted.includes(status);
	return isAccepted ? undefined : `the file takes only ${accepted.join(" and ")} instances`;
}

/** Returns one line for the files that use an instance, and one for each reason of the other files. */
export function describeFileUses(files: readonly FileUse[]): readonly string[] {
	const openings = { used: "used by", "left out": "left out of", unknown: "perhaps used by" };

	return [...groupBy(files, ({ State, Reason }) => `${State} ${Reason}`).values()].map((group) => {
		const { State, Reason } = group[0] as FileUse;
		const names = group.map(({ Destination, Host }) => `${Destination} on ${Host}`).join(", ");
		return `${openings[State]} ${names}${Reason && `: ${Reason}`}`;
	});
}
