import { Backoff } from "../../lib/async/backoff.ts";
import { pause } from "../../lib/env/index.ts";
import { DiscoError } from "../../lib/errors.ts";
import { HaproxyMaster, ignoreNoReply, nodeHaproxyClient, readSessions } from "../../lib/haproxy/index.ts";
import { parseServers } from "../../template/haproxy/index.ts";
import type { FollowContext } from "../sources/following.ts";
import type { RunningProxy } from "../sources/free-ports.ts";
import type { Peer } from "./peers.ts";

/**
 * The timeout for commands to HAProxy's old worker processes. It starts short, because an exiting worker never replies,
 * and grows with each attempt, because a worker with many streams needs more time.
 */
const workerTimeout = { firstMs: 1_000, maxMs: 8_000 };
const giveUpAfterMs = 60_000;
const retryMs = 250;

/**
 * Closes the requests and connections that are waiting for a peer machine that has stopped responding, in HAProxy's
 * current worker and in the old workers from before a reload. The requests are not retried, because they may already
 * have had an effect. `master` is the socket of HAProxy's master process, which does not reply during a reload, so that
 * part is retried for up to a minute. Errors: `HAPROXY_TIMEOUT`, `HAPROXY_ANSWER`.
 */
export async function closePeerConnections(
	proxy: RunningProxy,
	master: string,
	peer: Peer,
	{ clock, signal }: Pick<FollowContext, "clock" | "signal">,
): Promise<void> {
	for (const [backend, servers] of parseServers(await proxy.ask("show servers state"))) {
		for (const { name, address, port } of servers)
			if (address === peer.address && port === peer.port)
				await proxy.ask(`shutdown sessions server ${backend}/${name}`);
	}

	const endMs = clock.monotonicMs() + giveUpAfterMs;
	const timeout = new Backoff(workerTimeout);
	while (!signal.aborted) {
		const isDone = await closeInOldWorkers(master, peer, timeout.nextMs()).catch(ignoreNoReply);
		if (isDone) return;

		if (clock.monotonicMs() > endMs)
			throw new DiscoError(
				"HAPROXY_TIMEOUT",
				"HAProxy's previous processes may still have connections to that machine",
			);
		await pause(retryMs, clock, signal);
	}
}

/**
 * Shuts down the peer's streams in the old workers. It does so one by one, because an old worker rejects the command
 * that does it for a whole server. Returns true if no old worker had such a stream left.
 */
async function closeInOldWorkers(master: string, { address, port }: Peer, timeoutMs: number): Promise<boolean> {
	const workers = await new HaproxyMaster(nodeHaproxyClient, master).oldWorkers(timeoutMs);

	let isConfirmed = true;
	for (const sendCommand of workers) {
		const streams = await readSessions(sendCommand);
		const peerStreams = streams.filter(({ serverAddress }) => serverAddress === `${address}:${port}`);

		for (const { pointer } of peerStreams) await sendCommand(`shutdown session ${pointer}`);
		if (peerStreams.length > 0) isConfirmed = false;
	}
	return isConfirmed;
}
