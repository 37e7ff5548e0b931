import { type Client, isHttpStatus } from "../../../client/index.ts";
import type { RaftServer } from "../../../lib/api/index.ts";
import { pause } from "../../../lib/env/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { runCommand } from "../../../lib/process/run-command.ts";
import {
	assertSameLeader,
	leaderChanged,
	logEnd,
	reachedServers,
	stopOrder,
	waitUntilFrozen,
	waitUntilStopped,
} from "./freeze.ts";
import type { Move } from "./move.ts";
import { assertSeparate, forgetOldLeader, forgetOldServers, reportMissing } from "./pools.ts";
import { hostOf, placeOf, programOf, type Side } from "./side.ts";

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
export async function move(parts: Move): Promise<void> {
	const { from, print } = parts;
	const others = from.servers.filter(({ Node }) => Node !== from.node);
	const own = from.servers.filter(({ Node }) => Node === from.node);
	const back = `start ${programOf(from)} on ${namesOf(others)} again`;

	let hasStopped = false;
	let frozenMs: number;
	try {
		await assertSameLeader(parts);
		await prepare(parts);

		if (others.length > 0) print(`If this command is interrupted before the new servers accept writes, ${back}.\n`);
		hasStopped = others.length > 0;
		frozenMs = await freezeAndCopy(parts, others);
		await joinAgents(parts);
	} catch (error) {
		const first = hasStopped ? `Now ${back}. ` : "";
		print(
			`The migration failed, but nothing is lost. ${first}Empty the data directories of the new servers before you try again.\n`,
		);
		throw error;
	}

	try {
		await forgetOldServers(parts);
		const reached = await reachedServers(parts, own);
		await stop(parts, own);
		if (parts.stopCommand === undefined) await until("the old leader to stop", parts, () => isStopped(parts));

		// The old leader holds on to writes that other agents have sent it until its port closes, so only then can all
		// writers continue.
		await waitUntilStopped(parts, reached);
		print(`Programs can write again after ${((parts.clock.monotonicMs() - frozenMs) / 1000).toFixed(1)} s.\n`);
	} catch (error) {
		print(
			`The new servers are in use. Stop ${programOf(from)} on ${namesOf(own)}, and do not start the other old servers again.\n`,
		);
		throw error;
	}

	await waitForAgents(parts);
	await forgetOldLeader(parts);
}

/**
 * Stops the other old servers and copies the final state. Returns the time at which writes were interrupted. Fails if
 * the old leader may be missing the latest writes.
 */
async function freezeAndCopy(parts: Move, others: readonly RaftServer[]): Promise<number> {
	const { from, clock } = parts;
	if (others.length === 0) {
		const startMs = clock.monotonicMs();
		await parts.keep((await copy(parts)).snapshot);
		return startMs;
	}

	const reached = await reachedServers(parts, others);
	const isReached = (server: RaftServer) => reached.includes(server);
	const { first, last } = stopOrder(from.servers, from.node);
	await stop(parts, first);
	await waitUntilStopped(parts, first.filter(isReached));

	const { term } = await logEnd(parts);
	if ((await assertSameLeader(parts)) === "") throw leaderChanged(from);

	const frozenMs = clock.monotonicMs();
	await stop(parts, last);
	await waitUntilStopped(parts, last.filter(isReached));

	// The old leader steps down within 2.5 s. Its state usually does not change in that time, so this copy is usually the
	// final one.
	const [early] = await Promise.all([copy(parts), waitUntilFrozen(parts, { others, reached })]);
	const end = await logEnd(parts);
	if (end.term !== term) throw leaderChanged(from);

	const { snapshot } = early.index === end.appliedIndex ? early : await copy(parts);
	await parts.keep(snapshot);
	return frozenMs;
}

/** Stops servers with the user's command, or asks the user to do it. */
async function stop({ from, stopCommand, print, environment }: Move, servers: readonly RaftServer[]): Promise<void> {
	if (servers.length === 0) return;
	if (stopCommand === undefined) {
		print(`Now stop ${programOf(from)} on ${namesOf(servers)}, with SIGTERM or SIGKILL and not with "leave".\n`);
		return;
	}

	const results = await Promise.allSettled(
		servers.map(({ Node, Address }) =>
			runCommand(
				{ argv: ["sh", "-c", stopCommand] },
				// Pass the names in the environment, because the shell would interpret them if they were part of the command.
				{ environment: { ...environment, NODE: Node, ADDRESS: hostOf(Address) }, timeoutMs: stopMsMax, capture: true },
			),
		),
	);
	for (const result of results) if (result.status === "rejected") throw result.reason;
}

async function isStopped({ fromClient }: Move): Promise<boolean> {
	return fromClient.status.leader().then(
		() => false,
		() => true,
	);
}

/**
 * Copies the state once while writes continue, so that nothing has been stopped yet if the new servers cannot restore
 * it. This also speeds up the second copy, because all the code that it needs is then loaded and compiled.
 */
async function prepare(parts: Move): Promise<void> {
	await restore(parts, [parts.toClient, parts.movedClient], (await save(parts)).snapshot);
	// The agent that we query may be a follower, which receives the migrated tokens later than the leader.
	await patiently(parts, () => parts.movedClient.agent.members());
}

/** A snapshot of the old leader, and the index of the newest entry in it. */
interface Saved {
	readonly snapshot: Uint8Array;
	readonly index: string | undefined;
}

/** Copies the old leader's state. Must run after `prepare`, which has replaced the new servers' tokens. */
async function copy(parts: Move): Promise<Saved> {
	const saved = await save(parts);
	await restore(parts, [parts.movedClient], saved.snapshot);
	return saved;
}

async function save({ from, to, fromClient }: Move): Promise<Saved> {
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
async function restore(parts: Move, clients: readonly Client[], snapshot: Uint8Array): Promise<void> {
	let attempt = 0;
	await patiently(parts, async () => {
		const client = clients[attempt++ % clients.length] as Client;
		await assertSeparate(parts, client);
		await client.snapshot.restore(snapshot, { timeoutMs: 0 });
	});
}

/**
 * Retries a request while the new servers have no leader, which happens on busy machines, or do not know the migrated
 * tokens yet.
 */
async function patiently<Response>({ clock }: Move, ask: () => Promise<Response>): Promise<Response> {
	const endMs = clock.monotonicMs() + newServersMsMax;
	for (;;) {
		try {
			return await ask();
		} catch (error) {
			const isPassing = isHttpStatus(error, 500) || isHttpStatus(error, 403);
			if (!isPassing || clock.monotonicMs() > endMs) throw error;
			await pause(retryMs, clock);
		}
	}
}

/**
 * Joins the new servers to every agent, because a small pool gossips each update only a few times, and to the servers
 * of other datacenters. Rejoining the other new servers exchanges member lists, so that all of them learn about the
 * agents.
 */
async function joinAgents(parts: Move): Promise<void> {
	const { from, to, print } = parts;
	const failed: string[] = [];
	const joinAll = (members: Side["clients"], wan: boolean) =>
		Promise.all(members.map((each) => join(parts, placeOf(each), wan).catch(() => failed.push(each.Name))));

	await joinAll(from.clients, false);
	if (failed.length === from.clients.length && failed.length > 0)
		throw new DiscoError("AGENTS_UNREACHABLE", "the new servers cannot reach any of the agents");
	print(`The new servers accept writes. Agents that still use ${from.node} will wait until it is stopped.\n`);

	await Promise.all(to.joinAddresses.map((address) => join(parts, address, false).catch(() => undefined)));
	await joinAll(from.remoteServers, true);
	if (failed.length > 0)
		print(`These agents did not respond, and will learn about the new servers through gossip: ${failed.join(", ")}\n`);
}

async function join({ movedClient, clock }: Move, address: string, wan: boolean): Promise<void> {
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

async function waitForAgents(parts: Move): Promise<void> {
	const { from, movedClient, clock, print } = parts;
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
			await reportMissing(parts, missing);
			return;
		}
		await pause(pollMs, clock);
	}
}

async function until(what: string, { clock }: Move, isTrue: () => Promise<boolean>): Promise<void> {
	const endMs = clock.monotonicMs() + waitMsMax;
	while (!(await isTrue())) {
		if (clock.monotonicMs() > endMs) throw new DiscoError("MIGRATION_TIMEOUT", `waited too long for ${what}`);
		await pause(pollMs, clock);
	}
}

function namesOf(servers: readonly RaftServer[]): string {
	return servers.map(({ Node, Address }) => `${Node} (${hostOf(Address)})`).join(" and ");
}
