import { type Client, isHttpStatus } from "../../../client/index.ts";
import type { RaftServer } from "../../../lib/api/index.ts";
import { pause } from "../../../lib/env/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { runCommand } from "../../../lib/process/run-command.ts";
import {
	assertSameLeader,
	findReachableServers,
	leaderChangedError,
	readLogEnd,
	stopOrder,
	waitUntilFrozen,
	waitUntilStopped,
} from "./freeze.ts";
import type { Migration } from "./migration.ts";
import { assertSeparate, forgetOldLeader, forgetOldServers, reportMissing } from "./pools.ts";
import { gossipAddress, parseHost, productName, type Side } from "./side.ts";

const pollMs = 50;
/** How long the user has to stop the servers. */
const waitMsMax = 600_000;
const stopMsMax = 120_000;
/** How long the new servers have to elect a leader and replicate the state. */
const newServersMsMax = 30_000;
const retryMs = 200;
const joinMsMax = 10_000;
/** How long the agents have to appear in the new servers' member list. */
const joinedMsMax = 60_000;

/**
 * Migrates the datacenter. Until the old leader is stopped, the user can roll back by restarting the other old servers.
 */
export async function runMigration(migration: Migration): Promise<void> {
	const { from, print } = migration;
	const others = from.servers.filter(({ Node }) => Node !== from.node);
	const oldLeader = from.servers.filter(({ Node }) => Node === from.node);
	const rollbackAdvice = `start ${productName(from)} on ${formatServers(others)} again`;

	let hasStopped = false;
	let frozenMs: number;
	try {
		await assertSameLeader(migration);
		await prepare(migration);

		if (others.length > 0)
			print(`If this command is interrupted before the new servers accept writes, ${rollbackAdvice}.\n`);
		hasStopped = others.length > 0;
		frozenMs = await freezeAndCopy(migration, others);
		await joinAgents(migration);
	} catch (error) {
		const first = hasStopped ? `Now ${rollbackAdvice}. ` : "";
		print(
			`The migration failed, but nothing is lost. ${first}Empty the data directories of the new servers before you try again.\n`,
		);
		throw error;
	}

	try {
		await forgetOldServers(migration);
		const reached = await findReachableServers(migration, oldLeader);
		await stopServers(migration, oldLeader);
		if (migration.stopCommand === undefined)
			await waitUntil("the old leader to stop", migration, () => isStopped(migration));

		// The old leader holds on to writes that other agents have sent it until its port closes, so only then can all
		// writers continue.
		await waitUntilStopped(migration, reached);
		print(`Programs can write again after ${((migration.clock.monotonicMs() - frozenMs) / 1000).toFixed(1)} s.\n`);
	} catch (error) {
		print(
			`The new servers are in use. Stop ${productName(from)} on ${formatServers(oldLeader)}, and do not start the other old servers again.\n`,
		);
		throw error;
	}

	await waitForAgents(migration);
	await forgetOldLeader(migration);
}

/**
 * Stops the other old servers and copies the final state. Returns the time at which writes were interrupted. Fails if
 * the old leader may be missing the latest writes.
 */
async function freezeAndCopy(migration: Migration, others: readonly RaftServer[]): Promise<number> {
	const { from, clock } = migration;
	if (others.length === 0) {
		const startMs = clock.monotonicMs();
		await migration.keep((await copy(migration)).snapshot);
		return startMs;
	}

	const reached = await findReachableServers(migration, others);
	const isReached = (server: RaftServer) => reached.includes(server);
	const { first, last } = stopOrder(from.servers, from.node);
	await stopServers(migration, first);
	await waitUntilStopped(migration, first.filter(isReached));

	const { term } = await readLogEnd(migration);
	if ((await assertSameLeader(migration)) === "") throw leaderChangedError(from);

	const frozenMs = clock.monotonicMs();
	await stopServers(migration, last);
	await waitUntilStopped(migration, last.filter(isReached));

	// The old leader steps down within 2.5 s. Its state usually does not change in that time, so this copy is usually the
	// final one.
	const [early] = await Promise.all([copy(migration), waitUntilFrozen(migration, { others, reached })]);
	const end = await readLogEnd(migration);
	if (end.term !== term) throw leaderChangedError(from);

	const { snapshot } = early.index === end.appliedIndex ? early : await copy(migration);
	await migration.keep(snapshot);
	return frozenMs;
}

/** Stops servers with the user's command, or asks the user to do it. */
async function stopServers(
	{ from, stopCommand, print, environment }: Migration,
	servers: readonly RaftServer[],
): Promise<void> {
	if (servers.length === 0) return;
	if (stopCommand === undefined) {
		print(
			`Now stop ${productName(from)} on ${formatServers(servers)}, with SIGTERM or SIGKILL and not with "leave".\n`,
		);
		return;
	}

	const results = await Promise.allSettled(
		servers.map(({ Node, Address }) =>
			runCommand(
				{ argv: ["sh", "-c", stopCommand] },
				// Pass the names in the environment, because the shell would interpret them if they were part of the command.
				{
					environment: { ...environment, NODE: Node, ADDRESS: parseHost(Address) },
					timeoutMs: stopMsMax,
					capture: true,
				},
			),
		),
	);
	for (const result of results) if (result.status === "rejected") throw result.reason;
}

async function isStopped({ fromClient }: Migration): Promise<boolean> {
	return fromClient.status.leader().then(
		() => false,
		() => true,
	);
}

/**
 * Copies the state once while writes continue, so that nothing has been stopped yet if the new servers cannot restore
 * it. This also speeds up the second copy, because all the code that it needs is then loaded and compiled.
 */
async function prepare(migration: Migration): Promise<void> {
	await restore(migration, [migration.toClient, migration.movedClient], (await save(migration)).snapshot);
	// The agent that we query may be a follower, which receives the migrated tokens later than the leader.
	await withRetries(migration, () => migration.movedClient.agent.members());
}

/** A snapshot of the old leader, and the index of the newest entry in it. */
interface SavedSnapshot {
	readonly snapshot: Uint8Array;
	readonly index: string | undefined;
}

/** Copies the old leader's state. Must run after `prepare`, which has replaced the new servers' tokens. */
async function copy(migration: Migration): Promise<SavedSnapshot> {
	const saved = await save(migration);
	await restore(migration, [migration.movedClient], saved.snapshot);
	return saved;
}

async function save({ from, to, fromClient }: Migration): Promise<SavedSnapshot> {
	const format = !from.isConsul && to.isConsul ? ({ format: "consul-before-join" } as const) : {};
	const response = await fromClient.snapshot.save({ stale: true, ...format });

	const pieces: Buffer[] = [];
	for await (const piece of response.body) pieces.push(piece);
	const index = response.headers["x-consul-index"];
	return { snapshot: Buffer.concat(pieces), index: typeof index === "string" ? index : undefined };
}

/**
 * Restores a snapshot, alternating between the clients until one has a valid token. An attempt can replace the tokens
 * even though it seems to fail, if the leader changes meanwhile. No agent writes to the new servers yet.
 */
async function restore(migration: Migration, clients: readonly Client[], snapshot: Uint8Array): Promise<void> {
	let attempt = 0;
	await withRetries(migration, async () => {
		const client = clients[attempt++ % clients.length] as Client;
		await assertSeparate(migration, client);
		await client.snapshot.restore(snapshot, { timeoutMs: 0 });
	});
}

/**
 * Retries a request while the new servers have no leader, which happens on busy machines, or do not know the migrated
 * tokens yet.
 */
async function withRetries<Result>({ clock }: Migration, request: () => Promise<Result>): Promise<Result> {
	const endMs = clock.monotonicMs() + newServersMsMax;
	for (;;) {
		try {
			return await request();
		} catch (error) {
			const isTransient = isHttpStatus(error, 500) || isHttpStatus(error, 403);
			if (!isTransient || clock.monotonicMs() > endMs) throw error;
			await pause(retryMs, clock);
		}
	}
}

/**
 * Joins the new servers to every agent, because a small pool gossips each update only a few times, and to the servers
 * of other datacenters. Rejoining the other new servers exchanges member lists, so that all of them learn about the
 * agents.
 */
async function joinAgents(migration: Migration): Promise<void> {
	const { from, to, print } = migration;
	const failed: string[] = [];
	const joinAll = (members: Side["clients"], wan: boolean) =>
		Promise.all(members.map((each) => join(migration, gossipAddress(each), wan).catch(() => failed.push(each.Name))));

	await joinAll(from.clients, false);
	if (failed.length === from.clients.length && failed.length > 0)
		throw new DiscoError("AGENTS_UNREACHABLE", "the new servers cannot reach any of the agents");
	print(`The new servers accept writes. Agents that still use ${from.node} will wait until it is stopped.\n`);

	await Promise.all(to.joinAddresses.map((address) => join(migration, address, false).catch(() => undefined)));
	await joinAll(from.remoteServers, true);
	if (failed.length > 0)
		print(`These agents did not respond, and will learn about the new servers through gossip: ${failed.join(", ")}\n`);
}

async function join({ movedClient, clock }: Migration, address: string, wan: boolean): Promise<void> {
	const endMs = clock.monotonicMs() + joinMsMax;
	for (;;) {
		try {
			return await movedClient.agent.join(address, { wan, timeoutMs: joinMsMax });
		} catch (error) {
			// A follower receives the migrated tokens a moment after the leader.
			if (!isHttpStatus(error, 403) || clock.monotonicMs() > endMs) throw error;
			await pause(pollMs, clock);
		}
	}
}

async function waitForAgents(migration: Migration): Promise<void> {
	const { from, movedClient, clock, print } = migration;
	const endMs = clock.monotonicMs() + joinedMsMax;

	for (;;) {
		const members = await movedClient.agent.members();
		const alive = new Set(members.filter(({ Status }) => Status === 1).map(({ Name }) => Name));
		const missing = from.clients.filter(({ Name }) => !alive.has(Name)).map(({ Name }) => Name);
		if (missing.length === 0) return;

		if (clock.monotonicMs() > endMs) {
			print(
				`These agents have not joined the new servers: ${missing.join(", ")}. Restart them with the new retry_join.\n`,
			);
			await reportMissing(migration, missing);
			return;
		}
		await pause(pollMs, clock);
	}
}

async function waitUntil(what: string, { clock }: Migration, isTrue: () => Promise<boolean>): Promise<void> {
	const endMs = clock.monotonicMs() + waitMsMax;
	while (!(await isTrue())) {
		if (clock.monotonicMs() > endMs) throw new DiscoError("MIGRATION_TIMEOUT", `waited too long for ${what}`);
		await pause(pollMs, clock);
	}
}

function formatServers(servers: readonly RaftServer[]): string {
	return servers.map(({ Node, Address }) => `${Node} (${parseHost(Address)})`).join(" and ");
}
