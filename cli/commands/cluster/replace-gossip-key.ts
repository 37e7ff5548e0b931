import { randomBytes } from "node:crypto";
import { type Client, isHttpStatus } from "../../../client/index.ts";
import { retry } from "../../../lib/async/backoff.ts";
import { keyReference } from "../../../lib/crypto/index.ts";
import { pause } from "../../../lib/env/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { nodeClock } from "../../../lib/node/index.ts";
import { listWithMore } from "../../../lib/text/lists.ts";
import { memberStatus } from "../../../protocol/api/index.ts";

/** The maximum number of polls while waiting for all agents to have the new key. */
const pollsMax = 30;
/**
 * A keyring request is retried, because a busy agent may reply too late, and an agent that has just failed still counts
 * as a member for a few seconds.
 */
const attemptsMax = 6;
const pauseMs = 1_000;
const namesMax = 5;

/**
 * Installs a new key on every agent, makes it the primary key, and removes the others. Fails before any step that would
 * cut an agent off.
 *
 * Normally the agents fetch the key from a server, so that a removed agent that is still running cannot read it. The
 * key is sent by gossip only if `byGossip` is set, or if the cluster or a member does not support fetching.
 * An error never causes this fallback.
 *
 * Returns a notice for the user if the key was sent by gossip, and otherwise undefined.
 */
export async function replaceGossipKey(client: Client, { byGossip = false } = {}): Promise<string | undefined> {
	const { operator, membership } = client;
	const reason = byGossip ? "-by-gossip was given" : await withRetries(() => findReasonToUseGossip(client));

	const localKey = randomBytes(32).toString("base64");
	const key = await withRetries(async () => {
		// Unless the key is sent by gossip, the leader creates it and returns only a reference. Each attempt requests a new
		// key, because only the server that created a key has it, and the leader may have changed.
		const next = reason === undefined ? (await membership.createGossipKey()).Reference : localKey;
		await operator.installKey(next);
		return next;
	});
	await waitForAllAgents(operator, key, "Keys");

	await withRetries(() => operator.useKey(key));
	await waitForAllAgents(operator, key, "PrimaryKeys");

	const rings = await withRetries(() => operator.keyrings());
	const oldKeys = new Set(
		rings.flatMap(({ Keys: keys }) => Object.keys(keys ?? {})).filter((each) => !isSameKey(each, key)),
	);
	for (const each of oldKeys) await withRetries(() => operator.removeKey(each));

	return reason === undefined ? undefined : `The new gossip key was sent by gossip, because ${reason}.`;
}

/** Returns why the agents cannot fetch a key from a server, or undefined if they can. */
async function findReasonToUseGossip({ agent, catalog, membership }: Client): Promise<string | undefined> {
	const { Config: config } = await agent.self();
	const members = [...(await agent.members()), ...(config.Server ? await agent.members({ wan: true }) : [])];
	const consulMembers = members.filter(
		({ Status, Tags }) => Status === memberStatus.alive && !Tags["build"]?.endsWith(":disco"),
	);

	const localAgents = await membership.agents().catch((error: unknown) => {
		if (isHttpStatus(error, 404)) return undefined;
		// Consul's servers do not support this request, so an error is expected if there is one. All servers have the
		// role "consul".
		if (consulMembers.some(({ Tags }) => Tags["role"] === "consul")) return [];
		throw error;
	});
	if (localAgents === undefined) return "this cluster was not created with disco cluster init";

	const otherDatacenters = (await catalog.datacenters()).filter((datacenter) => datacenter !== config.Datacenter);
	// The key is replaced in all datacenters, but gossip shows only the servers of the other ones, so query their lists
	// of agents. An error can be ignored here, because an unreachable datacenter makes the rotation itself fail.
	const agentLists = await Promise.all(
		otherDatacenters.map((datacenter) => membership.agents({ datacenter }).catch(() => [])),
	);
	const remoteAgents = agentLists.flat();

	// Ignore removed agents. Otherwise, one could claim to be Consul in order to receive the key by gossip.
	const removedIds = new Set([...localAgents, ...remoteAgents].filter(({ Removed }) => Removed).map(({ ID }) => ID));
	const consulNames = [
		...consulMembers.filter(({ Tags }) => !removedIds.has(Tags["id"] ?? "")).map(({ Name }) => Name),
		...remoteAgents.filter(({ Consul, Removed }) => Consul && !Removed).map(({ Node }) => Node),
	];
	if (consulNames.length === 0) return undefined;

	return `these agents run Consul: ${listWithMore(consulNames, namesMax)}`;
}

/**
 * Retries a keyring request until all agents have replied. Repeating a change has no effect on agents that have already
 * applied it.
 */
function withRetries<Result>(request: () => Promise<Result>): Promise<Result> {
	return retry(request, { clock: nodeClock, pauseMs, mayRetry: (_, failures) => failures < attemptsMax });
}

/** Waits until every agent has installed the key (`Keys`), or uses it as its primary key (`PrimaryKeys`). */
async function waitForAllAgents(
	operator: Client["operator"],
	key: string,
	field: "Keys" | "PrimaryKeys",
): Promise<void> {
	for (let attempt = 0; ; attempt++) {
		const rings = await withRetries(() => operator.keyrings());
		const countAgents = (ring: (typeof rings)[number]) =>
			Object.entries(ring[field] ?? {}).reduce((sum, [each, count]) => sum + (isSameKey(each, key) ? count : 0), 0);
		if (rings.every((ring) => countAgents(ring) >= ring.NumNodes)) return;

		if (attempt >= pollsMax)
			throw new DiscoError(
				"KEY_NOT_EVERYWHERE",
				"some agents do not have the new key; the old one still works. Run the same command again when all agents are reachable",
			);
		await pause(pauseMs, nodeClock);
	}
}

/** Returns whether a key from a keyring equals `keyOrReference`, which is either a key or a reference to one. */
function isSameKey(listed: string, keyOrReference: string): boolean {
	return (
		listed === keyOrReference ||
		Buffer.from(keyReference(Buffer.from(listed, "base64"))).toString("base64") === keyOrReference
	);
}
