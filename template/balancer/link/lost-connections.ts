import { oldWorkers } from "../../../lib/process/haproxy-master.ts";
import { parseServers } from "../../haproxy/index.ts";
import type { RunningProxy } from "../sources/free-ports.ts";
import type { Peer } from "./peers.ts";

/**
 * Ends the requests and connections that wait for a lost machine. They are not repeated, because they may have had an effect. `master` is the
 * socket of HAProxy's master.
 */
export async function endConnections(proxy: RunningProxy, master: string, peer: Peer): Promise<void> {
	for (const [backend, servers] of parseServers(await proxy.ask("show servers state"))) {
		for (const { name, address, port } of servers)
			if (address === peer.address && port === peer.port)
				await proxy.ask(`shutdown sessions server ${backend}/${name}`);
	}
	// An old worker refuses commands for its servers, but ends single streams.
	for (const ask of (await oldWorkers(master)) ?? []) {
		for (const stream of (await ask("show sess all")).split(/^(?=0x)/m))
			if (/^ {2}server=.* addr=(\S+)/m.exec(stream)?.[1] === `${peer.address}:${peer.port}`)
				await ask(`shutdown session ${stream.slice(0, stream.indexOf(":"))}`);
	}
}
