/**
 * Runs the other members of the pool in which bench/gossip.ts measures: COUNT members in one process, with real sockets
 * on their own addresses. They have long timeouts, because they all share two cores.
 *
 *   node gossip-others.js COUNT NETWORK      the first is at NETWORK.8.1
 *
 * A line on standard input fires the given number of events, or prints how many members the first one considers alive.
 */
import { NodeDirectory } from "../agent/gossip/swim/node-directory.ts";
import { addressBytes, type PoolNode, toNodeState } from "../agent/gossip/swim/pool-node.ts";
import { gossipPort, makeMember } from "./gossip-pool.ts";

const [countText = "", network = ""] = process.argv.slice(2);
const directory = new NodeDirectory();
const patient = { probeTimeoutMs: 900, suspicionMult: 30, streamPings: false };
const hosts = Array.from(
	{ length: Number(countText) },
	(_, at) => `${network}.${8 + Math.floor(at / 250)}.${(at % 250) + 1}`,
);
const [first, ...others] = hosts.map((host, at) =>
	makeMember(`other-${at}`, host, () => undefined, patient, directory),
);
if (first === undefined) throw new Error("COUNT is at least 1");
// Start as a long-established pool: the first member knows all the others, and they copy its state.
await first.start();
const state = toNodeState(first.swim.members.self as PoolNode);
first.swim.members.merge(
	hosts.slice(1).map((host, at) => ({ ...state, Name: `other-${at + 1}`, Addr: addressBytes(host) })),
);
for (const other of others) other.adopt(first);
for (const serf of [first, ...others]) {
	if (serf !== first) await serf.start();
	const { broadcasts } = serf.swim.members;
	while (broadcasts.size > 0) broadcasts.take(Number.POSITIVE_INFINITY, 0);
}
console.log(`ready ${gossipPort}`);
let fired = 0;
process.stdin.on("data", (line: Buffer) => {
	for (let left = Number(line.toString()); left > 0; left--) first.fire(`event-${fired++}`, new Uint8Array(100));
	const refutations = [first, ...others].reduce((sum, { swim }) => sum + swim.members.refutations, 0);
	console.log(
		JSON.stringify({ alive: first.members().filter(({ status }) => status === "alive").length, refutations }),
	);
});
