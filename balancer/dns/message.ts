import { randomInt } from "node:crypto";
import { type Answer, decode, encode } from "dns-packet";
import { formatIpAddress, parseIpAddress } from "../../lib/net/ip-address.ts";

export type RecordType = "A" | "AAAA" | "CNAME" | "NS" | "TXT";

export interface DnsRecord {
	readonly name: string;
	readonly type: RecordType;
	/**
	 * An IP address in its shortest form, a name in lower case without a trailing dot, or a text of up to 255 ASCII
	 * characters without surrounding quotes.
	 */
	readonly value: string;
}

export interface DnsReply {
	/** The response code, such as `NOERROR` or `REFUSED`. */
	readonly code: string;
	readonly isAuthoritative: boolean;
	readonly answers: readonly Answer[];
	readonly authorities: readonly Answer[];
}

export const headerBytes = 12;
/** The header flags of an update message, which has the opcode 5. */
const updateFlags = 5 << 11;
const classNone = 254;
const typeAny = 255;
/** The names of the response codes, indexed by their number. */
const responseCodeNames =
	"NOERROR FORMERR SERVFAIL NXDOMAIN NOTIMP REFUSED YXDOMAIN YXRRSET NXRRSET NOTAUTH NOTZONE".split(" ");

/** Returns a name in lower case and without a trailing dot. */
export function normalizeDnsName(name: string): string {
	return name.toLowerCase().replace(/\.$/, "");
}

/** Encodes a non-recursive query. */
export function encodeQuestion(name: string, type: RecordType | "SOA"): Buffer {
	return encode({ type: "query", id: randomInt(65_536), questions: [{ name, type }] });
}

/** Encodes an update that deletes some records and then adds others (RFC 2136 §2.5). */
export function encodeUpdate(
	zone: string,
	remove: readonly DnsRecord[],
	add: readonly DnsRecord[],
	ttl: number,
): Buffer {
	const message = encode({
		type: "query",
		id: randomInt(65_536),
		flags: updateFlags,
		questions: [{ name: zone, type: "SOA" }],
		// An update carries its changes in the section that other messages use for authority records.
		authorities: [...remove, ...add].map(({ name, type, value }, at) => ({
			name,
			type,
			ttl: at < remove.length ? 0 : ttl,
			data: value,
		})),
	});

	// Deletions need the class NONE, which dns-packet does not support, so patch it into the encoded records. They start
	// after the question, which is a name followed by its type and class (4 bytes).
	let at = skipName(message, headerBytes) + 4;
	for (let count = 0; count < remove.length; count++) {
		// A record's name is followed by its type (2 bytes), class (2), TTL (4), data length (2) and data.
		at = skipName(message, at);
		message.writeUInt16BE(classNone, at + 2);
		at += 10 + message.readUInt16BE(at + 8);
	}

	return message;
}

/**
 * Encodes an update that changes nothing, but fails with YXDOMAIN if a name has records (RFC 2136 §2.4.5). Unlike a
 * query, it does not match wildcards, so it shows whether the name itself exists.
 */
export function encodeNameNotInUseCheck(zone: string, name: string): Buffer {
	const message = encode({
		type: "query",
		id: randomInt(65_536),
		flags: updateFlags,
		questions: [{ name: zone, type: "SOA" }],
		answers: [{ name, type: "NULL", ttl: 0, data: Buffer.alloc(0) }],
	});

	// Turn the placeholder record into the prerequisite by patching its type and class. The message ends with the
	// record's type (2 bytes), class (2), TTL (4) and data length (2).
	message.writeUInt16BE(typeAny, message.length - 10);
	message.writeUInt16BE(classNone, message.length - 8);
	return message;
}

export function decodeReply(message: Buffer): DnsReply {
	const { flags = 0, flag_aa: isAuthoritative, answers = [], authorities = [] } = decode(message);
	const codeNumber = flags & 15;
	return { code: responseCodeNames[codeNumber] ?? `code ${codeNumber}`, isAuthoritative, answers, authorities };
}

/** Returns whether a reply states authoritatively which records a name has. */
export function isConclusive({ code, isAuthoritative }: DnsReply): boolean {
	return isAuthoritative && (code === "NOERROR" || code === "NXDOMAIN");
}

/** Returns the values of the answers with this name and type. */
export function valuesIn({ answers }: DnsReply, name: string, type: RecordType): readonly string[] {
	return answers.flatMap((each) => {
		if (each.type !== type || normalizeDnsName(each.name) !== name) return [];
		return each.type === "TXT" ? [each.data].flat().join("") : fromZoneText(type, each.data);
	});
}

/** Formats a value as it appears in zone files and in the providers' APIs. */
export function toZoneText({ type, value }: DnsRecord): string {
	return type === "TXT" ? `"${value.replace(/["\\]/g, "\\$&")}"` : value;
}

/**
 * Parses a value as it appears in zone files and in the providers' APIs. A TXT value may consist of several quoted
 * strings, which are joined.
 */
export function fromZoneText(type: RecordType, text: string): string {
	if (type !== "TXT") {
		const address = parseIpAddress(text);
		return address === undefined ? normalizeDnsName(text) : formatIpAddress(address);
	}

	if (!text.startsWith('"')) return text;
	return [...text.matchAll(/"((?:[^"\\]|\\.)*)"/g)].map(([, part = ""]) => part.replace(/\\(["\\])/g, "$1")).join("");
}

/** Returns the offset after the encoded name that begins at `start`. Throws if the message is truncated. */
export function skipName(message: Buffer, start: number): number {
	for (let at = start; ; ) {
		const length = message.readUInt8(at);
		if (length === 0) return at + 1;
		// A compression pointer takes two bytes and ends the name.
		if (length >= 0xc0) return at + 2;
		at += length + 1;
	}
}
