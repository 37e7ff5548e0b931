/** Accepts the absence of a machine in maintenance, as long as the other machines serve all sites. */

import type { MergedRoute } from "../../protocol/api/index.ts";
import { shortInstanceName } from "../../protocol/catalog/instance-name.ts";
import type { Facts } from "../facts.ts";
import type { Finding } from "../finding.ts";
import { findLostMachines, findNodesInMaintenance } from "../lost-machines.ts";

/** The problems that a machine has because it is stopping or switched off. */
const absenceCodes: readonly Finding["Code"][] = [
	...(["server-failed", "member-failed", "server-unhealthy"] as const),
	...(["balancer-silent", "registrator-silent", "docker-unreachable"] as const),
];

/** Returns whether another machine's balancer serves. `Ready` cannot show that, because even a lost link clears it. */
export function isServedWithout(machines: readonly string[], { balancers }: Pick<Facts, "balancers">): boolean {
	const others = balancers.filter(({ Node }) => !machines.includes(Node));
	return others.some(({ Routes = [] }) => Routes.some(({ State }) => State === "ok" || State === "degraded"));
}

/** Returns the machines in maintenance, but only if the sites are known to work without them. */
export function findSparedMachines(facts: Facts): readonly string[] {
	const { leader, knowsAllTools, routes } = facts;
	const machines = findNodesInMaintenance(facts);

	// Any route counts, because a stopped machine's containers may have left the catalog.
	const isSiteDown = routes.some(({ State, Cause }) => State === "down" && Cause !== "certificate");
	return leader !== "" && knowsAllTools && isServedWithout(machines, facts) && !isSiteDown ? machines : [];
}

export function isAboutMachine({ Subject }: Finding, node: string, { tools }: Facts): boolean {
	if (Subject?.Kind === "node") return Subject.Name === node;
	return (
		Subject?.Kind === "tool" &&
		tools.some(({ Name, Host, Node }) => Node === node && Subject.Name === `${Name} on ${Host}`)
	);
}

/** Drops the findings that only follow from the absence of these machines. Their `maintenance` warning mentions it. */
export function withoutAbsence(
	findings: readonly Finding[],
	machines: readonly string[],
	facts: Facts,
): readonly Finding[] {
	if (machines.length === 0) return findings;
	const lost = findLostMachines(facts);

	// The name is empty for the check of a node, which may affect any service.
	const failingElsewhere = new Set(
		facts.unhealthy.flatMap(({ Node, ServiceName }) => (machines.includes(Node) ? [] : ServiceName)),
	);
	const hasRemovedServer = "error" in facts.lostServers || facts.lostServers.length > 0;
	const degradedOtherwise = new Set(facts.routes.flatMap((route) => (lacksOnly(machines, route) ? [] : route.Address)));

	const isExplained = (finding: Finding) => {
		const { Code, Subject: { Name = "" } = {} } = finding;
		if (Code === "no-spare-server") return lost.length > 0 && lost.every((node) => machines.includes(node));
		if (Code === "service-critical") return !failingElsewhere.has(Name);
		if (Code === "service-degraded")
			return !failingElsewhere.has(Name) && !failingElsewhere.has("") && !hasRemovedServer;
		if (Code === "route-degraded") return !degradedOtherwise.has(Name);
		return absenceCodes.includes(Code) && machines.some((node) => isAboutMachine(finding, node, facts));
	};

	const hasNoSpare = findings.some(({ Code }) => Code === "no-spare-server");
	const note = `; it does not respond${hasNoSpare ? ", and no other server may fail" : ""}`;
	return findings
		.filter((finding) => !isExplained(finding))
		.map((finding) => {
			const isAbsent = finding.Code === "maintenance" && lost.some((node) => isAboutMachine(finding, node, facts));
			return isAbsent ? { ...finding, Text: finding.Text + note } : finding;
		});
}

/** Returns whether a route has no problems apart from those of its instances on these machines. */
function lacksOnly(machines: readonly string[], { Problems, Instances }: MergedRoute): boolean {
	// A route lists each instance's problem after that instance's name.
	const prefixes = Instances.filter(({ Node }) => machines.includes(Node)).map(
		(each) => `${shortInstanceName(each)}: `,
	);
	return Problems.every((text) => prefixes.some((prefix) => text.startsWith(prefix)));
}
