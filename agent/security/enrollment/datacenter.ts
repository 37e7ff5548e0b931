import { DiscoError } from "../../../lib/errors.ts";
import type { AclEndpoints, AclTokenInput, EnrollmentEndpoints } from "../../endpoints/index.ts";
import type { AgentKind } from "../../state/index.ts";
import { createDnsElsewhere } from "../authorization/index.ts";
import {
	type Admission,
	type Applicant,
	datacenterEntry,
	datacenterOfEntry,
	type IdentityTokens,
	type PrimaryDatacenter,
} from "../identity/index.ts";
import { createAgentTokens } from "./agent-acl-tokens.ts";
import { createToolTokens } from "./tool-tokens.ts";

/** Addresses at which the servers of a datacenter can be reached from others. */
export type WanAddresses = Pick<PrimaryDatacenter, "join" | "servers">;

/** The connections of a server with the other datacenters of its cluster. */
export interface EnrollmentElsewhere {
	/** Returns how this datacenter can be reached; without addresses if its servers are not in the WAN pool. */
	readonly own: () => WanAddresses;
	/** Returns undefined in the primary datacenter. */
	readonly primary: () => PrimaryConnection | undefined;
}

/** How another datacenter reaches the primary one. */
export interface PrimaryConnection {
	readonly datacenter: PrimaryDatacenter;
	/** The token for copying policies, roles and tokens. */
	readonly token: string;
	/** Fails with `DATACENTER_UNKNOWN`. */
	readonly enrollment: () => EnrollmentEndpoints;
	/** Gets a certificate for this datacenter's authority. It also works if the primary datacenter does not accept the present one any more. */
	readonly renew: (ca: Applicant, trusted: readonly string[]) => Promise<Admission>;
}

/** The tokens that an agent or a datacenter gets. */
export interface CreatedTokens {
	readonly accessorIds: readonly string[];
	readonly secrets: IdentityTokens;
}

/** Rights of the token with which a datacenter copies from the primary one. */
export const replicationTemplate = "disco/replication";
const own = { datacenter: "", token: "" };

/** Returns the node name of the record of a new datacenter. Fails with `JOIN_TOKEN_INVALID`, which says why it cannot be created. */
export function newDatacenterEntry(
	name: string,
	here: EnrollmentElsewhere & {
		readonly datacenter: string;
		readonly uses: number;
		readonly isTaken: (node: string) => boolean;
	},
): string {
	const { datacenter, uses, isTaken } = here;
	const primary = here.primary()?.datacenter.datacenter;
	const node = datacenterEntry(name);
	if (!/^[a-z0-9_-]{1,63}$/.test(name))
		throw invalid(
			`the datacenter's name "${name}" is not 1 to 63 lowercase letters, digits, hyphens and underscores; choose another one`,
		);
	if (primary !== undefined)
		throw invalid(
			`only the primary datacenter admits others; run: disco cluster token create -datacenter=${primary} datacenter ${name}`,
		);
	if (name === datacenter) throw invalid(`this is datacenter ${name}; choose another name for the new one`);
	if (isTaken(node))
		throw invalid(
			`datacenter ${name} has joined already; to create it again, first run: disco cluster remove '${node}'`,
		);
	if (uses !== 1)
		throw invalid("the join token of a datacenter can be used once; its other agents join with its own tokens");
	if (here.own().join.length === 0)
		throw invalid("this server does not connect to other datacenters; set ports.serf_wan");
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
	const ofTools = [...(await createToolTokens(acl, node, hasBalancer))];
	return {
		accessorIds: [agent.accessorId, dns.accessorId, ...ofTools.map(([, { accessorId }]) => accessorId)],
		secrets: {
			agent: agent.secretId,
			dns: dns.secretId,
			...Object.fromEntries(ofTools.map(([tool, { secretId }]) => [tool, secretId])),
		},
	};
}

/** Creates the token with which a new datacenter copies policies, roles and tokens. It is global, so that it also works there. */
async function createReplicationToken(node: string, acl: AclEndpoints): Promise<CreatedTokens> {
	const input: AclTokenInput = {
		accessorId: "",
		secretId: "",
		name: "",
		policies: [],
		roles: [],
		serviceIdentities: [],
		nodeIdentities: [],
		description: `Replication to datacenter ${datacenterOfEntry(node)}`,
		templatedPolicies: [{ template: replicationTemplate, name: "", datacenters: [] }],
		local: false,
	};
	const { accessorId, secretId } = await acl.setToken(input, true, own);
	await createDnsElsewhere(acl);
	return { accessorIds: [accessorId], secrets: { agent: "", dns: "", replication: secretId } };
}

/** Returns the parts of an admission that only datacenters get. */
export function datacenterAdmission(
	node: string,
	primary: PrimaryDatacenter,
	tokens: CreatedTokens | undefined,
): Pick<Admission, "kind" | "datacenter" | "join" | "servers" | "primary" | "tokens"> {
	const secrets = tokens === undefined ? {} : { tokens: tokens.secrets };
	return { kind: "datacenter", datacenter: datacenterOfEntry(node), join: [], servers: [], primary, ...secrets };
}

/** Returns the tokens of an agent's admission, and outside of the primary datacenter what the agent needs to know about that one. */
export function primaryAdmission(
	kind: AgentKind,
	elsewhere: EnrollmentElsewhere,
	tokens: CreatedTokens | undefined,
): Pick<Admission, "primary" | "tokens"> {
	const found = elsewhere.primary();
	const secrets = tokens === undefined ? {} : { tokens: tokens.secrets };
	if (found === undefined) return secrets;
	const { datacenter, token: replication } = found;
	if (kind !== "server") return { ...secrets, primary: { ...datacenter, join: [], servers: [] } };
	return { primary: datacenter, ...(tokens === undefined ? {} : { tokens: { ...tokens.secrets, replication } }) };
}

function invalid(why: string): DiscoError {
	return new DiscoError("JOIN_TOKEN_INVALID", why);
}
