import { type Client, isHttpStatus } from "../../../client/index.ts";
import { retry } from "../../../lib/async/backoff.ts";
import { ByteQueue } from "../../../lib/collections/byte-queue.ts";
import { pause } from "../../../lib/env/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { runCommand } from "../../../lib/process/run-command.ts";
import { memberStatus, type RaftServer } from "../../../protocol/api/index.ts";
import {
	assertSameLeader,
	findReachableServers,
	leaderChangedError,
	planStopOrder,
	readLogEnd,
	waitUntilFrozen,
	waitUntilStopped,
} from "./freeze.ts";
import type { Migration } from "./migration.ts";
import { assertPoolsSeparate, forgetOldLeader, forgetOldServers, markMissingAgentsFailed } from "./pools.ts";
import { gossipAddress, parseHost, productName, type Side } from "./side.ts";

const pollMs = 50;
/** How long the user has to stop the servers. */
const manualStopTimeoutMs = 600_000;
/** How long the user's stop command may run. */
const stopCommandTimeoutMs = 120_000;
/** How long the new servers have to elect a leader and replicate the state. */
const newServersTimeoutMs = 30_000;
const retryMs = 200;
const joinTimeoutMs = 10_000;
/** How long the agents have to appear in the new servers' member list. */
const membershipTimeoutMs = 60_000;

/**
 * Migrates the datacenter. It stops all old servers except the leader, which freezes their state, copies that state to
 * the new servers, joins the agents to the new servers, and finally stops the old leader.
 *
 * Until the old leader is stopped, the user can roll back by restarting the other old servers.
 */
export async function runMigration(migration: Migration): Promise<void> {
	const { from, print } = migration;
	const others = from.servers.filter(({ Node }) => Node !== from.node);
	const oldLeader = from.servers.filter(({ Node }) => Node === from.node);
	const rollbackAdvice = `start ${productName(from)} on ${formatServers(others)} again`;

	let mayHaveStoppedServers = false;
	let frozenAtMs: number;
	try {
		await assertSameLeader(migration);
		await makeTrialCopy(migration);

		if (others.length > 0)
			print(`If this command is interrupted before the new servers accept writes, ${rollbackAdvice}.\n`);
		mayHaveStoppedServers = others.length > 0;
		frozenAtMs = await freezeAndCopy(migration, others);
		await joinAgents(migration);
	} catch (error) {
		const rollbackStep = mayHaveStoppedServers ? `Now ${rollbackAdvice}. ` : "";
		print(
			`The migration failed, but nothing is lost. ${rollbackStep}Empty the data directories of the new servers before you try again.\n`,
		);
		throw error;
	}

	try {
		await forgetOldServers(migration);
		const reached = await findReachableServers(migration, oldLeader);
		await stopServers(migration, oldLeader);
		if (migration.stopCommand === undefined)
			await waitUntil("the old leader to stop", migration, () => isOldLeaderStopped(migration));

		// Writes that other agents have sent to the old leader hang until its port closes, so only then can all writers
		// continue.
		await waitUntilStopped(migration, reached);
		print(
			`Programs can write again after a pause of ${((migration.clock.monotonicMs() - frozenAtMs) / 1000).toFixed(1)} s.\n`,
		);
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
	// A single server cannot be made to lose its quorum, so its state is copied while it still accepts writes.
	if (others.length === 0) {
		const startMs = clock.monotonicMs();
		await migration.keep((await copyState(migration)).snapshot);
		return startMs;
	}

	const reached = await findReachableServers(migration, others);
	const isReached = (server: RaftServer) => reached.includes(server);
	const { first, last } = planStopOrder(from.servers, from.node);
	await stopServers(migration, first);
	await waitUntilStopped(migration, first.filter(isReached));

	// Remember the term, to verify afterwards that no other server became the leader in the meantime.
	const { term } = await readLogEnd(migration);
	if ((await assertSameLeader(migration)) === "") throw leaderChangedError(from);

	const frozenAtMs = clock.monotonicMs();
	await stopServers(migration, last);
	await waitUntilStopped(migration, last.filter(isReached));

	// Start copying while waiting for the old leader to step down, which takes up to 2.5 s. Its state rarely changes in
	// that time, so a second copy is usually not needed.
	const [earlyCopy] = await Promise.all([copyState(migration), waitUntilFrozen(migration, { others, reached })]);
	const logEnd = await readLogEnd(migration);
	if (logEnd.term !== term) throw leaderChangedError(from);

	const { snapshot } = earlyCopy.index === logEnd.appliedIndex ? earlyCopy : await copyState(migration);
	await migration.keep(snapshot);
	return frozenAtMs;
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
					timeoutMs: stopCommandTimeoutMs,
					capture: true,
				},
			),
		),
	);
	for (const result of results) if (result.status === "rejected") throw result.reason;
}

/** Returns whether the old leader's HTTP API has stopped responding. */
async function isOldLeaderStopped({ fromClient }: Migration): Promise<boolean> {
	return fromClient.status.leader().then(
		() => false,
		() => true,
	);
}

/**
 * Makes a trial copy of the state while writes continue. If the new servers cannot restore it, the migration fails
 * before any server has been stopped. This also speeds up the final copy, because all the code that it needs is then
 * loaded and compiled.
 */
async function makeTrialCopy(migration: Migration): Promise<void> {
	await restoreSnapshot(
		migration,
		[migration.toClient, migration.movedClient],
		(await saveSnapshot(migration)).snapshot,
	);
	// Wait until the agent accepts the migrated token. It may be a follower, which receives the tokens later than the
	// leader.
	await withRetries(migration, () => migration.movedClient.agent.members());
}

/** A snapshot of the old leader, and the index of the newest entry in it. */
interface SavedSnapshot {
	readonly snapshot: Uint8Array;
	readonly index: string | undefined;
}

/**
 * Copies the old leader's state to the new servers. Must run after `makeTrialCopy`, which has replaced the new servers'
 * tokens with the old ones.
 */
async function copyState(migration: Migration): Promise<SavedSnapshot> {
	const saved = await saveSnapshot(migration);
	await restoreSnapshot(migration, [migration.movedClient], saved.snapshot);
	return saved;
}

async function saveSnapshot({ from, to, fromClient }: Migration): Promise<SavedSnapshot> {
	// Consul cannot read disco's snapshot format. The snapshot is read with `stale`, because the old leader may have
	// stepped down.
	const format = !from.isConsul && to.isConsul ? ({ format: "consul-before-join" } as const) : {};
	const response = await fromClient.snapshot.save({ stale: true, ...format });

	const chunks = new ByteQueue();
	for await (const chunk of response.body) chunks.push(chunk);
	const index = response.headers["x-consul-index"];
	return { snapshot: chunks.takeAll(), index: typeof index === "string" ? index : undefined };
}

/**
 * Restores a snapshot on the new servers. Retries alternate between the clients, because it is not known which token is
 * valid: if the leader changes during an attempt, that attempt can replace the tokens even though it seems to fail.
 * Restoring twice is safe, because no agent writes to the new servers yet.
 */
async function restoreSnapshot(migration: Migration, clients: readonly Client[], snapshot: Uint8Array): Promise<void> {
	let attempt = 0;
	await withRetries(migration, async () => {
		const client = clients[attempt++ % clients.length] as Client;
		await assertPoolsSeparate(migration, client);
		await client.snapshot.restore(snapshot, { timeoutMs: 0 });
	});
}

/**
 * Retries a request while the new servers have no leader, which happens on busy machines, or do not know the migrated
 * tokens yet.
 */
function withRetries<Result>({ clock }: Migration, request: () => Promise<Result>): Promise<Result> {
	const deadlineMs = clock.monotonicMs() + newServersTimeoutMs;
	const mayRetry = (error: unknown) =>
		(isHttpStatus(error, 500) || isHttpStatus(error, 403)) && clock.monotonicMs() <= deadlineMs;
	return retry(request, { clock, pauseMs: retryMs, mayRetry });
}

/**
 * Connects the new servers to the client agents and to the servers of other datacenters. Each agent is joined directly,
 * because a small pool gossips each update only a few times, so an agent could miss it. The other new servers are then
 * rejoined, which exchanges member lists, so that all of them learn about the agents.
 */
async function joinAgents(migration: Migration): Promise<void> {
	const { from, to, print } = migration;
	const failed: string[] = [];
	const joinAll = (members: Side["clients"], pool: { readonly wan: boolean }) =>
		Promise.all(
			members.map((each) => joinAddress(migration, gossipAddress(each), pool).catch(() => failed.push(each.Name))),
		);

	await joinAll(from.clients, { wan: false });
	if (failed.length === from.clients.length && failed.length > 0)
		throw new DiscoError("AGENTS_UNREACHABLE", "the new servers cannot reach any of the agents");
	print(`The new servers accept writes. Agents that still use ${from.node} will wait until it is stopped.\n`);

	await Promise.all(
		to.joinAddresses.map((address) => joinAddress(migration, address, { wan: false }).catch(() => undefined)),
	);
	await joinAll(from.remoteServers, { wan: true });
	if (failed.length > 0)
		print(`These agents did not respond, and will learn about the new servers through gossip: ${failed.join(", ")}\n`);
}

async function joinAddress(
	{ movedClient, clock }: Migration,
	address: string,
	{ wan }: { readonly wan: boolean },
): Promise<void> {
	const deadlineMs = clock.monotonicMs() + joinTimeoutMs;
	for (;;) {
		try {
			return await movedClient.agent.join(address, { wan, timeoutMs: joinTimeoutMs });
		} catch (error) {
			// Retry a 403, because a follower receives the migrated tokens a moment after the leader.
			if (!isHttpStatus(error, 403) || clock.monotonicMs() > deadlineMs) throw error;
			await pause(pollMs, clock);
		}
	}
}

/**
 * Waits until every client agent is alive in the new servers' member list, and reports the agents that never appear.
 */
async function waitForAgents(migration: Migration): Promise<void> {
	const { from, movedClient, clock, print } = migration;
	const deadlineMs = clock.monotonicMs() + membershipTimeoutMs;

	for (;;) {
		const members = await movedClient.agent.members();
		const alive = new Set(members.filter(({ Status }) => Status === memberStatus.alive).map(({ Name }) => Name));
		const missing = from.clients.filter(({ Name }) => !alive.has(Name)).map(({ Name }) => Name);
		if (missing.length === 0) return;

		if (clock.monotonicMs() > deadlineMs) {
			print(
				`These agents have not joined the new servers: ${missing.join(", ")}. Restart them with the new retry_join.\n`,
			);
			await markMissingAgentsFailed(migration, missing);
			return;
		}
		await pause(pollMs, clock);
	}
}

async function waitUntil(description: string, { clock }: Migration, isTrue: () => Promise<boolean>): Promise<void> {
	const deadlineMs = clock.monotonicMs() + manualStopTimeoutMs;
	while (!(await isTrue())) {
		if (clock.monotonicMs() > deadlineMs)
			throw new DiscoError("MIGRATION_TIMEOUT", `waited too long for ${description}`);
		await pause(pollMs, clock);
	}
}

function formatServers(servers: readonly RaftServer[]): string {
	return servers.map(({ Node, Address }) => `${Node} (${parseHost(Address)})`).join(" and ");
}
