import { pause } from "../../../lib/env/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { oldWorkers } from "../../../lib/process/haproxy-master.ts";
import { parseServers } from "../../haproxy/index.ts";
import type { Following } from "../sources/following.ts";
import type { RunningProxy } from "../sources/free-ports.ts";
import type { Peer } from "./peers.ts";

/** A worker that is just exiting never responds. */
const workerTimeoutMs = 1_000;
const patienceMs = 60_000;
const retryMs = 250;

/**
 * Ends the requests and connections that wait for a lost machine. They are not retried, because they may have had an effect.
 * `master` is the socket of HAProxy's master, which is silent while it reloads. Error: `HAPROXY_TIMEOUT`.
 */
export async function endConnections(
	proxy: RunningProxy,
	master: string,
	peer: Peer,
	{ clock, signal }: Pick<Following, "clock" | "signal">,
): Promise<void> {
	for (const [backend, servers] of parseServers(await proxy.ask("show servers state"))) {
		for (const { name, address, port } of servers)
			if (address === peer.address && port === peer.port)
				await proxy.ask(`shutdown sessions server ${backend}/${name}`);
	}

	const endMs = clock.monotonicMs() + patienceMs;
	while (!signal.aborted && !(await endInOldWorkers(master, peer))) {
		if (clock.monotonicMs() > endMs)
			throw new DiscoError("HAPROXY_TIMEOUT", "HAProxy's previous processes may still have connections to it");
		await pause(retryMs, clock, signal);
	}
}

/** An old worker refuses commands for its servers, but ends single streams. Returns true once all confirm that they have none. */
async function endInOldWorkers(master: string, { address, port }: Peer): Promise<boolean> {
	const workers = await oldWorkers(master, workerTimeoutMs);
	if (workers === undefined) return false;

	let isConfirmed = true;
	for (const ask of workers) {
		// A reply always has the stream of this command.
		const reply = await ask("show sess all");
		const streams = reply.split(/^(?=0x)/m);
		const lost = streams.filter((stream) => /^ {2}server=.* addr=(\S+)/m.exec(stream)?.[1] === `${address}:${port}`);

		for (const stream of lost) await ask(`shutdown session ${stream.slice(0, stream.indexOf(":"))}`);
		if (reply === "" || lost.length > 0) isConfirmed = false;
	}
	return isConfirmed;
}
