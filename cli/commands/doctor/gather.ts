import { readFileSync } from "node:fs";
import { type AgentSelf, type Client, HttpStatusError, isHttpStatus } from "../../../client/index.ts";
import type { AgentMember, AgentService, Verdict } from "../../../lib/api/index.ts";
import { extractSelfFacts, isOnEtcd, listTlsServers, toStrings } from "../../../lib/api/verdict/agent-facts.ts";
import type { Facts, NodeFact, NoFacts } from "../../../lib/api/verdict/facts.ts";
import { ownAddresses } from "../../../lib/api/verdict/machine/addresses.ts";
import {
	type CertificateFact,
	parseCertificateFact,
	readServedCertificate,
} from "../../../lib/api/verdict/machine/certificates.ts";
import { inspectDisk } from "../../../lib/api/verdict/machine/disk.ts";
import { inspectProcess } from "../../../lib/api/verdict/machine/process.ts";
import { withoutArrivalReports } from "../../../lib/api/verdict/planned/arrivals.ts";
import { buildVerdict, verdictWithoutFacts } from "../../../lib/api/verdict/verdict.ts";
import { DiscoError, errorCode, errorMessage } from "../../../lib/errors.ts";
import { hostPort } from "../../../lib/net/ip-address.ts";
import { mergeRoutes } from "../../../lib/routes/index.ts";
import { describeFileError } from "../../output/file-reason.ts";
import { fallbackOnFailure } from "../fallback-on-failure.ts";
import { Gaps, readCatalog } from "./catalog.ts";
import { measureClockSkew, readServerClocks } from "./clocks.ts";
import { isPortOpen } from "./is-port-open.ts";
import { mapConcurrently } from "./map-concurrently.ts";
import { findPortConflict } from "./port-conflict.ts";
import { queryDns } from "./query-dns.ts";
import { gatherKeyrings, readLostServers, readServers } from "./servers.ts";

export interface GatherOptions {
	readonly nowMs: () => number;
	/**
	 * The `host:port` of the machine's DNS resolver, which should forward queries for the cluster's domain to the agent.
	 */
	readonly resolver: string | undefined;
	/** Certificate files to check. */
	readonly certificates: readonly string[];
	/**
	 * Whether to run the slower checks too: the catalog's nodes, the servers' clocks, the gossip keys, DNS and the
	 * services' ports.
	 */
	readonly isThorough: boolean;
}

/** The timeout for each request. */
const requestTimeoutMs = 5_000;
/** The gossip status of a member that is alive. */
const aliveStatus = 1;

/**
 * Collects facts about the agent and its cluster, and evaluates them to find problems. The agent is queried only
 * through its HTTP API, so this also works with Consul and older agents.
 */
export async function gatherVerdict(client: Client, options: GatherOptions): Promise<Verdict> {
	try {
		const facts = await gatherFacts(client, options);
		const routes = mergeRoutes(withoutArrivalReports(facts, options.nowMs()));
		return buildVerdict({ ...facts, routes }, options.nowMs());
	} catch (error) {
		const failure = classifyError(error);
		if (failure === undefined) throw error;

		// The agent may have failed to start because another program uses one of its ports.
		const conflict = failure.code === "agent-unreachable" ? await findPortConflict(client.address) : undefined;
		const cause: NoFacts = conflict === undefined ? failure : { code: "port-taken", text: conflict };
		return verdictWithoutFacts(cause, options.nowMs());
	}
}

/** Returns the problem that kept the facts from being collected, or undefined if the error is unexpected. */
function classifyError(error: unknown): NoFacts | undefined {
	const text = errorMessage(error);
	if (error instanceof HttpStatusError) {
		if (error.status === 401 || error.status === 403) return { code: "token-refused", text };
		return { code: "not-an-agent", text };
	}

	if (!(error instanceof DiscoError)) return undefined;
	if (errorCode(error) === "AGENT_UNREACHABLE") return { code: "agent-unreachable", text };
	if (errorCode(error) === "REQUEST_TIMEOUT") return { code: "agent-silent", text };
	return errorCode(error) === "ANSWER_INVALID" ? { code: "not-an-agent", text } : undefined;
}

/** Reads the first certificate of a PEM file. Fails with `FILE_UNREADABLE`. */
function readCertificate(file: string): CertificateFact {
	try {
		return parseCertificateFact(file, readFileSync(file));
	} catch (error) {
		throw new DiscoError("FILE_UNREADABLE", `cannot read -certificate ${file}: ${describeFileError(error)}`);
	}
}

async function gatherFacts(client: Client, options: GatherOptions): Promise<Facts> {
	const timeout = { timeoutMs: requestTimeoutMs };
	const sentAtMs = options.nowMs();
	const { leader, date } = await readLeader(client, timeout);
	const agentSkewMs = measureClockSkew(date, sentAtMs, options.nowMs());

	const self = await client.agent.self(timeout);
	if (self.Config?.NodeName === undefined) {
		throw new DiscoError("ANSWER_INVALID", `the program at ${client.address} is not an agent: it has no node name`);
	}

	const [services, checks, members] = await Promise.all([
		client.agent.services(timeout).then((found) => Object.values(found)),
		client.agent.checks(timeout).then((found) => Object.values(found)),
		client.agent.members(timeout),
	]);

	const agentFacts = extractSelfFacts(self);
	const { dataDir, domain } = agentFacts;
	const localProcess = dataDir === "" ? undefined : await inspectProcess(dataDir);
	const hasLeader = leader !== "";
	// Without a leader, only stale reads work.
	const read = hasLeader ? { ...timeout } : { ...timeout, consistency: "stale" as const };
	const isEncrypted = self.Stats?.["serf_lan"]?.["encrypted"] === "true";
	const shouldReadKeyrings = options.isThorough && isEncrypted && hasLeader;

	// `gaps` collects the things that could not be read or checked, so that one failed request does not stop the rest.
	const gaps = new Gaps();
	const [servers, lostServers, catalog, clocks, certificates, keyrings] = await Promise.all([
		readServers(client, members, { hasLeader, ...timeout }).catch(toFailure),
		hasLeader ? readLostServers(client, timeout).catch(toFailure) : { error: "the cluster has no leader" },
		readCatalog(client, { agentChecks: checks, read, gaps }),
		options.isThorough ? readServerClocks(client, members, self, options.nowMs) : [],
		readServedCertificates(client, self, members, gaps),
		shouldReadKeyrings ? readKeyringsIfAllowed(client, gaps) : [],
	]);

	const nodes =
		hasLeader && options.isThorough
			? await readNodes(client, timeout).catch(gaps.recordFailure("nodes-unknown", "the nodes of the catalog", []))
			: [];

	if (options.isThorough) {
		const canInspectAgent = dataDir === "" || localProcess !== undefined;
		gaps.unchecked.push(...listChecksForOtherMachines(self, { members, clocks, canInspectAgent }));
	}

	const hasHiddenEntries = areEntriesHiddenByAcls(self, { members, hasLeader, catalogServices: catalog.summaries });
	const agentClock = agentSkewMs === undefined ? [] : [{ name: self.Config.NodeName, aheadMs: agentSkewMs }];

	return {
		...agentFacts,
		isRemote: false,
		startedAgoMs: Number.POSITIVE_INFINITY,
		clocks: [...agentClock, ...clocks],
		leader,
		machineAddresses: [self.Member.Addr, ...(localProcess === undefined ? [] : ownAddresses())],
		...(await gatherDns(client, self, domain, options)),
		members,
		servers: "error" in servers ? [] : servers,
		serversError: "error" in servers ? servers.error : undefined,
		lostServers,
		isOnEtcd: isOnEtcd(members),
		keyrings,
		services,
		checks,
		...catalog,
		isFiltered: catalog.isFiltered || hasHiddenEntries,
		unanswered: gaps.unanswered,
		unchecked: gaps.unchecked,
		closedPorts: options.isThorough ? await findClosedPorts(services, self.Member.Addr) : [],
		nodes,
		disk: dataDir === "" ? undefined : await inspectDisk(dataDir),
		process: localProcess,
		certificates: [...certificates, ...options.certificates.map(readCertificate)],
	};
}

/**
 * Detects ACL filtering, which responses to requests without a token do not report. Every catalog contains the `consul`
 * service, and every agent is in its own member list, so if either entry is missing, ACLs have hidden it.
 */
function areEntriesHiddenByAcls(
	self: AgentSelf,
	visible: {
		readonly members: readonly AgentMember[];
		readonly hasLeader: boolean;
		readonly catalogServices: readonly { readonly Name: string }[] | undefined;
	},
): boolean {
	const { members, hasLeader, catalogServices } = visible;
	const hasAcls = self.Stats?.["consul"]?.["acl"] === "enabled";
	const lacksConsulService = catalogServices !== undefined && !catalogServices.some(({ Name }) => Name === "consul");

	const isConsulServiceHidden = hasAcls && hasLeader && lacksConsulService;
	const isAgentHidden = !members.some(({ Name }) => Name === self.Member.Name);
	return isAgentHidden || isConsulServiceHidden;
}

/**
 * Reads the gossip keys, or records them as unchecked if the token lacks the permission. The tokens that a machine
 * receives when it joins the cluster do not have it.
 */
function readKeyringsIfAllowed(client: Client, gaps: Gaps): Promise<Facts["keyrings"]> {
	return gatherKeyrings(client, { timeoutMs: requestTimeoutMs }).catch((error: unknown) => {
		if (!isHttpStatus(error, 403))
			return gaps.recordFailure("gossip-keys-unknown", "the gossip keys of the members", [])(error);
		gaps.unchecked.push("the gossip keys, which need a token with keyring:read");
		return [];
	});
}

/** Returns the things that `disco doctor` can check only on other machines. */
function listChecksForOtherMachines(
	self: AgentSelf,
	{ members, clocks, canInspectAgent }: Pick<Facts, "members" | "clocks"> & { readonly canInspectAgent: boolean },
): readonly string[] {
	const checkedNodes = new Set([self.Member.Name, ...clocks.map(({ name }) => name)]);
	const uncheckedServers = members
		.filter(({ Name, Tags, Status }) => Tags["role"] === "consul" && Status === aliveStatus && !checkedNodes.has(Name))
		.map(({ Name }) => Name);

	return [
		...(canInspectAgent
			? []
			: ["the agent's data directory and open files; run disco doctor on the agent's machine, as the agent's user"]),
		...(uncheckedServers.length === 0 ? [] : [`the clocks of ${uncheckedServers.join(", ")}; run disco doctor there`]),
		...(self.Config.Server ? [] : ["how often the leader changes; run disco doctor on a server"]),
	];
}

/** Returns the reason why a request failed. Rethrows any other error. */
function toFailure(error: unknown): { readonly error: string } {
	return fallbackOnFailure({ error: errorMessage(error) })(error);
}

/**
 * Returns the leader's address (empty if there is no leader) and the response's `Date` header. An agent that cannot
 * reach a server returns 500, which counts as having no leader. Any other program could return 500 too, but the
 * requests that follow would detect that.
 */
async function readLeader(
	client: Client,
	timeout: { readonly timeoutMs: number },
): Promise<{ readonly leader: string; readonly date?: string | undefined }> {
	try {
		const { body, headers } = await client.call({ path: "/v1/status/leader", ...timeout });
		return { leader: parseLeader(body), date: headers.date };
	} catch (error) {
		if (error instanceof HttpStatusError && error.status >= 500) return { leader: "" };
		throw error;
	}
}

/** Parses the leader's address. If a different program responded, the body may be anything. */
function parseLeader(body: Buffer): string {
	try {
		const leader: unknown = JSON.parse(body.toString("utf8"));
		if (typeof leader === "string") return leader;
	} catch {
		// Reported below.
	}
	throw new DiscoError(
		"ANSWER_INVALID",
		"the program that responded is not an agent: it did not return a leader address",
	);
}

/**
 * Looks up the agent's node name through the agent's DNS server (only if `isThorough`), and through `resolver` if one
 * is specified.
 */
async function gatherDns(
	client: Client,
	self: AgentSelf,
	domain: string,
	{ resolver, isThorough }: GatherOptions,
): Promise<Pick<Facts, "dns" | "resolver">> {
	const [address] = toStrings(self.DebugConfig?.["DNSAddrs"]).filter((each) => each.startsWith("udp://"));
	const name = `${self.Config.NodeName}.node.${domain}`;
	const shouldQueryAgent = address !== undefined && isThorough;

	return {
		dns: shouldQueryAgent
			? await queryDns(reachableAddress(address.replace("udp://", ""), client.address), name)
			: undefined,
		resolver: resolver === undefined ? undefined : { address: resolver, answer: await queryDns(resolver, name) },
	};
}

/**
 * Returns the address at which to query a listener. A wildcard such as `0.0.0.0:8600` covers every address of the
 * agent's machine, so the host of its HTTP API is used instead.
 */
function reachableAddress(listening: string, httpAddress: string): string {
	return listening.replace(/^(?:0\.0\.0\.0|\[::\])(?=:)/, parseHost(httpAddress));
}

function parseHost(httpAddress: string): string {
	return /^(?:https?:\/\/)?(\[[^\]]+\]|[^:/]+)/.exec(httpAddress)?.[1] ?? "127.0.0.1";
}

/**
 * Reads the certificates that the agent presents to HTTPS clients, and those that the servers present to other agents.
 */
async function readServedCertificates(
	client: Client,
	self: AgentSelf,
	members: readonly AgentMember[],
	gaps: Gaps,
): Promise<readonly CertificateFact[]> {
	const httpsEndpoints = toStrings(self.DebugConfig?.["HTTPSAddrs"]).flatMap((address) => {
		const [, host, port] = /^tcp:\/\/(.+):(\d+)$/.exec(reachableUrl(address, client.address)) ?? [];
		return host === undefined ? [] : [{ host: withoutBrackets(host), port: Number(port), isServerPort: false }];
	});
	const rpcEndpoints = listTlsServers(members).map((server) => ({ ...server, isServerPort: true }));

	const found = await mapConcurrently([...httpsEndpoints, ...rpcEndpoints], async ({ host, port, isServerPort }) => {
		const source = `the certificate at ${hostPort(host, port)}`;
		const certificate = await readServedCertificate(host, port, { source, isServerPort });
		if (certificate === undefined) gaps.unchecked.push(source);
		return certificate;
	});

	// A client agent does not present its RPC certificate on any port, so that certificate is read through the HTTP API.
	const clientCertificates = self.Config.Server
		? []
		: await readClientCertificates(client, self.Config.NodeName, rpcEndpoints.length > 0 ? gaps : undefined);
	return [...found.filter((each) => each !== undefined), ...clientCertificates];
}

/**
 * Reads the certificate that a client agent presents to servers. If the agent does not report it (Consul's agents do
 * not), it is recorded as unchecked in `gaps`. The caller passes `gaps` only if the servers use TLS.
 */
async function readClientCertificates(client: Client, node: string, gaps?: Gaps): Promise<readonly CertificateFact[]> {
	const source = `the certificate that ${node} presents to servers`;
	const certificates = await client.agent.certificates({ timeoutMs: requestTimeoutMs }).catch((error: unknown) => {
		gaps?.unchecked.push(source);
		return fallbackOnFailure([])(error);
	});

	return certificates
		.filter(({ subtype }) => subtype === "server")
		.map(({ not_after: end }) => ({
			source,
			notBeforeMs: 0,
			notAfterMs: Date.parse(end),
		}));
}

function reachableUrl(address: string, httpAddress: string): string {
	return `tcp://${reachableAddress(address.replace(/^tcp:\/\//, ""), httpAddress)}`;
}

function withoutBrackets(host: string): string {
	return host.replace(/^\[(.*)\]$/, "$1");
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
async function readNodes(client: Client, timeout: { readonly timeoutMs: number }): Promise<readonly NodeFact[]> {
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
