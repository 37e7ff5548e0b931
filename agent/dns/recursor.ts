import { createSocket } from "node:dgram";
import { connect } from "node:net";
import { type Address, type Clock, type Random, shuffle } from "../../lib/env/index.ts";
import { errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import { parseIpAddress } from "../../lib/net/ip-address.ts";
import type { DnsConfig } from "../config/index.ts";
import { decodeAddresses } from "./decode-reply.ts";
import { headerBytes, type QueryMessage } from "./message.ts";
import { type DnsRecord, isEncodableName, recordType, responseCode } from "./records.ts";

export type Transport = "udp" | "tcp";

/** A client for the recursors: the upstream DNS servers that resolve names outside of the agent's own domains. */
interface Recursor {
	/**
	 * Forwards a client's question over the transport on which it arrived. Returns the reply as received, but with the
	 * client's ID, or undefined if every recursor failed.
	 */
	relay(packet: Buffer, query: QueryMessage, transport: Transport): Promise<Buffer | undefined>;
	/**
	 * Returns the A records of a host name and the aliases that lead to them. Returns no records if the name has none or
	 * no recursor answers.
	 */
	addresses(name: string): Promise<readonly DnsRecord[]>;
}

type RecursorOptions = Pick<DnsConfig, "recursors" | "recursorStrategy" | "recursorTimeoutMs">;

/**
 * Maximum number of concurrent requests to recursors. Beyond it, questions fail immediately, so that the process does
 * not run out of sockets.
 */
const attemptsMax = 2048;

/** Returns a client that tries the recursors in the current `options()`, one after another. */
export function createRecursor(deps: {
	readonly options: () => RecursorOptions;
	readonly clock: Clock;
	readonly random: Random;
	readonly logger: Logger;
}): Recursor {
	let attemptsInFlight = 0;

	/** Sends the packet to one recursor. Returns undefined if that fails, or if too many requests are in flight. */
	async function queryRecursor(server: Address, packet: Buffer, transport: Transport): Promise<Buffer | undefined> {
		if (attemptsInFlight >= attemptsMax) return undefined;
		attemptsInFlight++;

		// Use a new ID and port for each attempt, because an attacker who forges a reply must guess both (RFC 5452).
		const sent = Buffer.from(packet);
		sent.set(deps.random.bytes(2), 0);

		const exchange = transport === "udp" ? exchangeUdp : exchangeTcp;
		try {
			return await exchange(server, sent, deps.options().recursorTimeoutMs, deps.clock);
		} catch (error) {
			deps.logger.debug("recursor failed", { recursor: formatServer(server), error: errorMessage(error) });
			return undefined;
		} finally {
			attemptsInFlight--;
		}
	}

	/** Tries the recursors one after another, and returns the first definitive reply. */
	async function queryRecursors(packet: Buffer, transport: Transport): Promise<Buffer | undefined> {
		const { recursors, recursorStrategy } = deps.options();
		const order = recursorStrategy === "random" ? shuffle(recursors, deps.random) : recursors;
		for (const server of order) {
			const reply = await queryRecursor(server, packet, transport);
			if (reply !== undefined && isDefinitive(reply)) return reply;
		}
		return undefined;
	}

	return {
		async relay(packet, query, transport) {
			const reply = await queryRecursors(packet, transport);
			reply?.writeUInt16BE(query.id, 0);
			return reply;
		},
		async addresses(name) {
			if (deps.options().recursors.length === 0) return [];

			const question = encodeAddressQuestion(name);
			const reply = await queryRecursors(question, "udp");
			// A truncated UDP reply may be missing records, so repeat the question over TCP.
			const completeReply = reply !== undefined && isTruncated(reply) ? await queryRecursors(question, "tcp") : reply;
			return completeReply === undefined ? [] : readRecords(completeReply);
		},
	};
}

/**
 * Returns whether the reply says that the name exists or does not exist. Any other code is a failure of this server,
 * and another one may succeed.
 */
function isDefinitive(reply: Buffer): boolean {
	const code = reply.readUInt16BE(2) & 0xf;
	return code === responseCode.NOERROR || code === responseCode.NXDOMAIN;
}

/** Returns whether the TC (truncated) flag is set in the reply's header. */
function isTruncated(reply: Buffer): boolean {
	return (reply.readUInt16BE(2) & 0x0200) !== 0;
}

/** Builds a question for A records, with recursion desired. The ID is filled in for each attempt. */
function encodeAddressQuestion(name: string): Buffer {
	const labels = name.split(".").flatMap((label) => [Buffer.from([Buffer.byteLength(label)]), Buffer.from(label)]);
	// ID 0, the RD (recursion desired) flag, one question, and no records.
	const header = Buffer.from([0, 0, 0x01, 0, 0, 1, 0, 0, 0, 0, 0, 0]);
	// A zero byte ends the name. The type (A) and the class (IN) follow, with two bytes each.
	return Buffer.concat([header, ...labels, Buffer.from([0, 0, recordType.A, 0, 1])]);
}

/** Returns a reply's addresses and aliases in order. Skips other records, and names that cannot be encoded. */
function readRecords(reply: Buffer): readonly DnsRecord[] {
	return (decodeAddresses(reply) ?? []).flatMap((answer): DnsRecord[] => {
		const owner = withoutRootDot(answer.name);
		if (!isEncodableName(owner)) return [];

		if (answer.type === "CNAME") {
			const target = withoutRootDot(answer.data);
			return isEncodableName(target) ? [{ owner, ttlSeconds: answer.ttl ?? 0, data: { kind: "CNAME", target } }] : [];
		}

		if (answer.type !== "A" && answer.type !== "AAAA") return [];
		const address = parseIpAddress(answer.data);
		if (address === undefined) return [];
		const kind = address.version === 4 ? "A" : "AAAA";
		return [{ owner, ttlSeconds: answer.ttl ?? 0, data: { kind, address: address.bytes } }];
	});
}

function withoutRootDot(name: string): string {
	return name.endsWith(".") ? name.slice(0, -1) : name;
}

/**
 * Returns whether the reply matches the question: it has the same ID and question section, and the response bit is set.
 */
function matchesQuestion(reply: Buffer, sent: Buffer): boolean {
	const isResponse = reply.length >= headerBytes && (reply.readUInt16BE(2) & 0x8000) !== 0;
	if (!isResponse) return false;
	if (reply.readUInt16BE(0) !== sent.readUInt16BE(0)) return false;

	// A server that cannot parse the question may omit it, so accept a reply without a question if it reports a failure.
	const questionCount = reply.readUInt16BE(4);
	if (questionCount === 0) return !isDefinitive(reply);

	const end = questionEnd(sent);
	if (reply.length < end) return false;
	const echoedQuestion = reply.toString("latin1", headerBytes, end);
	const sentQuestion = sent.toString("latin1", headerBytes, end);
	return echoedQuestion.toLowerCase() === sentQuestion.toLowerCase();
}

/** Returns the offset just after the packet's question. */
function questionEnd(packet: Buffer): number {
	let at = headerBytes;
	for (let length = packet[at] ?? 0; length !== 0; length = packet[at] ?? 0) at += 1 + length;
	// Skip the zero byte that ends the name, and the two bytes each of the type and the class.
	return at + 5;
}

type Exchange = (server: Address, sent: Buffer, timeoutMs: number, clock: Clock) => Promise<Buffer>;

/**
 * Sends a question over UDP. The socket is connected, so that the kernel drops packets from other addresses. Replies
 * that do not match the question are ignored.
 */
const exchangeUdp: Exchange = (server, sent, timeoutMs, clock) =>
	new Promise((resolve, reject) => {
		const socket = createSocket(server.host.includes(":") ? "udp6" : "udp4");

		const finish = (error: Error | undefined, reply?: Buffer) => {
			timer.cancel();
			socket.removeAllListeners();
			// Ignore later errors, because the socket is being closed.
			socket.on("error", () => undefined);
			socket.close();
			if (reply === undefined) reject(error ?? new Error("the socket was closed before a reply arrived"));
			else resolve(reply);
		};

		const timer = clock.after(timeoutMs, () => finish(new Error(`no reply within ${timeoutMs} ms`)));
		socket.on("error", finish);
		socket.on("message", (packet) => {
			if (matchesQuestion(packet, sent)) finish(undefined, packet);
		});

		socket.connect(server.port, server.host, () => {
			socket.send(sent, (error) => {
				if (error !== null && error !== undefined) finish(error);
			});
		});
	});

/** Sends a question over a new TCP connection. Each message is prefixed with its length in two bytes. */
const exchangeTcp: Exchange = (server, sent, timeoutMs, clock) =>
	new Promise((resolve, reject) => {
		const socket = connect(server.port, server.host);
		let received = Buffer.alloc(0);

		const finish = (error: Error | undefined, reply?: Buffer) => {
			timer.cancel();
			socket.removeAllListeners();
			socket.on("error", () => undefined);
			socket.destroy();
			if (reply === undefined) reject(error ?? new Error("the connection was closed before a reply arrived"));
			else resolve(reply);
		};

		const timer = clock.after(timeoutMs, () => finish(new Error(`no reply within ${timeoutMs} ms`)));
		socket.on("error", finish);
		socket.on("close", () => finish(undefined));
		socket.on("data", (chunk) => {
			received = Buffer.concat([received, chunk]);
			const length = received.length < 2 ? undefined : received.readUInt16BE(0);
			if (length === undefined || received.length < 2 + length) return;

			const reply = received.subarray(2, 2 + length);
			if (matchesQuestion(reply, sent)) finish(undefined, Buffer.from(reply));
			else finish(new Error("the reply does not match the question"));
		});

		const prefix = Buffer.alloc(2);
		prefix.writeUInt16BE(sent.length);
		socket.write(Buffer.concat([prefix, sent]));
	});

function formatServer({ host, port }: Address): string {
	return host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`;
}
