import { DiscoError } from "../../../lib/errors.ts";
import type { AclEndpoints, AclTokenInput, EnrollmentEndpoints } from "../../endpoints/index.ts";
import { createRemoteDnsToken } from "../../security/authorization/index.ts";
import type { AgentKind } from "../../state/index.ts";
import {
	type Admission,
	type Applicant,
	datacenterEntry,
	type IdentityTokens,
	type PrimaryDatacenter,
	parseDatacenterEntry,
} from "../identity/index.ts";
import { createAgentTokens } from "./agent-acl-tokens.ts";
import { createToolTokens } from "./tool-tokens.ts";

/** The addresses at which other datacenters can reach a datacenter's servers. */
export type WanAddresses = Pick<PrimaryDatacenter, "join" | "servers">;

/** A server's connections to the other datacenters of its cluster. */
export interface DatacenterLinks {
	/** Returns this datacenter's WAN addresses. They are empty if its servers are not in the WAN pool. */
	readonly wanAddresses: () => WanAddresses;
	/** Returns the connection to the primary datacenter, or undefined if this is the primary. */
	readonly primary: () => PrimaryConnection | undefined;
}

/** A secondary datacenter's connection to the primary. */
export interface PrimaryConnection {
	readonly datacenter: PrimaryDatacenter;
	/** The token for replicating policies, roles and tokens. */
	readonly token: string;
	/**
	 * Returns the primary datacenter's enrollment endpoints. Fails with `DATACENTER_UNKNOWN` if none of its servers is
	 * known.
	 */
	readonly enrollment: () => EnrollmentEndpoints;
	/**
	 * Requests a certificate for this datacenter's CA. This works even if the primary datacenter no longer accepts the
	 * current certificate.
	 */
	readonly renew: (ca: Applicant, trusted: readonly string[]) => Promise<Admission>;
}

/** The tokens issued to an agent or a datacenter. */
export interface CreatedTokens {
	readonly accessorIds: readonly string[];
	readonly secrets: IdentityTokens;
}

/** The policy template of the token that a datacenter uses to replicate from the primary. */
export const replicationTemplate = "disco/replication";
const localWrite = { datacenter: "", token: "" };

/**
 * Checks that a join token may be created for a new datacenter, and returns the node name (`*.NAME`) under which the
 * primary datacenter records it among its agents. Otherwise, fails with `JOIN_TOKEN_INVALID` and the reason.
 */
export function validateNewDatacenter(
	name: string,
	local: DatacenterLinks & {
		readonly datacenter: string;
		readonly uses: number;
		readonly isTaken: (node: string) => boolean;
	},
): string {
	const { datacenter, uses, isTaken } = local;
	const primary = local.primary()?.datacenter.datacenter;
	const node = datacenterEntry(name);

	if (!/^[a-z0-9_-]{1,63}$/.test(name))
		throw invalidTokenError(
			`invalid datacenter name "${name}": use 1 to 63 lowercase letters, digits, hyphens and underscores`,
		);

	if (primary !== undefined)
		throw invalidTokenError(
			`only the primary datacenter can admit other datacenters; run: disco cluster token create -datacenter=${primary} datacenter ${name}`,
		);
	if (name === datacenter) throw invalidTokenError(`this is datacenter ${name}; choose another name for the new one`);
	if (isTaken(node))
		throw invalidTokenError(
			`datacenter ${name} has already joined; to create it again, first run: disco cluster remove '${node}'`,
		);

	if (uses !== 1)
		throw invalidTokenError(
			"a datacenter's join token can be used only once; its other agents join with tokens created in that datacenter",
		);
	if (local.wanAddresses().join.length === 0)
		throw invalidTokenError(
			"this server cannot connect to other datacenters because it is not in the WAN gossip pool; set ports.serf_wan",
		);

	return node;
}

/** Creates the tokens of an agent or a datacenter. */
export async function createTokens(
	acl: AclEndpoints,
	node: string,
	{
		kind,
		datacenter,
		hasBalancer,
	}: { readonly kind: AgentKind; readonly datacenter: string; readonly hasBalancer: boolean },
): Promise<CreatedTokens> {
	if (kind === "datacenter") return createReplicationToken(node, acl);

	const { agent, dns } = await createAgentTokens(acl, node, datacenter);
	const toolTokens = [...(await createToolTokens(acl, node, hasBalancer))];
	return {
		accessorIds: [agent.accessorId, dns.accessorId, ...toolTokens.map(([, { accessorId }]) => accessorId)],
		secrets: {
			agent: agent.secretId,
			dns: dns.secretId,
			...Object.fromEntries(toolTokens.map(([tool, { secretId }]) => [tool, secretId])),
		},
	};
}

/**
 * Creates the token that a new datacenter uses to replicate policies, roles and tokens. It is global, so that it also
 * works in that datacenter.
 */
async function createReplicationToken(node: string, acl: AclEndpoints): Promise<CreatedTokens> {
	const input: AclTokenInput = {
		accessorId: "",
		secretId: "",
		name: "",
		policies: [],
		roles: [],
		serviceIdentities: [],
		nodeIdentities: [],
		description: `Replication to datacenter ${parseDatacenterEntry(node)}`,
		templatedPolicies: [{ template: replicationTemplate, name: "", datacenters: [] }],
		local: false,
	};

	const { accessorId, secretId } = await acl.setToken(input, /* isNew */ true, localWrite);
	await createRemoteDnsToken(acl);
	return { accessorIds: [accessorId], secrets: { agent: "", dns: "", replication: secretId } };
}

/** Returns the fields of the join response that are specific to a new datacenter. */
export function datacenterAdmission(
	node: string,
	primary: PrimaryDatacenter,
	tokens: CreatedTokens | undefined,
): Pick<Admission, "kind" | "datacenter" | "join" | "servers" | "primary" | "tokens"> {
	const secrets = tokens === undefined ? {} : { tokens: tokens.secrets };
	return { kind: "datacenter", datacenter: parseDatacenterEntry(node), join: [], servers: [], primary, ...secrets };
}

/**
 * Returns the `tokens` and `primary` fields of an agent's join response. `tokens` is absent on a renewal, and `primary`
 * is absent in the primary datacenter.
 */
export function tokensAndPrimary(
	kind: AgentKind,
	links: DatacenterLinks,
	tokens: CreatedTokens | undefined,
): Pick<Admission, "primary" | "tokens"> {
	const connection = links.primary();
	const secrets = tokens === undefined ? {} : { tokens: tokens.secrets };
	if (connection === undefined) return secrets;

	const { datacenter, token: replication } = connection;
	// Only servers communicate with the primary datacenter, so only they receive its addresses and the replication token.
	if (kind !== "server") return { ...secrets, primary: { ...datacenter, join: [], servers: [] } };
	if (tokens === undefined) return { primary: datacenter };
	return { primary: datacenter, tokens: { ...tokens.secrets, replication } };
}

function invalidTokenError(reason: string): DiscoError {
	return new DiscoError("JOIN_TOKEN_INVALID", reason);
}
