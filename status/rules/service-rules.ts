import { shellWord } from "../../lib/text/shell.ts";
import { isMaintenanceCheck, type ProblemCode } from "../../protocol/api/index.ts";
import { shortInstanceName } from "../../protocol/catalog/instance-name.ts";
import type { Facts } from "../facts.ts";
import { about, type Finding, failure, warning } from "../finding.ts";
import { hideSecrets } from "../hide-secrets.ts";
import { hasInstanceCounts } from "../service-rows.ts";
import { findStartingServices } from "./health-rules.ts";

type Check = Facts["unhealthy"][number];

/** Rules about the checks in the catalog, and the names of the queried agent and its services. */
export const serviceRules: readonly ((facts: Facts) => readonly Finding[])[] = [
	findFailingChecks,
	findInvalidServiceNames,
	findInvalidNodeName,
];

function findFailingChecks({ unhealthy, summaries, tools }: Facts): readonly Finding[] {
	// If the summaries include instance counts, each unhealthy service is already reported, so its checks are only
	// details.
	const areServicesReported = summaries !== undefined && hasInstanceCounts(summaries);
	const detailMark = areServicesReported ? { IsDetail: true as const } : {};

	// The checks of a starting service have nothing to add.
	const starting = findStartingServices({ summaries, tools });
	const failing = unhealthy.filter(
		({ CheckID, ServiceName }) => isMaintenanceCheck(CheckID) || !starting.has(ServiceName),
	);

	return failing.flatMap((check) =>
		describeCheckProblem(check).map((found) =>
			check.ServiceID === ""
				? { ...found, ...about("node", check.Node) }
				: { ...found, ...about("service", check.ServiceName), ...detailMark },
		),
	);
}

function findInvalidServiceNames({ services }: Facts): readonly Finding[] {
	return services
		.filter(({ Service }) => !isDnsLabel(Service) && !Service.split(".").every(isDnsLabel))
		.map(({ Service, ID }) =>
			warning(
				"name-not-dns",
				`many programs cannot find service ${ID} by DNS: ${JSON.stringify(Service)} is not a valid host name`,
				"use letters, digits and hyphens",
				about("service", Service),
			),
		);
}

function findInvalidNodeName({ node }: Facts): readonly Finding[] {
	if (node === "" || isDnsLabel(node)) return [];

	return [
		warning(
			"node-name-not-dns",
			`many programs cannot find the node by DNS: ${JSON.stringify(node)} is not a valid host name`,
			"set -node to a name that contains only letters, digits and hyphens",
			about("node", node),
		),
	];
}

/**
 * Maps patterns in the output of a failed check to a problem code and advice. The first match wins. Where the code is
 * undefined, a generic one such as `service-critical` is used.
 */
const causes: readonly (readonly [RegExp, ProblemCode | undefined, string])[] = [
	[
		/timed out|i\/o timeout|deadline exceeded|DeadlineExceeded/i,
		"check-timeout",
		"the program responds too slowly, or a firewall is dropping packets. Run the check manually; raise its timeout only if such slow responses are normal",
	],
	[
		/connection refused/i,
		undefined,
		"nothing is listening there: start the program, or correct the check's address and port",
	],
	[/no such host|server misbehaving/i, undefined, "the check's host name cannot be resolved on the agent's machine"],
	[/x509|certificate/i, undefined, "the check does not trust the certificate: renew it, or set tls_server_name"],
	[/^HTTP \w+ \S+ 5\d\d|: 5\d\d /i, undefined, "the program itself returned an error: check its log"],
];

/** Describes a check that is not passing. The result has at most one element. */
function describeCheckProblem(check: Check): readonly Finding[] {
	const { CheckID, Name, Status, ServiceID, Node } = check;
	// This check only mirrors the node's gossip status, and the rules in `member-rules.ts` already report failed members.
	if (CheckID === "serfHealth") return [];

	const isService = ServiceID !== "";
	const subject = isService ? describeInstance(check) : `node ${Node}`;
	if (isMaintenanceCheck(CheckID)) return [describeMaintenance(check, subject)];

	const isCritical = Status === "critical";
	const effect = isCritical ? `${subject} receives no traffic` : `${subject} is in the warning state`;
	const checkName = JSON.stringify(Name || CheckID);
	if (isCritical && check.Output.startsWith("TTL expired")) {
		const text = `${effect}: check ${checkName} was not updated before its TTL expired`;
		return [failure("ttl-expired", text, "inspect the program that should update the check, or remove the check")];
	}

	const { code, advice } = diagnoseCheckOutput(check.Output);
	const genericCode = `${isService ? "service" : "node"}-${isCritical ? "critical" : "warning"}` as const;
	const createFinding = isCritical ? failure : warning;
	return [createFinding(code ?? genericCode, `${effect}: check ${checkName}: ${lastLine(check)}`, advice)];
}

/** Describes a maintenance check. `subject` is the text that identifies its service or node. */
function describeMaintenance(check: Check, subject: string): Finding {
	const { ServiceID, Node } = check;
	const disableCommand =
		ServiceID === "" ? "disco maint -disable" : `disco maint -disable -service ${shellWord(ServiceID)}`;

	return warning(
		"maintenance",
		`${subject} is in maintenance: ${lastLine(check)}`,
		`when the work is done, run ${disableCommand} on ${Node}`,
	);
}

/** Looks up a failed check's output in `causes`, and falls back to general advice. */
function diagnoseCheckOutput(output: string): { readonly code: ProblemCode | undefined; readonly advice: string } {
	for (const [pattern, code, advice] of causes) {
		if (pattern.test(output)) return { code, advice };
	}
	return { code: undefined, advice: "look at the program's log, and run the check manually" };
}

function describeInstance({ ServiceName, ServiceID, Node }: Check): string {
	if (ServiceName === ServiceID || ServiceName === "") return `service ${ServiceID} on ${Node}`;
	return `service ${ServiceName} (${shortInstanceName({ ID: ServiceID, Node })})`;
}

const outputLengthMax = 160;

/** Returns the last line of a check's output, which usually contains the reason, with secrets hidden. */
function lastLine({ Output, Notes }: Check): string {
	const lines = (Output.trim() || Notes.trim() || "no result yet").split("\n");
	const text = hideSecrets(lines.at(-1)?.trim() ?? "");
	return text.length > outputLengthMax ? `${text.slice(0, outputLengthMax)}...` : text;
}

/**
 * Returns whether a name is a valid host name label (RFC 1123): up to 63 letters, digits and hyphens, with no hyphen at
 * either end.
 */
function isDnsLabel(name: string): boolean {
	return /^[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?$/i.test(name);
}
