import { createHash } from "node:crypto";
import type { Tool, ToolChange, Trace, TraceStep } from "../../../protocol/api/index.ts";
import type { ChangeRecord } from "../../state/index.ts";
import type { CommitTimes } from "./commit-times.ts";

/** The clock skew between programs that is tolerated when a registration is matched by its time. */
const toleranceMs = 250;

/**
 * A change that a tool (a program such as the registrator or the template runner) reported, with its times converted to
 * the leader's clock.
 */
export interface ReportedChange {
	readonly tool: Pick<Tool, "Name" | "Host" | "Node">;
	readonly change: ToolChange;
}

interface TimedStep extends Omit<TraceStep, "StartMs" | "DurationMs"> {
	readonly startMs: number;
	readonly endMs: number;
}

/**
 * Builds the trace of a service change: the timed steps from the registration, through the Raft commit, to the tools
 * that reacted to it. A tool that watches the service reports the range of indexes that each update covered, so its
 * steps are matched by index. The registrator does not know the index, so its steps are matched by the instance and the
 * time of the write.
 */
export function buildTrace(
	record: ChangeRecord,
	reported: readonly ReportedChange[],
	{
		commits,
		leader,
		datacenter,
	}: { readonly commits: CommitTimes; readonly leader: string; readonly datacenter: string },
): Trace {
	const { index, serviceName = "", serviceId = "", node = "", checkName = "", before, after, kind } = record;
	const commit = commits.get(index);
	// Only recent commits are remembered. For an older one, use the time in the record.
	const commitSpan = commit ?? { startMs: record.timeMs, endMs: record.timeMs };

	const steps: TimedStep[] = findRegistrationSteps(record, reported, commitSpan);
	if (commit !== undefined)
		steps.push({ Name: "raft", Program: "disco", Host: leader, Node: leader, Target: "", ...commit });

	for (const { tool, change } of reported) {
		// Skip updates that do not cover this index. Names are compared last, because that is slower and there may be a
		// hundred thousand changes.
		if (index <= change.Since || index > change.Index || !isSameName(change.Service, serviceName)) continue;
		const toolSteps = toTimedSteps(tool, change);
		const receivedMs = toolSteps[0]?.startMs ?? 0;
		const startMs = Math.min(commitSpan.endMs, receivedMs);
		// The "watch" step is the time from the commit until the tool received the change.
		steps.push(
			{ ...programFields(tool), Name: "watch", Target: change.Target, startMs, endMs: receivedMs },
			...toolSteps,
		);
	}

	const startMs = Math.min(commitSpan.startMs, ...steps.map((step) => step.startMs));
	const endMs = Math.max(commitSpan.endMs, ...steps.map((step) => step.endMs));
	return {
		Index: index,
		ID: traceId(datacenter, record),
		Time: new Date(startMs).toISOString(),
		Kind: kind === "check" ? "check" : "service",
		Service: serviceName,
		Instance: serviceId,
		Node: node,
		Check: checkName,
		...(typeof before === "string" ? { Before: before } : {}),
		...(typeof after === "string" ? { After: after } : {}),
		TotalMs: roundMs(endMs - startMs),
		Steps: steps.map(({ startMs: start, endMs: end, ...step }) => ({
			...step,
			StartMs: roundMs(start - startMs),
			DurationMs: roundMs(end - start),
		})),
	};
}

/**
 * Returns the steps of the tool that registered the instance. If several of its writes overlap the commit in time, the
 * one that started closest to it is chosen.
 */
function findRegistrationSteps(
	{ serviceName = "", serviceId = "" }: ChangeRecord,
	reported: readonly ReportedChange[],
	commit: { readonly startMs: number; readonly endMs: number },
): TimedStep[] {
	const overlappingWrites = reported
		.filter(({ change }) => change.Instance === serviceId && serviceId !== "" && change.Service === serviceName)
		.map(({ tool, change }) => toTimedSteps(tool, change))
		.filter((steps) => {
			const write = steps.at(-1);
			if (write === undefined) return false;
			return write.startMs - toleranceMs <= commit.endMs && write.endMs + toleranceMs >= commit.startMs;
		});

	const distance = (steps: readonly TimedStep[]) => Math.abs((steps.at(-1)?.startMs ?? 0) - commit.startMs);
	const [nearest = []] = overlappingWrites.sort((a, b) => distance(a) - distance(b));
	return nearest;
}

function toTimedSteps(tool: ReportedChange["tool"], { Target, Steps }: ToolChange): TimedStep[] {
	return Steps.map(({ Name, StartUs, EndUs }) => ({
		...programFields(tool),
		Name,
		Target,
		startMs: StartUs / 1000,
		endMs: EndUs / 1000,
	}));
}

function programFields({ Name, Host, Node }: ReportedChange["tool"]) {
	return { Program: Name, Host, Node };
}

function isSameName(a: string, b: string): boolean {
	return a.toLowerCase() === b.toLowerCase();
}

function roundMs(ms: number): number {
	return Math.round(Math.max(0, ms) * 1000) / 1000;
}

/** Returns the same ID on every server, so that the parts of a trace match up even if different leaders send them. */
function traceId(datacenter: string, { index, order }: ChangeRecord): string {
	return createHash("sha256").update(`${datacenter}\n${index}.${order}`).digest("hex").slice(0, 32);
}
