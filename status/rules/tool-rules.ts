import type { Problem, ProblemCode } from "../../protocol/api/problems.ts";
import { isCrashCode, type Tool } from "../../protocol/api/tools.ts";
import type { Facts } from "../facts.ts";
import { about, type Finding, failure, warning } from "../finding.ts";
import { findLostMachines } from "../lost-machines.ts";
import { findSparedMachines } from "../planned/maintenance.ts";

/** For this long after its start, a tool that is not ready is reported as starting, not as broken. */
const startMsMax = 10_000;

/**
 * The severity of each code that a tool can announce. A problem is only a warning if sites keep responding as before.
 */
const severities = new Map<ProblemCode, Problem["Severity"]>([
	["port-in-use", "failure"],
	["balancer-down", "failure"],
	["registration-refused", "failure"],
	["docker-unreachable", "failure"],
	["reload-failed", "warning"],
	["side-job-failed", "warning"],
	["dns-record-foreign", "warning"],
	["dns-records-failed", "warning"],
	["public-address-unknown", "warning"],
	["partial-invalid", "warning"],
	["http3-unavailable", "warning"],
	["link-down", "warning"],
	["routes-stale", "warning"],
	["inspection-failed", "warning"],
	["crash-loop", "warning"],
	["container-crashed", "warning"],
	["balancer-silent", "warning"],
	["registrator-silent", "warning"],
]);

/** Rules about the status that tools (balancers, registrators and template runners) announce to their agents. */
export const toolRules: readonly ((facts: Facts, nowMs: number) => readonly Finding[])[] = [
	(facts, nowMs) => {
		const spared = findSparedMachines(facts);
		const isSwitchedOff = ({ Node, Files }: Tool) => spared.includes(Node) && Files.some(({ IsUnknown }) => IsUnknown);
		const otherTools = facts.tools.filter((tool) => !isBalancer(tool) && !isSwitchedOff(tool));
		const lostMachines = new Set([...findLostMachines(facts), ...spared]);
		const hasTwin = (tool: Tool) => otherTools.some((each) => each !== tool && isSameKind(each, tool));

		return [...facts.balancers, ...otherTools].flatMap((tool) => {
			// A tool that announces no problems is judged by its readiness and its files. Missing leases explain neither.
			const announced = findAnnouncedProblems(tool, lostMachines);
			if (tool.Problems?.some(({ Job }) => Job !== "leases")) return announced;
			return [...findReadinessProblems(tool, () => hasTwin(tool), nowMs), ...announced];
		});
	},
];

export function isToolStarting({ StartedAt }: Tool, nowMs: number): boolean {
	// The tool's clock may be ahead of ours, so its start time can be in the future.
	return Math.abs(nowMs - Date.parse(StartedAt)) < startMsMax;
}

function isSameKind(one: Tool, other: Tool): boolean {
	return one.Name === other.Name && one.Host === other.Host && !isBalancer(other);
}

function findAnnouncedProblems(tool: Tool, lostMachines: ReadonlySet<string>): readonly Finding[] {
	const { Problems = [] } = tool;
	// The link to a lost machine cannot work, and its advice about firewalls would mislead.
	const unexplained = Problems.filter(({ Peer }) => Peer === undefined || !lostMachines.has(Peer));
	return unexplained.map((problem) => describeAnnouncedProblem(tool, problem));
}

type AnnouncedProblem = NonNullable<Tool["Problems"]>[number];

function describeAnnouncedProblem(tool: Tool, problem: AnnouncedProblem): Finding {
	const { Name, Host } = tool;
	const toolName = formatToolName(tool);
	const { Code, Text, Advice = `check the log of ${toolName}`, Container, Instances = [] } = problem;

	// A crash is a problem of the container, not of the tool that noticed it.
	if (isCrashCode(Code) && Container !== undefined) {
		const Services = [...new Set(Instances.map(({ Service }) => Service))];
		const details = {
			...about("tool", `${Container} on ${Host}`),
			Reason: Text,
			...(Services.length > 0 && { Services }),
		};
		return warning(Code, `on ${Host}, ${Text}`, Advice, details);
	}

	const details = { ...about("tool", `${Name} on ${Host}`), Reason: Text };
	if (problem.Job === "leases") return warning("leases-unavailable", `on ${Host}, ${Text}`, Advice, details);

	const knownCode = [...severities.keys()].find((code) => code === Code);
	// A newer tool may announce a code that this version does not know. It is reported under a generic code.
	if (knownCode === undefined) {
		const genericCode = isBalancer(tool) ? "balancer-problem" : "tool-problem";
		return failure(genericCode, `${toolName}: ${Text} (${Code})`, Advice, details);
	}

	const createFinding = severities.get(knownCode) === "failure" ? failure : warning;
	return createFinding(knownCode, `${toolName}: ${Text}`, Advice, details);
}

/** Reports a tool that is not ready or has outdated files. The result has at most one element. */
function findReadinessProblems(tool: Tool, hasTwin: () => boolean, nowMs: number): readonly Finding[] {
	const { Name, Host, Ready, Summary, Files } = tool;
	const outdatedFiles = Files.filter(({ State }) => State !== "rendered");
	if (Ready && outdatedFiles.length === 0) return [];

	const job = Files[0]?.Destination || Files[0]?.Name;
	const toolName = job && hasTwin() ? `${Name} on ${Host} (${job})` : formatToolName(tool);
	const reason = Ready
		? `${outdatedFiles.length} of its ${Files.length} files failed to render or are missing current data`
		: Summary;
	const advice = `check the log of ${toolName}`;
	const details = { ...about("tool", `${Name} on ${Host}`), Reason: reason };

	if (isToolStarting(tool, nowMs)) return [warning("starting", `${toolName} is starting: ${reason}`, advice, details)];

	const text = `${toolName} is not ready: ${reason}`;
	if (isBalancer(tool) && !Ready) return [failure("balancer-not-ready", text, advice, details)];
	return [warning("tool-not-ready", text, advice, details)];
}

/** Returns whether a tool is a balancer, which is the only kind of tool that reports routes. */
function isBalancer({ Routes }: Tool): boolean {
	return Routes !== undefined;
}

function formatToolName(tool: Tool): string {
	return `${isBalancer(tool) ? "the balancer" : tool.Name} on ${tool.Host}`;
}
