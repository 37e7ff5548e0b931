import { isMaintenanceCheck } from "../../../../lib/api/index.ts";
import { showInvisible } from "../../../../lib/text/index.ts";
import { hideSecrets } from "../../output/hide-secrets.ts";
import { shellWord } from "../../output/shell-word.ts";
import type { Facts } from "../facts.ts";
import { critical, type Finding, warning } from "../finding.ts";

type Check = Facts["unhealthy"][number];

/** Rules about checks, services and nodes of the catalog. */
export const serviceRules: readonly ((facts: Facts) => readonly Finding[])[] = [
	({ unhealthy }) =>
		unhealthy.flatMap((check) =>
			checkFindings(check).map((found) => (check.ServiceID === "" ? found : { ...found, service: check.ServiceName })),
		),
	({ routes }) =>
		routesWithProblems(routes).map(({ Address, Service, Problems }) =>
			warning(
				"ROUTE_PROBLEM",
				showInvisible(`route ${Address} of service ${Service} has a problem: ${Problems[0] ?? "it does not work"}`),
				"disco routes lists all routes with their problems",
			),
		),
	({ services, closedPorts, checks }) =>
		services
			// If the service has a check, its result is more reliable than one attempt from here.
			.filter(({ ID }) => closedPorts.includes(ID) && !checks.some(({ ServiceID }) => ServiceID === ID))
			.map(({ ID, Address, Port }) =>
				critical(
					"PORT_CLOSED",
					`clients are sent to service ${ID}, but no program listens at ${Address || "the node's address"}:${Port}`,
					"start the program, deregister the service, or give it a check",
				),
			),
	({ services }) =>
		services
			.filter(({ Service }) => !Service.split(".").every(isLabel))
			.map(({ Service, ID }) =>
				warning(
					"NAME_NOT_DNS",
					`many programs cannot find service ${ID} by DNS: ${JSON.stringify(Service)} is not a host name`,
					"use letters, digits and hyphens",
				),
			),
	({ node }) =>
		isLabel(node)
			? []
			: [
					warning(
						"NODE_NAME_NOT_DNS",
						`many programs cannot find the node by DNS: ${JSON.stringify(node)} is not a host name`,
						"give -node a name of letters, digits and hyphens",
					),
				],
	({ nodes, node, services }) => {
		const here = new Set(services.map(({ ID }) => ID));
		const own = nodes.find((each) => each.node === node)?.services ?? [];
		return own
			.filter(({ id, name }) => !here.has(id) && name !== "consul")
			.map(({ id }) =>
				warning(
					"SERVICE_ORPHANED",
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
					"NODE_ORPHANED",
					`node ${node} has services, but no agent that checks them`,
					'remove it (PUT /v1/catalog/deregister), or mark it with external-node = "true" in its Meta',
				),
			),
	({ nodes }) =>
		doubles(nodes.map(({ node, address }) => [address, node])).map(([address, names]) =>
			warning(
				"NODE_ADDRESS_DOUBLE",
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
						`${name} ${address || each.address}:${port}`,
						`${each.node}/${id}`,
					]),
			),
		).map(([place, ids]) =>
			warning(
				"INSTANCE_DOUBLE",
				`${place} is registered ${ids.length} times: ${ids.join(", ")}`,
				"it gets more than its share of the requests; deregister all but one",
			),
		),
];

/** Returns the routes with a problem of their own. The findings about checks cover those whose instances fail. */
export function routesWithProblems(routes: Facts["routes"]): Facts["routes"] {
	return routes.filter(({ State, Ready, Total }) => State === "refused" || (State !== "ok" && Ready === Total));
}

/** Codes and advice for the output of failed checks. The first match counts. */
const causes: readonly (readonly [RegExp, string, string])[] = [
	[
		/timed out|i\/o timeout|deadline exceeded|DeadlineExceeded/i,
		"CHECK_TIMEOUT",
		"the program answers too late, or a firewall drops the packets. Try the check by hand; raise its timeout only if that long an answer is normal",
	],
	[/connection refused/i, "", "no program listens there: start it, or correct the check's address and port"],
	[/no such host|server misbehaving/i, "", "the host name of the check cannot be resolved on the agent's machine"],
	[/x509|certificate/i, "", "the check does not trust the certificate: renew it, or set tls_server_name"],
	[/^HTTP \w+ \S+ 5\d\d|: 5\d\d /i, "", "the program reports an error of its own: look in its log"],
];

function checkFindings(check: Check): readonly Finding[] {
	const { CheckID, Name, Status, ServiceID, ServiceName, Node } = check;
	// This check follows gossip, which the rules about members cover.
	if (CheckID === "serfHealth") return [];
	const isService = ServiceID !== "";
	const who = isService ? `service ${instanceName(ServiceName, ServiceID)} on ${Node}` : `node ${Node}`;
	if (isMaintenanceCheck(CheckID)) {
		const disable = isService ? `disco maint -disable -service ${shellWord(ServiceID)}` : "disco maint -disable";
		return [
			warning(
				"MAINTENANCE",
				`${who} is in maintenance: ${lastLine(check)}`,
				`when the work is done, run ${disable} at ${Node}`,
			),
		];
	}
	const isCritical = Status === "critical";
	const make = isCritical ? critical : warning;
	const effect = isCritical ? `${who} gets no clients` : `${who} is in state warning`;
	if (isCritical && check.Output.startsWith("TTL expired")) {
		return [
			make(
				"TTL_EXPIRED",
				`${effect}: no program reported to check ${JSON.stringify(Name || CheckID)} in time`,
				"look at the program that should report, or remove the check",
			),
		];
	}
	const [, code = "", advice = "look in the program's log, and try the check by hand"] =
		causes.find(([pattern]) => pattern.test(check.Output)) ?? [];
	const general = `${isService ? "SERVICE" : "NODE"}_${isCritical ? "CRITICAL" : "WARNING"}`;
	return [make(code || general, `${effect}: check ${JSON.stringify(Name || CheckID)}: ${lastLine(check)}`, advice)];
}

function instanceName(name: string, id: string): string {
	return name === id || name === "" ? id : `${name} (${id})`;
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
