import { readdir } from "node:fs/promises";
import { join } from "node:path";
import { Backoff } from "../../lib/async/backoff.ts";
import { DiscoError, errorCode, errorMessage } from "../../lib/errors.ts";
import { HaproxyMaster, isNotListening, nodeHaproxyClient, readSessions } from "../../lib/haproxy/index.ts";
import type { FollowContext } from "../sources/following.ts";
import type { RunningProxy } from "../sources/free-ports.ts";
import type { Peer } from "./peers.ts";

type SendCommand = (command: string) => Promise<string>;

const sweepDelay = { firstMs: 250, maxMs: 5_000 };
/** An exiting worker never replies, and one with many streams needs time, so the timeout grows with each failure. */
const workerTimeout = { firstMs: 1_000, maxMs: 8_000 };
/** Held requests can postpone the reload that drops a certificate by five minutes. */
const giveUpAfterMs = 600_000;

/** The ways in which a machine's connections can be recognized. */
export interface PeerTraces {
	/** The names of its certificates, for the connections that it has opened. */
	readonly names: readonly string[];
	/** Its `ADDRESS:PORT` pairs, for the connections that this machine has opened. */
	readonly endpoints: readonly string[];
}

/** The HAProxy processes of this machine. */
export interface LinkProcesses {
	readonly proxy: RunningProxy;
	readonly mapPath: string;
	/** Returns a sender for each worker that `proxy` does not reach. Throws the errors of `HaproxyClient`. */
	readonly previousWorkers: (timeoutMs: number) => Promise<readonly SendCommand[]>;
}

/** Remembers the certificates and addresses that each machine has had, because its connections can outlast both. */
export class PeerHistory {
	readonly #versions = new Map<string, Map<string, Peer>>();

	/**
	 * Records the current peers, and returns the traces of the machines that have left for good, by node. Those are the
	 * removed ones, and those whose name now belongs to another machine. A restart or a new certificate does not count.
	 */
	update(peers: readonly Peer[], isRemoved: (node: string) => boolean): ReadonlyMap<string, PeerTraces> {
		const departed = new Map<string, PeerTraces>();
		for (const [node, byText] of this.#versions) {
			const versions = [...byText.values()];
			const currentId = peers.find((peer) => peer.node === node)?.nodeId;
			const isReplaced = currentId !== undefined && versions.some(({ nodeId = currentId }) => nodeId !== currentId);
			if (!isReplaced && !isRemoved(node)) continue;

			this.#versions.delete(node);
			departed.set(node, { names: versions.map(({ name }) => name), endpoints: versions.flatMap(endpointOf) });
		}

		for (const peer of peers) {
			const versions = this.#versions.get(peer.node) ?? new Map<string, Peer>();
			this.#versions.set(peer.node, versions.set(JSON.stringify(peer), peer));
		}
		return departed;
	}
}

function endpointOf({ address, port }: Peer): readonly string[] {
	return address === undefined ? [] : [`${address}:${port}`];
}

/**
 * Closes the link's connections from and to a machine that has left the cluster, in all of HAProxy's workers. It
 * repeats that until HAProxy has dropped the machine's certificates and no connection is left. It spares whatever a
 * machine in `currentPeers` uses by now. Error: `HAPROXY_TIMEOUT`.
 */
export async function disconnectRemovedPeer(
	traces: PeerTraces,
	currentPeers: () => readonly Peer[],
	{ proxy, mapPath, previousWorkers }: LinkProcesses,
	{ clock, signal }: Pick<FollowContext, "clock" | "signal">,
): Promise<void> {
	const endMs = clock.monotonicMs() + giveUpAfterMs;
	const [delay, timeout] = [new Backoff(sweepDelay), new Backoff(workerTimeout)];
	let timeoutMs = timeout.nextMs();

	while (!signal.aborted) {
		const peers = currentPeers();
		const names = traces.names.filter((name) => !peers.some((peer) => peer.name === name));
		const endpoints = traces.endpoints.filter((endpoint) => !peers.flatMap(endpointOf).includes(endpoint));

		const reasons: string[] = [];
		if (names.some((name) => proxy.knowsBackend(`peer_${name}`) !== false)) reasons.push("HAProxy has not reloaded");
		const recordFailure = (error: unknown) => {
			reasons.push(errorMessage(error));
			timeoutMs = timeout.nextMs();
			return [];
		};
		const sweep = async (send: SendCommand, isPrevious: boolean) => {
			// The driver changes only the current worker's map, and a previous worker still reads requests from idle
			// connections.
			if (isPrevious) for (const name of names) await send(`del map ${mapPath} peer://${name}/`);
			if ((await closeStreams(send, { names, endpoints })) > 0) reasons.push("new ones keep appearing");
		};

		// A worker that fails must not keep the others from being swept.
		await sweep((command) => proxy.ask(command), false).catch(recordFailure);
		for (const send of await previousWorkers(timeoutMs).catch(recordFailure))
			await sweep(send, true).catch(recordFailure);

		if (reasons.length === 0) return;
		if (clock.monotonicMs() > endMs)
			throw new DiscoError(
				"HAPROXY_TIMEOUT",
				`failed to close the connections of the removed machine: ${reasons[0]}; restart disco on this machine`,
			);
		await delay.wait(clock, signal);
	}
}

/** Shuts down a machine's streams in one worker, and returns their number. Fails if they are unknown. */
async function closeStreams(send: SendCommand, { names, endpoints }: PeerTraces): Promise<number> {
	// A machine can connect from any address, so the frontend records each connection as `CERTIFICATE/ADDRESS:PORT`.
	const table = await send("show table link");
	const connections = Array.from(table.matchAll(/ key=([^/\s]+)\/(\S+) use=[1-9]/g));
	const sources = new Set(connections.flatMap(([, name = "", source = ""]) => (names.includes(name) ? source : [])));

	const streams = (await readSessions(send)).filter((stream) => {
		if (!stream.isFromClient) return false;
		if (stream.frontend !== "link") return endpoints.includes(stream.serverAddress ?? "");
		return sources.has(stream.source ?? "");
	});
	for (const { pointer } of streams) await send(`shutdown session ${pointer}`);

	if (!table.startsWith("# table: link,") && /^# pxname/.test(await send("show stat link 1 -1")))
		throw new DiscoError("HAPROXY_ANSWER", "HAProxy's template is from an older version, so eject it again");
	return streams.length;
}

/**
 * Returns a sender for each worker from before a reload, and for each worker of the masters that have outlived their
 * balancer. disco-edge keeps the sockets of those in `retiredDir`. Throws the errors of `HaproxyClient`.
 */
export async function listPreviousWorkers(
	masterSocket: string,
	retiredDir: string | undefined,
	timeoutMs: number,
): Promise<readonly SendCommand[]> {
	const workers = [...(await new HaproxyMaster(nodeHaproxyClient, masterSocket).oldWorkers(timeoutMs))];
	if (retiredDir === undefined) return workers;

	const files = await readdir(retiredDir).catch((error: unknown) => {
		if (errorCode(error) !== "ENOENT") throw error;
		return [];
	});
	for (const file of files.filter((name) => /^master-.*\.sock$/.test(name))) {
		try {
			workers.push(...(await new HaproxyMaster(nodeHaproxyClient, join(retiredDir, file)).allWorkers(timeoutMs)));
		} catch (error) {
			// A container that was killed leaves its sockets behind.
			if (!isNotListening(error)) throw error;
		}
	}
	return workers;
}
