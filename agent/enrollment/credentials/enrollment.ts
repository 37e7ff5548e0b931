import type { X509Certificate } from "node:crypto";
import { DiscoError } from "../../../lib/errors.ts";
import { hostPort } from "../../../lib/net/ip-address.ts";
import type { RuntimeConfig } from "../../config/index.ts";
import type { EnrollmentEndpoints, OperatorEndpoints } from "../../endpoints/index.ts";
import { aliveServers, type LanPool, serversInDatacenter } from "../../gossip/pool/index.ts";
import type { AgentMemberRecord } from "../../local/index.ts";
import type { StateStore } from "../../state/index.ts";
import {
	askToRenew,
	parseCertifiedNodeId,
	readIdentity,
	signerAccess,
	signerFromIdentity,
	unlockSealKey,
	withoutOtherIncarnations,
} from "../identity/index.ts";
import type { DatacenterLinks, EnrollmentSettings, PoolAgent, WanAddresses } from "../server/index.ts";

/** The maximum number of addresses that are sent to a new agent. */
const addressesMax = 10;

/** Returns what a server needs to admit agents; undefined if the cluster was not created with `disco cluster init`. */
export function enrollmentSettings(
	config: RuntimeConfig,
	parts: {
		/** Returns `host:port` of each server's server port. */
		readonly servers: () => readonly string[];
		/** Returns the members of the gossip pool. */
		readonly members: () => readonly AgentMemberRecord[];
		readonly keyring: () => OperatorEndpoints["keyring"];
		readonly pool: () => Pick<LanPool, "createKey" | "keyWithReference"> | undefined;
		/** Returns the members of the WAN pool. */
		readonly wanMembers: () => readonly AgentMemberRecord[];
		readonly replicationToken: () => string;
		/** Returns the endpoints of another datacenter. Fails with `DATACENTER_UNKNOWN`. */
		readonly getEnrollmentEndpoints: (datacenter: string) => EnrollmentEndpoints;
	},
): EnrollmentSettings | undefined {
	const { identity, gossip, dataDir } = config;
	if (identity?.authorityKey === undefined) return undefined;

	return {
		// Reread the identity file, because it changes when the CA is replaced.
		signerAccess: () => signerAccess(readIdentity(dataDir) ?? identity),
		storedSigner: () => signerFromIdentity(readIdentity(dataDir) ?? identity),
		routesKey: identity.routesKey,
		incarnation: identity.incarnation,
		servers: parts.servers,
		joinAddresses: () => gossipAddresses(withoutOtherIncarnations(parts.members())),
		datacenterLinks: createDatacenterLinks(config, parts),
		async gossipKey() {
			const request = { operation: "list-keys", relayFactor: 0, localOnly: true, isForwarded: false } as const;
			const [report] = (await parts.keyring()?.(request, { datacenter: "", token: "" })) ?? [];
			// Return the key that most agents encrypt with. `primaryKeys` maps each key to the number of those agents.
			const inUse = Object.entries(report?.primaryKeys ?? {}).toSorted(([, a], [, b]) => b - a);
			return inUse[0]?.[0] ?? gossip.key;
		},
		async createGossipKey() {
			const pool = parts.pool();
			if (pool === undefined) throw new DiscoError("GOSSIP_OFF", "gossip has not started yet; try again");
			return pool.createKey();
		},
		gossipKeyWithReference: (reference) => parts.pool()?.keyWithReference(reference),
		agents: () =>
			parts
				.members()
				.filter(({ status }) => status !== "left")
				.map(toPoolAgent),
		// Returns the names of the agents that reply to a key query with an error, because they have no gossip key.
		async agentsWithoutGossipKey() {
			const request = { operation: "list-keys", relayFactor: 0, localOnly: true, isForwarded: false } as const;
			const [report] = (await parts.keyring()?.(request, { datacenter: "", token: "" })) ?? [];
			return new Set(Object.keys(report?.messages ?? {}));
		},
	};
}

function toPoolAgent({ name, address, status, tags }: AgentMemberRecord): PoolAgent {
	return {
		node: name,
		address,
		nodeId: tags["id"] ?? "",
		isServer: tags["role"] === "consul",
		isDisco: tags["build"]?.endsWith(":disco") === true,
		isAlive: status === "alive",
	};
}

/**
 * Returns the seal key, which decrypts the CA's current signing key. Returns undefined if the cluster does not have its
 * own CA.
 */
export function currentSealKey({ identity, dataDir }: RuntimeConfig, store: StateStore): string | undefined {
	const signer = store.enrollment.get().value?.signer;
	if (identity?.authorityKey === undefined || signer === undefined) return identity?.authorityKey?.sealKey;
	return unlockSealKey(signer, signerAccess(readIdentity(dataDir) ?? identity));
}

/**
 * Returns what enrollment needs to know about other datacenters: the WAN addresses of this datacenter's servers, and
 * how to reach the primary datacenter.
 */
function createDatacenterLinks(
	{ identity, datacenter }: RuntimeConfig,
	parts: Pick<Parameters<typeof enrollmentSettings>[1], "wanMembers" | "replicationToken" | "getEnrollmentEndpoints">,
): DatacenterLinks {
	return {
		wanAddresses: () => wanAddresses(parts.wanMembers(), datacenter),
		primary() {
			if (identity?.primary === undefined) return undefined;

			const { primary, domain } = identity;
			const reachable = wanAddresses(parts.wanMembers(), primary.datacenter);
			// Fall back to the addresses in the identity file if no server of the primary datacenter is alive in the pool.
			const addresses = reachable.join.length === 0 ? primary : reachable;
			const token = parts.replicationToken();

			return {
				datacenter: { ...primary, ...addresses },
				token,
				enrollment: () => parts.getEnrollmentEndpoints(primary.datacenter),
				renew: (ca, authorities) =>
					askToRenew({ authorities, datacenter: primary.datacenter, domain }, addresses.servers, ca, token),
			};
		},
	};
}

/** Returns the addresses of a few of a datacenter's servers that are alive in the WAN pool. */
function wanAddresses(members: readonly AgentMemberRecord[], datacenter: string): WanAddresses {
	const inDatacenter = withoutOtherIncarnations(members).filter(({ tags }) => tags["dc"] === datacenter);
	return {
		join: gossipAddresses(inDatacenter),
		servers: aliveServers(serversInDatacenter(members, datacenter), "").slice(0, addressesMax),
	};
}

/** Returns the gossip addresses of a few live servers. */
export function gossipAddresses(members: readonly AgentMemberRecord[]): readonly string[] {
	return members
		.filter(({ status, tags }) => status === "alive" && tags["role"] === "consul")
		.slice(0, addressesMax)
		.map(({ address, port }) => hostPort(address, port));
}

/** Returns the names of nodes whose agents were removed, except names that another agent now uses. */
export function removedNodes({ enrollment }: StateStore): ReadonlySet<string> {
	const admissions = enrollment.admissions();
	const inUse = new Set(admissions.filter(({ isRemoved }) => !isRemoved).map(({ node }) => node));
	return new Set(admissions.map(({ node }) => node).filter((node) => !inUse.has(node)));
}

/**
 * Returns a function that checks whether a validly signed certificate must be rejected anyway, for example because its
 * agent was removed or because it belongs to a service. The function returns the reason, or undefined to accept the
 * certificate.
 */
export function createRevocationCheck(store: StateStore): (certificate: X509Certificate) => string | undefined {
	const isRemoved = (id: string | undefined) => id !== undefined && store.enrollment.admission(id)?.isRemoved === true;

	return (certificate) => {
		const { subjectAltName = "", issuer } = certificate;
		if (/URI:spiffe:\/\/[^,]*\/svc\//.test(subjectAltName))
			return "it has the certificate of a service; agents need their own";

		const nodeId = parseCertifiedNodeId(subjectAltName);
		if (isRemoved(nodeId)) return "its agent was removed from the cluster";

		const { revoked = [] } = store.enrollment.get().value ?? {};
		if (revoked.length > 0 && listIssuers(certificate).some((each) => revoked.includes(each)))
			return "its CA was revoked after being compromised";

		// The CA of another datacenter has that datacenter's ID in its name.
		const datacenterId = /^CN=disco \S+ ([\da-f-]{36})$/im.exec(issuer)?.[1];
		return isRemoved(datacenterId) ? "its datacenter was removed from the cluster" : undefined;
	};
}

/**
 * Returns the names of all CAs in the chain from a certificate to its root. Other datacenters have their own
 * intermediate CA.
 */
function listIssuers(leaf: X509Certificate): readonly string[] {
	// An agent sends all the CAs that it trusts, including those that did not sign its certificate. So collect them
	// first, and then follow only the actual issuers.
	const sent = new Set<X509Certificate>();
	for (let next = leaf.issuerCertificate; next !== undefined; next = next.issuerCertificate) sent.add(next);

	const names: string[] = [];
	for (let cursor: X509Certificate | undefined = leaf; cursor !== undefined; ) {
		const current: X509Certificate = cursor;
		names.push(current.issuer);
		cursor = [...sent].find((each) => current.checkIssued(each));
		if (cursor !== undefined) sent.delete(cursor);
	}
	return names;
}
