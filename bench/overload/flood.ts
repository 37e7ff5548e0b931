/**
 * Sends as many probes as possible to a member of a gossip pool (`HOST NODE SECONDS`), and prints the number of
 * replies.
 */
import { createSocket } from "node:dgram";
import { messageType, ping } from "../../agent/gossip/wire/messages.ts";
import { encode } from "../../lib/msgpack/index.ts";

const gossipPort = 8301;
const packetsPerTurn = 64;

const [host = "", node = "", seconds = "1"] = process.argv.slice(2);
const socket = createSocket("udp4");
const endMs = performance.now() + Number(seconds) * 1_000;
const source = { SourceAddr: new Uint8Array(), SourcePort: 0, SourceNode: "" };
const message = encode(ping, { SeqNo: 1, Node: node, ...source }, messageType.ping);
let answered = 0;

function send(): void {
	if (performance.now() >= endMs) {
		console.log(answered);
		socket.close();
		return;
	}
	for (let count = 0; count < packetsPerTurn; count++) socket.send(message, gossipPort, host, () => {});
	setImmediate(send);
}

socket.on("message", () => answered++);
socket.bind(0, "127.0.156.101", send);
