import { existsSync, readFileSync } from "node:fs";
import { type Client, createClient, isClientError } from "../client/index.ts";
import { findBalancers, mergeRoutes } from "../protocol/routes/index.ts";
import { agentAddress } from "./child.ts";

export const agentDir = "/data/agent";
/**
 * Returns the path of a file that `disco cluster init` and `join` write (docs/reference/security.md). They
 * write the identity last, so once it exists, the other files do too.
 */
export const clusterFile = (name: string) => `${agentDir}/cluster/${name}`;
const identityFile = clusterFile("identity.json");

const timeoutMs = 3_000;

/** Returns whether the agent has created or joined a cluster with this volume. */
export function hasIdentity(): boolean {
	return existsSync(identityFile);
}

export function readNodeName(): string {
	return (JSON.parse(readFileSync(identityFile, "utf8")) as { readonly node: string }).node;
}

/**
 * Returns the address at which other agents reach this one, or undefined until the agent responds and recognizes the
 * tools' tokens.
 */
export async function fetchAgentAddress(): Promise<string | undefined> {
	const members = await queryAgent((client, signal) => client.agent.members({ signal }));
	const name = members && readNodeName();
	return members?.find(({ Name }) => Name === name)?.Addr;
}

export async function hasLeader(): Promise<boolean> {
	return Boolean(await queryAgent((client, signal) => client.status.leader({ signal })));
}

/** Returns the internal names that the cluster's balancers serve. The set is empty while the agent is not ready. */
export async function fetchInternalNames(): Promise<ReadonlySet<string>> {
	const tools = await queryAgent((client, signal) => client.consumers.tools({ signal }), "balancer.token");
	const routes = mergeRoutes(findBalancers(tools ?? []));
	return new Set(routes.flatMap(({ Address }) => /[\w.-]+\.internal(?![\w.-])/.exec(Address) ?? []));
}

/** Runs a call against the local agent. Returns undefined if the agent is not ready. */
async function queryAgent<Result>(
	call: (client: Client, signal: AbortSignal) => Promise<Result>,
	tokenName = "template.token",
): Promise<Result | undefined> {
	if (!hasIdentity()) return undefined;

	const client = createClient({ address: agentAddress, tokenFile: clusterFile(tokenName) });
	try {
		return await call(client, AbortSignal.timeout(timeoutMs));
	} catch (error) {
		// The error need not be logged here, because the agent itself logs why it is not ready.
		if (isClientError(error)) return undefined;
		throw error;
	} finally {
		client.close();
	}
}
