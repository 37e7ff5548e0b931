import { apiVersion, version as programVersion } from "../../../lib/version.ts";
import type { RuntimeConfig } from "../../config/index.ts";
import type { CheckContent, ServiceContent } from "../../endpoints/index.ts";
import { incarnationTags } from "../../enrollment/identity/index.ts";
import { dataFormat } from "../../fsm/index.ts";
import type { AgentMemberRecord, NodeIdentity } from "../../local/index.ts";
import { emptyCheck } from "../../structs/index.ts";

/** Returns this node's data for the catalog. */
export function nodeIdentity(config: RuntimeConfig, nodeId: string): NodeIdentity {
	return {
		id: nodeId,
		node: config.nodeName,
		address: config.advertiseAddress,
		datacenter: config.datacenter,
		taggedAddresses: config.taggedAddresses,
		meta: nodeMeta(config),
		...(config.locality === undefined ? {} : { locality: config.locality }),
	};
}

/**
 * Returns the configured node metadata plus the entries that the agent adds. Consul has added `consul-version` only
 * since 1.16, so it is omitted with `-compat`.
 */
export function nodeMeta({ nodeMeta: configured, compat }: RuntimeConfig): Readonly<Record<string, string>> {
	return { ...configured, "consul-network-segment": "", ...(compat ? {} : { "consul-version": apiVersion }) };
}

/**
 * The check that reports whether a node is alive in gossip. The leader normally maintains it, but a server that keeps
 * its state only in memory registers its own. The texts match Consul's.
 */
export const serfHealth: CheckContent = Object.freeze({
	...emptyCheck,
	checkId: "serfHealth",
	name: "Serf Health Status",
	status: "passing",
	output: "Agent alive and reachable",
});

/** Returns the `consul` service, of which every server is an instance. Tools use it to find the servers. */
export function consulService(config: RuntimeConfig): ServiceContent {
	return buildConsulService({ port: config.ports.server, version: apiVersion, isVoter: true });
}

/** Returns the `consul` service of another server, built from its gossip tags. */
export function serverService(tags: AgentMemberRecord["tags"]): ServiceContent {
	const isReplica = tags["read_replica"] !== undefined || tags["nonvoter"] !== undefined;
	const version = (tags["build"] ?? "").split(":")[0] ?? "";
	return buildConsulService({ port: Number(tags["port"]), version, isVoter: !isReplica });
}

function buildConsulService({
	port,
	version,
	isVoter,
}: {
	readonly port: number;
	readonly version: string;
	readonly isVoter: boolean;
}): ServiceContent {
	return Object.freeze({
		id: "consul",
		service: "consul",
		kind: "",
		tags: [],
		address: "",
		taggedAddresses: null,
		meta: {
			non_voter: String(!isVoter),
			raft_version: "3",
			read_replica: String(!isVoter),
			serf_protocol_current: "2",
			serf_protocol_max: "5",
			serf_protocol_min: "1",
			version,
		},
		port,
		weights: { passing: 1, warning: 1 },
		enableTagOverride: false,
	});
}

/** Returns this agent as a member of the gossip pool, with the tags that Consul uses. */
export function createSelfMember(config: RuntimeConfig, nodeId: string): AgentMemberRecord {
	const commonTags = {
		// Consul's agents read only the version before the first colon. Disco's servers recognize each other by the
		// `:disco` suffix.
		build: `${apiVersion}:${programVersion}:disco`,
		dc: config.datacenter,
		...incarnationTags(config.identity?.incarnation),
		id: nodeId,
		segment: "",
		vsn: "2",
		vsn_max: "3",
		vsn_min: "2",
	};

	const { internalRpc } = config.tls;
	const hasCa = internalRpc.caFile !== "" || internalRpc.caFolder !== "" || internalRpc.texts !== undefined;
	const serverTags = {
		acls: config.acl.enabled ? "1" : "0",
		...(config.bootstrap ? { bootstrap: "1" } : {}),
		// The version of the data format, for the other servers. A development agent has no other servers, so it omits the
		// tag and keeps the same tags as Consul.
		...(config.dev ? {} : { disco_data: String(dataFormat) }),
		...(config.engine === undefined ? {} : { disco_engine: "etcd" }),
		...(config.bootstrapExpect > 0 ? { expect: String(config.bootstrapExpect) } : {}),
		// `nonvoter` is for servers older than Consul 1.9.
		...(config.cluster.readReplica ? { nonvoter: "1", read_replica: "1" } : {}),
		// Consul's feature flags for federation states and service intentions.
		ft_fs: "1",
		ft_si: "1",
		port: String(config.ports.server),
		raft_vsn: "3",
		role: "consul",
		...(hasCa ? { use_tls: "1" } : {}),
		wan_join_port: String(config.ports.serfWan),
	};

	return {
		name: config.nodeName,
		address: config.advertiseAddress,
		port: config.ports.serfLan,
		tags: config.server ? { ...commonTags, ...serverTags } : { ...commonTags, role: "node" },
		status: "alive",
	};
}

/** The gossip tag of a restarted agent that has not yet corrected the addresses of its containers in the catalog. */
export const staleAddressesTag = "disco_behind";

/** The gossip tag of an agent whose node is in maintenance. The catalog forgets that when it removes a lost node. */
export const maintenanceTag = "disco_maint";
