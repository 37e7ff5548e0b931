import { type AgentSelf, type Client, HttpStatusError, isHttpStatus } from "../../client/index.ts";
import { fallbackOnFailure } from "../../lib/async/fallback-on-failure.ts";
import { mapConcurrently } from "../../lib/async/map-concurrently.ts";
import { DiscoError, errorMessage } from "../../lib/errors.ts";
import { hostPort } from "../../lib/net/ip-address.ts";
import { reachableAddress } from "../../lib/net/listen-address.ts";
import { ownAddresses } from "../../lib/net/machine-addresses.ts";
import type { AgentMember } from "../../protocol/api/index.ts";
import { extractSelfFacts, listTlsServers, toStrings } from "../agent-facts.ts";
import type { Facts } from "../facts.ts";
import { type CertificateFact, readServedCertificate } from "../machine/certificates.ts";
import { inspectDisk } from "../machine/disk.ts";
import { inspectProcess } from "../machine/process.ts";
import { measureClockSkew } from "./clocks.ts";
import { Gaps } from "./gaps.ts";
import { readServers } from "./servers.ts";

const timeout = { timeoutMs: 5_000 };

/** The facts about the things that Consul does not have. */
const absentInConsul = {
	startedAgoMs: Number.POSITIVE_INFINITY,
	isOnEtcd: false,
	notifyFailures: [],
	tools: [],
	balancers: [],
	knowsAllTools: false,
	routes: [],
	deployments: new Map(),
	runningDeployments: new Map(),
	unreadableSecrets: [],
} satisfies Partial<Facts>;

/** Reads the facts for the status from the HTTP API of Consul. disco's agent collects its own. */
export async function readConsulFacts(client: Client, nowMs: () => number): Promise<Facts> {
	const sentAtMs = nowMs();
	const { leader, date } = await readLeader(client);
	const aheadMs = measureClockSkew(date, sentAtMs, nowMs());
	const hasLeader = leader !== "";

	const self = await client.agent.self(timeout);
	if (self.Config?.NodeName === undefined) {
		throw new DiscoError("ANSWER_INVALID", `the program at ${client.address} is not an agent: it has no node name`);
	}

	const agentFacts = extractSelfFacts(self);
	const { dataDir, node } = agentFacts;
	const members = await client.agent.members(timeout);
	const gaps = new Gaps();
	const [services, servers, catalog, certificates, localProcess] = await Promise.all([
		client.agent.services(timeout),
		readServers(client, members, { hasLeader, ...timeout }).catch(toFailure),
		readCatalog(client, hasLeader, gaps),
		readServedCertificates(client, self, members, gaps),
		dataDir === "" ? undefined : inspectProcess(dataDir),
	]);

	return {
		...absentInConsul,
		...agentFacts,
		...catalog,
		isRemote: false,
		clocks: aheadMs === undefined ? [] : [{ name: node, aheadMs }],
		leader,
		machineAddresses: [self.Member.Addr, ...(localProcess === undefined ? [] : ownAddresses())],
		members,
		servers: "error" in servers ? [] : servers,
		serversError: "error" in servers ? servers.error : undefined,
		lostServers: [],
		services: Object.values(services),
		isFiltered:
			catalog.isFiltered || areEntriesHiddenByAcls(self, { members, hasLeader, catalogServices: catalog.summaries }),
		unanswered: gaps.unanswered,
		unchecked: gaps.unchecked,
		disk: dataDir === "" ? undefined : await inspectDisk(dataDir),
		process: localProcess,
		certificates,
	};
}

/** Reads the health of the datacenter's services. If its checks cannot be read, the agent's own stand in for them. */
async function readCatalog(
	client: Client,
	hasLeader: boolean,
	gaps: Gaps,
): Promise<Pick<Facts, "unhealthy" | "summaries" | "isFiltered">> {
	// Without a leader, only stale reads work.
	const read = hasLeader ? timeout : { ...timeout, consistency: "stale" as const };
	const [checks, services] = await Promise.all([
		Promise.all([client.health.state("critical", read), client.health.state("warning", read)]).catch(
			(error: unknown) => {
				// The caller reports a rejected token as a problem of its own.
				if (isHttpStatus(error, 403)) throw error;
				return gaps.recordFailure("services-unknown", "the checks of the datacenter", undefined)(error);
			},
		),
		client.summaries
			.briefServices(read)
			.catch(gaps.recordFailure("services-unknown", "the list of services", undefined)),
	]);

	return {
		unhealthy:
			checks?.flatMap(({ value }) => value) ??
			Object.values(await client.agent.checks(timeout)).filter(({ Status }) => Status !== "passing"),
		summaries: checks === undefined ? undefined : services?.value,
		isFiltered: [services, ...(checks ?? [])].some((response) => response?.filteredByAcls === true),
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

/** Returns the reason why a request failed. Rethrows any other error. */
function toFailure(error: unknown): { readonly error: string } {
	return fallbackOnFailure({ error: errorMessage(error) })(error);
}

/**
 * Returns the leader's address (empty if there is no leader) and the response's `Date` header. An agent that cannot
 * reach a server returns 500, which counts as having no leader. Any other program could return 500 too, but the
 * requests that follow would detect that.
 */
async function readLeader(client: Client): Promise<{ readonly leader: string; readonly date?: string | undefined }> {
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

	// A client agent does not present its RPC certificate on any port.
	if (!self.Config.Server && rpcEndpoints.length > 0)
		gaps.unchecked.push(`the certificate that ${self.Config.NodeName} presents to servers`);
	return found.filter((each) => each !== undefined);
}

function reachableUrl(address: string, httpAddress: string): string {
	return `tcp://${reachableAddress(address.replace(/^tcp:\/\//, ""), httpAddress)}`;
}

function withoutBrackets(host: string): string {
	return host.replace(/^\[(.*)\]$/, "$1");
}
