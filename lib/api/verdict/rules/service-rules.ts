import { shortInstanceName } from "../../../catalog/instance-name.ts";
import { shellWord } from "../../../text/shell.ts";
import { isMaintenanceCheck, type ProblemCode } from "../../index.ts";
import type { Facts } from "../facts.ts";
import { about, type Finding, failure, warning } from "../finding.ts";
import { hideSecrets } from "../hide-secrets.ts";
import { hasInstanceCounts } from "../service-rows.ts";
import { isLoopbackOrSocket } from "./addresses.ts";
import { findStartingServices } from "./health-rules.ts";

type Check = Facts["unhealthy"][number];

/** Rules about the checks, services and nodes in the catalog. */
export const serviceRules: readonly ((facts: Facts) => readonly Finding[])[] = [
	findFailingChecks,
	findClosedPorts,
	findInvalidServiceNames,
	findInvalidNodeName,
	findOrphanedServices,
	findOrphanedNodes,
	findDuplicateNodeAddresses,
	findDuplicateInstances,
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

/**
 * Reports services whose port refuses connections. Services with a check are skipped, because the check is more
 * reliable than a single connection attempt from here.
 */
function findClosedPorts({ services, closedPorts, checks }: Facts): readonly Finding[] {
	return services
		.filter(({ ID }) => closedPorts.includes(ID) && !checks.some(({ ServiceID }) => ServiceID === ID))
		.map(({ ID, Address, Port }) =>
			failure(
				"port-closed",
				`clients are sent to service ${ID}, but nothing is listening at ${Address || "the node's address"}:${Port}`,
				"start the program, deregister the service, or add a check to the service",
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
 * Reports services that the catalog lists on the queried agent's node, but that are not registered with the agent. The
 * `consul` service is exempt, because the leader writes it directly to the catalog.
 */
function findOrphanedServices({ nodes, node, services }: Facts): readonly Finding[] {
	const localIds = new Set(services.map(({ ID }) => ID));
	const catalogServices = nodes.find((each) => each.node === node)?.services ?? [];

	return catalogServices
		.filter(({ id, name }) => !localIds.has(id) && name !== "consul")
		.map(({ id }) =>
			warning(
				"service-orphaned",
				`the catalog has service ${id} on this node, but the agent does not`,
				"the agent removes the catalog entry within two minutes; if the entry remains, check the agent's log",
			),
		);
}

function findOrphanedNodes({ nodes }: Facts): readonly Finding[] {
	return nodes
		.filter((each) => !each.hasAgentCheck && !each.isExternal && each.services.length > 0)
		.map(({ node }) =>
			warning(
				"node-orphaned",
				`node ${node} has services, but no agent that checks them`,
				'remove it (PUT /v1/catalog/deregister), or mark it with external-node = "true" in its Meta',
			),
		);
}

function findDuplicateNodeAddresses({ nodes }: Facts): readonly Finding[] {
	return findDuplicates(nodes.map(({ node, address }) => [address, node])).map(([address, names]) =>
		warning(
			"node-address-double",
			`nodes ${names.join(", ")} have the same address ${address}`,
			"remove the nodes that no longer exist; every agent needs its own address",
		),
	);
}

/** Reports instances of one service that are registered with the same address and port. */
function findDuplicateInstances({ nodes }: Facts): readonly Finding[] {
	const instances = nodes.flatMap((each) =>
		each.services
			.filter(({ port }) => port > 0)
			.map(({ id, name, address, port }): [string, string] => {
				// A loopback address refers to a different machine on each node, so the node is part of the endpoint.
				const nodeSuffix = isLoopbackOrSocket(address) ? ` of node ${each.node}` : "";
				const endpoint = `${name} ${address || each.address}:${port}${nodeSuffix}`;
				return [endpoint, `${each.node}/${id}`];
			}),
	);

	return findDuplicates(instances).map(([endpoint, ids]) =>
		warning(
			"instance-double",
			`${endpoint} is registered ${ids.length} times: ${ids.join(", ")}`,
			"this address receives more than its share of the requests; deregister all but one of these instances",
		),
	);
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

/** Returns the keys that occur more than once, each with all its values. */
function findDuplicates(
	pairs: readonly (readonly [string, string])[],
): readonly (readonly [string, readonly string[]])[] {
	const groups = new Map<string, string[]>();
	for (const [key, value] of pairs) {
		const group = groups.get(key);
		if (group === undefined) groups.set(key, [value]);
		else group.push(value);
	}
	return [...groups].filter(([, values]) => values.length > 1);
}
