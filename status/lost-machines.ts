/**
 * Traces the problems of routes and links back to the machines that are lost. A balancer sees only that a link or an
 * instance does not respond, whereas the agent knows from gossip that the whole machine is gone.
 */

import { listWithOthers } from "../lib/text/lists.ts";
import { type MergedRoute, memberStatus, nodeMaintenanceId } from "../protocol/api/index.ts";
import { shortInstanceName } from "../protocol/catalog/instance-name.ts";
import type { Facts } from "./facts.ts";
import { type Finding, lostMachineCodes } from "./finding.ts";

/** The maximum number of machines, and of sites, that a sentence names. */
const namesMax = 3;

/** Returns the sorted names of the machines whose agents have failed, whether or not they have been removed. */
export function findLostMachines({ members, unhealthy, lostServers, isAddressGone }: Facts): readonly string[] {
	// After an address change, the other machines only seem to be lost.
	if (isAddressGone) return [];

	const known = new Set(members.map(({ Name }) => Name));
	const failed = members.filter(({ Status }) => Status === memberStatus.failed).map(({ Name }) => Name);
	const forgotten = unhealthy.filter(({ CheckID, Node }) => CheckID === "serfHealth" && !known.has(Node));
	const removed = "error" in lostServers ? [] : lostServers.map(({ Name }) => Name);

	return [...new Set([...failed, ...forgotten.map(({ Node }) => Node), ...removed])].sort();
}

export function findNodesInMaintenance({ unhealthy }: Pick<Facts, "unhealthy">): readonly string[] {
	return unhealthy.filter(({ CheckID }) => CheckID === nodeMaintenanceId).map(({ Node }) => Node);
}

/** Returns the lost machines that have or had an instance that the route now lacks. */
function findMachinesOf(route: MergedRoute, lost: ReadonlySet<string>, facts: Facts): readonly string[] {
	const { lostServers } = facts;
	if (route.State === "ok" || route.State === "refused") return [];

	// The instances of a removed server have left the catalog.
	if (route.Total === 0 && !("error" in lostServers)) {
		const service = route.Service.toLowerCase();
		const hosts = lostServers.filter(({ Services }) => Services.some((name) => name.toLowerCase() === service));
		return hosts.map(({ Name }) => Name).filter((name) => lost.has(name));
	}

	const excused = findExcusedInstances(route, facts);
	const missing = route.Instances.filter(
		(each) => each.Problem !== "" && lost.has(each.Node) && !excused.includes(each),
	);
	return [...new Set(missing.map(({ Node }) => Node))].sort();
}

/** Returns the failing instances on machines in maintenance, if another one fails too. They were not serving anyway. */
function findExcusedInstances({ Instances }: MergedRoute, facts: Facts): MergedRoute["Instances"] {
	const failing = Instances.filter(({ Problem }) => Problem !== "");
	if (failing.length < 2) return [];

	const inMaintenance = new Set(findNodesInMaintenance(facts));
	const excused = failing.filter(({ Node }) => inMaintenance.has(Node));
	return excused.length < failing.length ? excused : [];
}

/** Returns the route with the problems of its excused instances last, because the first problem counts as the cause. */
function withExcusedLast(route: MergedRoute, facts: Facts): MergedRoute {
	const excused = findExcusedInstances(route, facts);
	if (excused.length === 0) return route;

	const rank = (text: string) => Number(excused.some((each) => text.startsWith(`${shortInstanceName(each)}: `)));
	return { ...route, Problems: route.Problems.toSorted((a, b) => rank(a) - rank(b)) };
}

/** Returns the routes, with the loss of a machine in place of its symptoms, such as a link that does not work. */
export function routesAfterLoss(facts: Facts): readonly MergedRoute[] {
	const lost = new Set(findLostMachines(facts));
	if (lost.size === 0) return facts.routes;

	return facts.routes.map((original) => {
		const route = withExcusedLast(original, facts);
		const machines = findMachinesOf(route, lost, facts);
		if (machines.length === 0) return route;

		const loss = describeLoss(machines);
		if (route.Total === 0) return { ...route, Problems: [loss, ...route.Problems] };

		// A route lists each instance's problem after that instance's name.
		const onLostMachines = route.Instances.filter(({ Node }) => machines.includes(Node));
		const prefixes = onLostMachines.map((instance) => `${shortInstanceName(instance)}: `);
		const problems = route.Problems.map((text) => (prefixes.some((prefix) => text.startsWith(prefix)) ? loss : text));

		const Instances = route.Instances.map((instance) =>
			onLostMachines.includes(instance) ? { ...instance, Problem: describeLoss([instance.Node]) } : instance,
		);
		return { ...route, Problems: [...new Set(problems)], Instances };
	});
}

/** Returns a clause such as "shop.example.com is down" for the routes that these machines took down, if any. */
export function describeSitesDown(machines: readonly string[], facts: Facts): string | undefined {
	const lost = new Set(machines);
	const down = facts.routes.filter((route) => route.State === "down" && findMachinesOf(route, lost, facts).length > 0);

	// People know their sites by the public addresses, so the TCP routes come last.
	const isTcp = (address: string) => Number(address.startsWith("tcp://"));
	const addresses = [...new Set(down.map(({ Address }) => Address))].sort((a, b) => isTcp(a) - isTcp(b));
	return addresses.length === 0
		? undefined
		: `${listWithOthers(addresses, namesMax)} ${addresses.length === 1 ? "is" : "are"} down`;
}

/** Adds the sites that are down to a problem that reports lost machines. Without a quorum, that is `no-leader`. */
export function withSitesDown(finding: Finding, lost: readonly string[], facts: Facts): Finding {
	const { Code, Subject, Text, Reason } = finding;
	if (Code !== "no-leader" && !lostMachineCodes.includes(Code)) return finding;

	const sites = describeSitesDown(Code === "no-leader" ? lost : [Subject?.Name ?? ""], facts);
	if (sites === undefined) return finding;
	return { ...finding, Text: `${Text}; ${sites}`, ...(Reason && { Reason: `${Reason}; ${sites}` }) };
}

/** Returns a clause such as "machines m2 and m3 are lost". */
export function describeLoss(machines: readonly string[]): string {
	return machines.length === 1
		? `machine ${machines[0]} is lost`
		: `machines ${listWithOthers(machines, namesMax)} are lost`;
}
