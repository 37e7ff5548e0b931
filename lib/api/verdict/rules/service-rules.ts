import { shortInstanceName } from "../../../catalog/instance-name.ts";
import { isMaintenanceCheck, type ProblemCode } from "../../index.ts";
import type { Facts } from "../facts.ts";
import { about, type Found, failure, warning } from "../found.ts";
import { hideSecrets } from "../hide-secrets.ts";
import { hasCounts } from "../service-rows.ts";
import { shellWord } from "../shell-word.ts";
import { isLoopback } from "./addresses.ts";

type Check = Facts["unhealthy"][number];

/** Rules about checks, services and nodes of the catalog. */
export const serviceRules: readonly ((facts: Facts) => readonly Found[])[] = [
	({ unhealthy, summaries }) => {
		// If the summaries count instances, each service that is not healthy has a problem of its own.
		const detail = summaries !== undefined && hasCounts(summaries) && { IsDetail: true as const };
		return unhealthy.flatMap((check) =>
			checkProblems(check).map((found) =>
				check.ServiceID === ""
					? { ...found, ...about("node", check.Node) }
					: { ...found, ...about("service", check.ServiceName), ...detail },
			),
		);
	},
	({ services, closedPorts, checks }) =>
		services
			// If the service has a check, its result is more reliable than one attempt from here.
			.filter(({ ID }) => closedPorts.includes(ID) && !checks.some(({ ServiceID }) => ServiceID === ID))
			.map(({ ID, Address, Port }) =>
				failure(
					"port-closed",
					`clients are sent to service ${ID}, but no program listens at ${Address || "the node's address"}:${Port}`,
					"start the program, deregister the service, or give it a check",
				),
			),
	({ services }) =>
		services
			.filter(({ Service }) => !isLabel(Service) && !Service.split(".").every(isLabel))
			.map(({ Service, ID }) =>
				warning(
					"name-not-dns",
					`many programs cannot find service ${ID} by DNS: ${JSON.stringify(Service)} is not a host name`,
					"use letters, digits and hyphens",
					about("service", Service),
				),
			),
	({ node }) =>
		node === "" || isLabel(node)
			? []
			: [
					warning(
						"node-name-not-dns",
						`many programs cannot find the node by DNS: ${JSON.stringify(node)} is not a host name`,
						"give -node a name of letters, digits and hyphens",
						about("node", node),
					),
				],
	({ nodes, node, services }) => {
		const here = new Set(services.map(({ ID }) => ID));
		const own = nodes.find((each) => each.node === node)?.services ?? [];
		return own
			.filter(({ id, name }) => !here.has(id) && name !== "consul")
			.map(({ id }) =>
				warning(
					"service-orphaned",
					`the catalog has service ${id} on this node, but the agent does not`,
					"the agent removes it within two minutes; if it stays, look in the agent's log",
				),
			);
	},
	({ nodes }) =>
		nodes
			.filter((each) => !each.hasAgentCheck && !each.isExternal && each.services.length > 0)
			.map(({ node }) =>
				warning(
					"node-orphaned",
					`node ${node} has services, but no agent that checks them`,
					'remove it (PUT /v1/catalog/deregister), or mark it with external-node = "true" in its Meta',
				),
			),
	({ nodes }) =>
		doubles(nodes.map(({ node, address }) => [address, node])).map(([address, names]) =>
			warning(
				"node-address-double",
				`nodes ${names.join(", ")} have the same address ${address}`,
				"remove those that no longer exist; every agent needs an address of its own",
			),
		),
	({ nodes }) =>
		doubles(
			nodes.flatMap((each) =>
				each.services
					.filter(({ port }) => port > 0)
					.map(({ id, name, address, port }): [string, string] => [
						`${name} ${address || each.address}:${port}${isLoopback(address) ? ` of node ${each.node}` : ""}`,
						`${each.node}/${id}`,
					]),
			),
		).map(([place, ids]) =>
			warning(
				"instance-double",
				`${place} is registered ${ids.length} times: ${ids.join(", ")}`,
				"it gets more than its share of the requests; deregister all but one",
			),
		),
];

/** Codes and advice for the output of failed checks. The first match counts. */
const causes: readonly (readonly [RegExp, ProblemCode | undefined, string])[] = [
	[
		/timed out|i\/o timeout|deadline exceeded|DeadlineExceeded/i,
		"check-timeout",
		"the program responds too late, or a firewall drops the packets. Try the check by hand; raise its timeout only if such slow responses are normal",
	],
	[/connection refused/i, undefined, "no program listens there: start it, or correct the check's address and port"],
	[
		/no such host|server misbehaving/i,
		undefined,
		"the host name of the check cannot be resolved on the agent's machine",
	],
	[/x509|certificate/i, undefined, "the check does not trust the certificate: renew it, or set tls_server_name"],
	[/^HTTP \w+ \S+ 5\d\d|: 5\d\d /i, undefined, "the program reports an error of its own: look in its log"],
];

function checkProblems(check: Check): readonly Found[] {
	const { CheckID, Name, Status, ServiceID, Node } = check;
	// This check follows gossip, which the rules about members cover.
	if (CheckID === "serfHealth") return [];
	const isService = ServiceID !== "";
	const who = isService ? describeInstance(check) : `node ${Node}`;
	if (isMaintenanceCheck(CheckID)) {
		const disable = isService ? `disco maint -disable -service ${shellWord(ServiceID)}` : "disco maint -disable";
		return [
			warning(
				"maintenance",
				`${who} is in maintenance: ${lastLine(check)}`,
				`when the work is done, run ${disable} at ${Node}`,
			),
		];
	}
	const isCritical = Status === "critical";
	const make = isCritical ? failure : warning;
	const effect = isCritical ? `${who} gets no clients` : `${who} is in state warning`;
	if (isCritical && check.Output.startsWith("TTL expired")) {
		return [
			make(
				"ttl-expired",
				`${effect}: no program reported to check ${JSON.stringify(Name || CheckID)} in time`,
				"look at the program that should report, or remove the check",
			),
		];
	}
	const [, code, advice = "look in the program's log, and try the check by hand"] =
		causes.find(([pattern]) => pattern.test(check.Output)) ?? [];
	const general = `${isService ? "service" : "node"}-${isCritical ? "critical" : "warning"}` as const;
	return [make(code ?? general, `${effect}: check ${JSON.stringify(Name || CheckID)}: ${lastLine(check)}`, advice)];
}

function describeInstance({ ServiceName, ServiceID, Node }: Check): string {
	if (ServiceName === ServiceID || ServiceName === "") return `service ${ServiceID} on ${Node}`;
	return `service ${ServiceName} (${shortInstanceName({ ID: ServiceID, Node })})`;
}

const outputLengthMax = 160;

/** The last line of the output, which usually has the reason, without passwords. */
function lastLine({ Output, Notes }: Check): string {
	const lines = (Output.trim() || Notes.trim() || "no result yet").split("\n");
	const text = hideSecrets(lines.at(-1)?.trim() ?? "");
	return text.length > outputLengthMax ? `${text.slice(0, outputLengthMax)}...` : text;
}

/** Returns whether a name is a host name's label (RFC 1123): letters, digits and hyphens, at most 63, no hyphen at the ends. */
function isLabel(name: string): boolean {
	return /^[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?$/i.test(name);
}

/** Returns the keys that occur more than once, each with all its values. */
function doubles(pairs: readonly (readonly [string, string])[]): readonly (readonly [string, readonly string[]])[] {
	const groups = new Map<string, string[]>();
	for (const [key, value] of pairs) {
		const group = groups.get(key);
		if (group === undefined) groups.set(key, [value]);
		else group.push(value);
	}
	return [...groups].filter(([, values]) => values.length > 1);
}
