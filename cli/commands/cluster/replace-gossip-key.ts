import { randomBytes } from "node:crypto";
import { type Client, isHttpStatus } from "../../../client/index.ts";
import { keyReference } from "../../../lib/crypto/index.ts";
import { pause } from "../../../lib/env/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { nodeClock } from "../../../lib/node/index.ts";

const pollsMax = 30;
/** A busy agent may reply too late, and one that has just failed still counts as a member for a few seconds. */
const attemptsMax = 6;
const pauseMs = 1_000;
const namesMax = 5;
/** Matches the `build` tag of agents that can fetch a key. Since 0.2.0, the tag contains disco's own version. */
const fetchingBuild = /^[^:]+:\d[^:]*:disco$/;

/**
 * Installs a new key on every agent, makes it the primary key, and removes the others. Stops before any step that would
 * cut an agent off.
 *
 * The agents fetch the key from a server, so that a removed agent that is still running cannot read it. The key is sent
 * by gossip only with `byGossip`, or if the cluster or a member's version does not support fetching; the result is then
 * a sentence that explains why. An error never causes this fallback.
 */
export async function replaceGossipKey(client: Client, { byGossip = false } = {}): Promise<string | undefined> {
	const { operator, membership } = client;
	const reason = byGossip ? "-by-gossip was given" : await withRetries(() => reasonForGossip(client));

	const ownKey = randomBytes(32).toString("base64");
	const key = await withRetries(async () => {
		// Each attempt needs a new key, because only the server that created a key has it, and the leader may have changed.
		const next = reason === undefined ? (await membership.createGossipKey()).Reference : ownKey;
		await operator.installKey(next);
		return next;
	});
	await waitForAllAgents(operator, key, "Keys");

	await withRetries(() => operator.useKey(key));
	await waitForAllAgents(operator, key, "PrimaryKeys");

	const rings = await withRetries(() => operator.keyrings());
	const old = new Set(
		rings.flatMap(({ Keys: keys }) => Object.keys(keys ?? {})).filter((each) => !isSameKey(each, key)),
	);
	for (const each of old) await withRetries(() => operator.removeKey(each));

	return reason === undefined ? undefined : `The new gossip key was sent by gossip, because ${reason}.`;
}

/** Returns why the agents cannot fetch a key from a server, or undefined if they can. */
async function reasonForGossip({ agent, catalog, membership }: Client): Promise<string | undefined> {
	const { Config: config } = await agent.self();
	const members = [...(await agent.members()), ...(config.Server ? await agent.members({ wan: true }) : [])];
	const olderMembers = members.filter(({ Status, Tags }) => Status === 1 && !fetchingBuild.test(Tags["build"] ?? ""));

	const localAgents = await membership.agents().catch((error: unknown) => {
		if (isHttpStatus(error, 404)) return undefined;
		// Older servers do not support the request.
		if (olderMembers.some(({ Tags }) => Tags["role"] === "consul")) return [];
		throw error;
	});
	if (localAgents === undefined) return "this cluster was not created with disco cluster init";

	const others = (await catalog.datacenters()).filter((datacenter) => datacenter !== config.Datacenter);
	// Keys are replaced in all datacenters, but gossip shows only their servers. An error can be ignored here, because an
	// unreachable datacenter makes the rotation itself fail.
	const lists = await Promise.all(others.map((datacenter) => membership.agents({ datacenter }).catch(() => [])));
	const remoteAgents = lists.flat();

	// A removed agent can claim any version.
	const removed = new Set([...localAgents, ...remoteAgents].filter(({ Removed }) => Removed).map(({ ID }) => ID));
	const older = [
		...olderMembers.filter(({ Tags }) => !removed.has(Tags["id"] ?? "")).map(({ Name }) => Name),
		...remoteAgents.filter(({ Consul, Removed }) => Consul && !Removed).map(({ Node }) => Node),
	];
	if (older.length === 0) return undefined;

	const more = older.length > namesMax ? ` and ${older.length - namesMax} more` : "";
	return `these agents run Consul or disco 0.1.0: ${older.slice(0, namesMax).join(", ")}${more}`;
}

/**
 * Retries a keyring request until all agents have replied. Repeating a change has no effect on agents that have already
 * applied it.
 */
async function withRetries<Result>(request: () => Promise<Result>): Promise<Result> {
	for (let attempt = 1; ; attempt++) {
		try {
			return await request();
		} catch (error) {
			if (attempt === attemptsMax) throw error;
			await pause(pauseMs, nodeClock);
		}
	}
}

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

/** Returns whether a key in a list is the wanted one, which may be given by its reference. */
function isSameKey(listed: string, wanted: string): boolean {
	return listed === wanted || Buffer.from(keyReference(Buffer.from(listed, "base64"))).toString("base64") === wanted;
}
