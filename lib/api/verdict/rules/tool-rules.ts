import { isCrashCode, type Tool } from "../../consumers.ts";
import type { Problem, ProblemCode } from "../../problems.ts";
import type { Facts } from "../facts.ts";
import { about, type Finding, failure, warning } from "../finding.ts";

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
	["crash-loop", "warning"],
	["container-crashed", "warning"],
	["balancer-silent", "warning"],
	["registrator-silent", "warning"],
]);

/** Rules about the status that tools (balancers, registrators and template runners) announce to their agents. */
export const toolRules: readonly ((facts: Facts, nowMs: number) => readonly Finding[])[] = [
	({ tools, balancers }, nowMs) => {
		// Only balancers report routes.
		const otherTools = tools.filter(({ Routes }) => Routes === undefined);
		return [...balancers, ...otherTools].flatMap((tool) => findToolProblems(tool, nowMs));
	},
];

export function isToolStarting({ StartedAt }: Tool, nowMs: number): boolean {
	// The tool's clock may be ahead of ours, so its start time can be in the future.
	return Math.abs(nowMs - Date.parse(StartedAt)) < startMsMax;
}

/**
 * Returns the problems that a tool announces. If there are none, reports whether it is not ready or has outdated files.
 */
function findToolProblems(tool: Tool, nowMs: number): readonly Finding[] {
	const { Name, Host, Ready, Summary, Files, Problems = [] } = tool;
	const isBalancer = tool.Routes !== undefined;
	const toolName = `${isBalancer ? "the balancer" : Name} on ${Host}`;
	const subject = about("tool", `${Name} on ${Host}`);
	const defaultAdvice = `check the log of ${toolName}`;

	if (Problems.length > 0) {
		return Problems.map(({ Code, Text, Advice = defaultAdvice, Container }) => {
			// A crash is a problem of the container, not of the tool that noticed it.
			if (isCrashCode(Code) && Container !== undefined)
				return warning(Code, `on ${Host}, ${Text}`, Advice, {
					...about("tool", `${Container} on ${Host}`),
					Reason: Text,
				});

			const details = { ...subject, Reason: Text };
			const [code, severity] = [...severities].find(([known]) => known === Code) ?? [];

			// A newer tool may announce a code that this version does not know. It is reported under a generic code.
			if (code === undefined)
				return failure(
					isBalancer ? "balancer-problem" : "tool-problem",
					`${toolName}: ${Text} (${Code})`,
					Advice,
					details,
				);

			const createFinding = severity === "failure" ? failure : warning;
			return createFinding(code, `${toolName}: ${Text}`, Advice, details);
		});
	}

	const outdated = Files.filter(({ State }) => State !== "rendered");
	if (Ready && outdated.length === 0) return [];

	const reason = Ready
		? `${outdated.length} of its ${Files.length} files failed to render or are missing current data`
		: Summary;
	const details = { ...subject, Reason: reason };

	if (isToolStarting(tool, nowMs))
		return [warning("starting", `${toolName} is starting: ${reason}`, defaultAdvice, details)];

	const text = `${toolName} is not ready: ${reason}`;
	return [
		isBalancer && !Ready
			? failure("balancer-not-ready", text, defaultAdvice, details)
			: warning("tool-not-ready", text, defaultAdvice, details),
	];
}
