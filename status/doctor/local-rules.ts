import { type Finding, failure, warning } from "../finding.ts";
import { isLoopbackOrSocket } from "../rules/addresses.ts";
import { certificateProblems, renewalAdvice } from "../rules/machine-rules.ts";
import { findClockSkew } from "../rules/member-rules.ts";
import { findFailedRequests } from "../rules/unknown-rules.ts";
import type { LocalFacts } from "./local-facts.ts";

const rules: readonly ((facts: LocalFacts) => readonly Finding[])[] = [
	findFailedRequests,
	findClockSkew,
	findGossipKeyMismatches,
	findClosedPorts,
	findOrphanedServices,
	findOrphanedNodes,
	findDuplicateNodeAddresses,
	findDuplicateInstances,
	findDnsProblems,
	findResolverProblems,
];

/** Returns the problems that `disco doctor` adds to those of the status. */
export function findLocalProblems(facts: LocalFacts, nowMs: number): readonly Finding[] {
	return [
		...rules.flatMap((rule) => rule(facts)),
		...facts.certificates.flatMap((certificate) => certificateProblems(certificate, renewalAdvice, nowMs)),
	];
}

/** Reports pools in which some members lack a gossip key, or in which members use different primary keys. */
function findGossipKeyMismatches({ keyrings }: LocalFacts): readonly Finding[] {
	return keyrings
		.filter(
			({ installed, primary, memberCount }) => installed.some((count) => count < memberCount) || primary.length > 1,
		)
		.map(({ pool }) =>
			warning(
				"gossip-keys-differ",
				`the members of pool ${pool} do not all have the same gossip keys; an agent without the primary key loses contact`,
				"run disco keyring -list to see how many members have each key. Install the primary key everywhere (-install), switch to it (-use), and only then remove the others (-remove)",
			),
		);
}

/**
 * Reports services whose port refuses connections. Services with a check are skipped, because the check is more
 * reliable than a single connection attempt from here.
 */
function findClosedPorts({ services, closedPorts, checks }: LocalFacts): readonly Finding[] {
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

/**
 * Reports services that the catalog lists on the queried agent's node, but that are not registered with the agent. The
 * `consul` service is exempt, because the leader writes it directly to the catalog.
 */
function findOrphanedServices({ nodes, node, services }: LocalFacts): readonly Finding[] {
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

function findOrphanedNodes({ nodes }: LocalFacts): readonly Finding[] {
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

function findDuplicateNodeAddresses({ nodes }: LocalFacts): readonly Finding[] {
	return findDuplicates(nodes.map(({ node, address }) => [address, node])).map(([address, names]) =>
		warning(
			"node-address-double",
			`nodes ${names.join(", ")} have the same address ${address}`,
			"remove the nodes that no longer exist; every agent needs its own address",
		),
	);
}

/** Reports instances of one service that are registered with the same address and port. */
function findDuplicateInstances({ nodes }: LocalFacts): readonly Finding[] {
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

/** Explains why the agent's DNS server could not resolve the agent's own node. */
function findDnsProblems({ dns, node, domain, leader, deniesByDefault, revision }: LocalFacts): readonly Finding[] {
	if (dns === "silent")
		return [
			failure(
				"dns-silent",
				"the agent's DNS is not responding",
				"check whether a firewall blocks its UDP port, and check the ports.dns and addresses.dns settings",
			),
		];

	if (dns === "unknown" && leader !== "" && deniesByDefault) {
		// Consul agents have no dedicated DNS token, so they need the default token instead.
		const token = revision.startsWith("disco") ? "dns" : "default";
		return [
			warning(
				"dns-denied",
				"DNS lookups find nothing, because the agent has no token that can read nodes and services",
				`create a token with disco acl token create -templated-policy builtin/dns, write its SecretID to a file, and run disco acl set-agent-token ${token} @FILE`,
			),
		];
	}

	// Without a leader, lookups are expected to fail, and the `no-leader` problem already reports the cause.
	if (dns === "unknown" && leader !== "")
		return [
			failure(
				"dns-node-unknown",
				`the server at the agent's DNS address cannot resolve ${node}.node.${domain}`,
				"check whether another program is listening there (ss -lunp), and check the agent's log to see why it cannot register its node",
			),
		];

	return [];
}

function findResolverProblems({ resolver, domain }: LocalFacts): readonly Finding[] {
	if (resolver === undefined || resolver.answer === "found") return [];

	return [
		warning(
			"dns-not-forwarded",
			`the resolver ${resolver.address} does not forward queries for ${domain} to the agent (${resolver.answer})`,
			`forward ${domain} to the agent's DNS port: use a server line in dnsmasq, a stub-zone in unbound, or Domains in systemd-resolved`,
		),
	];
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
