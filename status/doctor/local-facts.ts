import { readFileSync } from "node:fs";
import { type AgentSelf, type Client, isHttpStatus } from "../../client/index.ts";
import { mapConcurrently } from "../../lib/async/map-concurrently.ts";
import { DiscoError } from "../../lib/errors.ts";
import { reachableAddress } from "../../lib/net/listen-address.ts";
import { describeFileError } from "../../lib/node/file-reason.ts";
import { isPortOpen } from "../../lib/node/is-port-open.ts";
import { type AgentCheck, type AgentMember, type AgentService, memberStatus } from "../../protocol/api/index.ts";
import { extractSelfFacts, toStrings } from "../agent-facts.ts";
import { readServerClocks } from "../client/clocks.ts";
import { Gaps } from "../client/gaps.ts";
import { gatherKeyrings, type KeyringFact } from "../client/servers.ts";
import type { ClockFact, Facts } from "../facts.ts";
import { type CertificateFact, parseCertificateFact } from "../machine/certificates.ts";
import { inspectProcess } from "../machine/process.ts";
import { type DnsLookupResult, queryDns } from "./query-dns.ts";

export interface DoctorOptions {
	readonly nowMs: () => number;
	/**
	 * The `host:port` of the machine's DNS resolver, which should forward queries for the cluster's domain to the agent.
	 */
	readonly resolver: string | undefined;
	/** Certificate files to check. */
	readonly certificates: readonly string[];
}

/** A node in the catalog, with the fields that the rules need. */
interface NodeFact {
	readonly node: string;
	readonly address: string;
	/** Whether the node is marked as external, which means that it is not expected to run an agent. */
	readonly isExternal: boolean;
	readonly services: readonly {
		readonly id: string;
		readonly name: string;
		readonly address: string;
		readonly port: number;
	}[];
	/** Whether the node has the `serfHealth` check, which shows that it runs an agent. */
	readonly hasAgentCheck: boolean;
}

/** What `disco doctor` reads in addition to the status, because it is slow to read or depends on the user's machine. */
export interface LocalFacts
	extends Pick<Facts, "node" | "leader" | "revision" | "deniesByDefault" | "services" | "unanswered" | "unchecked"> {
	readonly domain: string;
	/** The result of looking up the agent's own node in the agent's DNS; undefined if DNS is off. */
	readonly dns: DnsLookupResult | undefined;
	/** The result of the same lookup through the DNS server that the `-resolver` flag specifies. */
	readonly resolver: { readonly address: string; readonly answer: DnsLookupResult } | undefined;
	/** The clocks of the other servers. */
	readonly clocks: readonly ClockFact[];
	readonly keyrings: readonly KeyringFact[];
	/** The checks that are registered with the queried agent. */
	readonly checks: readonly AgentCheck[];
	/** IDs of the queried agent's services whose address refuses connections. */
	readonly closedPorts: readonly string[];
	readonly nodes: readonly NodeFact[];
	/** The certificates that the `-certificate` flag specifies. */
	readonly certificates: readonly CertificateFact[];
}

const timeout = { timeoutMs: 5_000 };

/** Collects the facts for the checks of `disco doctor`. `leader` is the leader's address in the status. */
export async function readLocalFacts(client: Client, leader: string, options: DoctorOptions): Promise<LocalFacts> {
	const [self, services, checks, members] = await Promise.all([
		client.agent.self(timeout),
		client.agent.services(timeout).then((found) => Object.values(found)),
		client.agent.checks(timeout).then((found) => Object.values(found)),
		client.agent.members(timeout),
	]);

	const { node, revision, deniesByDefault, dataDir } = extractSelfFacts(self);
	const hasLeader = leader !== "";
	const isEncrypted = self.Stats?.["serf_lan"]?.["encrypted"] === "true";
	const gaps = new Gaps();
	const [clocks, keyrings, nodes, dns, closedPorts] = await Promise.all([
		readServerClocks(client, members, self, options.nowMs),
		isEncrypted && hasLeader ? readKeyringsIfAllowed(client, gaps) : [],
		hasLeader ? readNodes(client).catch(gaps.recordFailure("nodes-unknown", "the nodes of the catalog", [])) : [],
		gatherDns(client, self, options.resolver),
		findClosedPorts(services, self.Member.Addr),
	]);

	// disco's agent inspects its own directory and process, whereas Consul's can be inspected only on its machine.
	const isInspected = revision.startsWith("disco") || dataDir === "" || (await inspectProcess(dataDir)) !== undefined;
	return {
		...{ node, leader, revision, deniesByDefault, services, checks, clocks, keyrings, nodes, closedPorts, ...dns },
		certificates: options.certificates.map(readCertificate),
		unanswered: gaps.unanswered,
		unchecked: [...gaps.unchecked, ...listChecksForOtherMachines(self, { members, clocks, isInspected })],
	};
}

/** Reads the first certificate of a PEM file. Fails with `FILE_UNREADABLE`. */
function readCertificate(file: string): CertificateFact {
	try {
		return parseCertificateFact(file, readFileSync(file));
	} catch (error) {
		throw new DiscoError("FILE_UNREADABLE", `cannot read -certificate ${file}: ${describeFileError(error)}`);
	}
}

/**
 * Reads the gossip keys, or records them as unchecked if the token lacks the permission. The tokens that a machine
 * receives when it joins the cluster do not have it.
 */
function readKeyringsIfAllowed(client: Client, gaps: Gaps): Promise<readonly KeyringFact[]> {
	return gatherKeyrings(client, timeout).catch((error: unknown) => {
		if (!isHttpStatus(error, 403))
			return gaps.recordFailure("gossip-keys-unknown", "the gossip keys of the members", [])(error);
		gaps.unchecked.push("the gossip keys, which need a token with keyring:read");
		return [];
	});
}

/** Returns the things that `disco doctor` can check only on other machines. */
function listChecksForOtherMachines(
	self: AgentSelf,
	{
		members,
		clocks,
		isInspected,
	}: Pick<LocalFacts, "clocks"> & { readonly members: readonly AgentMember[]; readonly isInspected: boolean },
): readonly string[] {
	const checkedNodes = new Set([self.Member.Name, ...clocks.map(({ name }) => name)]);
	const uncheckedServers = members
		.filter(
			({ Name, Tags, Status }) => Tags["role"] === "consul" && Status === memberStatus.alive && !checkedNodes.has(Name),
		)
		.map(({ Name }) => Name);

	return [
		...(isInspected
			? []
			: ["the agent's data directory and open files; run disco doctor on the agent's machine, as the agent's user"]),
		...(uncheckedServers.length === 0 ? [] : [`the clocks of ${uncheckedServers.join(", ")}; run disco doctor there`]),
		...(self.Config.Server ? [] : ["how often the leader changes; run disco doctor on a server"]),
	];
}

/** Looks up the agent's node name through the agent's DNS server, and through `resolver` if one is specified. */
async function gatherDns(
	client: Client,
	self: AgentSelf,
	resolver: string | undefined,
): Promise<Pick<LocalFacts, "domain" | "dns" | "resolver">> {
	const [address] = toStrings(self.DebugConfig?.["DNSAddrs"]).filter((each) => each.startsWith("udp://"));
	const domain = String(self.DebugConfig?.["DNSDomain"] ?? "consul.");
	const name = `${self.Config.NodeName}.node.${domain}`;
	const server = address && reachableAddress(address.replace("udp://", ""), client.address);

	return {
		domain,
		dns: server === undefined ? undefined : await queryDns(server, name),
		resolver: resolver === undefined ? undefined : { address: resolver, answer: await queryDns(resolver, name) },
	};
}

/**
 * Returns the IDs of services that refuse connections. Only TCP can be tested, so services with `udp` in their ID or
 * tags are left out.
 */
async function findClosedPorts(services: readonly AgentService[], nodeAddress: string): Promise<readonly string[]> {
	const isUdp = ({ ID, Tags }: AgentService) => /\budp\b/i.test(ID) || (Tags ?? []).some((tag) => /^udp$/i.test(tag));
	const tcpServices = services.filter((each) => each.Port > 0 && each.Service !== "consul" && !isUdp(each));

	const closedIds = await mapConcurrently(tcpServices, async ({ ID, Address, Port }) =>
		(await isPortOpen(Address || nodeAddress, Port)) ? undefined : ID,
	);
	return closedIds.filter((id) => id !== undefined);
}

/** Reads every node in the catalog, with its services. */
async function readNodes(client: Client): Promise<readonly NodeFact[]> {
	const nodes = (await client.catalog.nodes(timeout)).value;
	const checks = (await client.health.state("any", timeout)).value;
	const nodesWithAgent = new Set(checks.filter(({ CheckID }) => CheckID === "serfHealth").map(({ Node }) => Node));

	return mapConcurrently(nodes, async ({ Node: node, Address: address, Meta: meta }) => {
		const services = Object.values((await client.catalog.node(node, timeout)).value?.Services ?? {});
		return {
			node,
			address,
			isExternal: meta?.["external-node"] === "true",
			hasAgentCheck: nodesWithAgent.has(node),
			services: services.map(({ ID, Service, Address, Port }) => ({
				id: ID,
				name: Service,
				address: Address,
				port: Port,
			})),
		};
	});
}
