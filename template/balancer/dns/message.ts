import { randomInt } from "node:crypto";
import { type Answer, decode, encode } from "dns-packet";
import { formatIpAddress, parseIpAddress } from "../../../lib/net/ip-address.ts";

export type RecordType = "A" | "AAAA" | "CNAME" | "NS" | "TXT";

export interface DnsRecord {
	readonly name: string;
	readonly type: RecordType;
	/**
	 * An address in its shortest form, a name as `plainName` returns it, or up to 255 ASCII characters without
	 * surrounding quotes.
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
const updateFlags = 5 << 11;
const classNone = 254;
const typeAny = 255;
const codes = "NOERROR FORMERR SERVFAIL NXDOMAIN NOTIMP REFUSED YXDOMAIN YXRRSET NXRRSET NOTAUTH NOTZONE".split(" ");

/** Returns a name in lower case and without a trailing dot. */
export function plainName(name: string): string {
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
		authorities: [...remove, ...add].map(({ name, type, value }, at) => ({
			name,
			type,
			ttl: at < remove.length ? 0 : ttl,
			data: value,
		})),
	});

	// Deletions need the class NONE, which dns-packet does not support, so patch it into the encoded records.
	for (let count = 0, at = skipName(message, headerBytes) + 4; count < remove.length; count++) {
		at = skipName(message, at);
		message.writeUInt16BE(classNone, at + 2);
		at += 10 + message.readUInt16BE(at + 8);
	}

	return message;
}

/**
 * Encodes an empty update that fails with YXDOMAIN if a name has records. Unlike a query, it ignores wildcards (RFC
 * 2136 §2.4.5).
 */
export function encodeNameNotInUseCheck(zone: string, name: string): Buffer {
	const message = encode({
		type: "query",
		id: randomInt(65_536),
		flags: updateFlags,
		questions: [{ name: zone, type: "SOA" }],
		answers: [{ name, type: "NULL", ttl: 0, data: Buffer.alloc(0) }],
	});

	message.writeUInt16BE(typeAny, message.length - 10);
	message.writeUInt16BE(classNone, message.length - 8);
	return message;
}

export function decodeReply(message: Buffer): DnsReply {
	const { flags = 0, flag_aa: isAuthoritative, answers = [], authorities = [] } = decode(message);
	return { code: codes[flags & 15] ?? `code ${flags & 15}`, isAuthoritative, answers, authorities };
}

/** Returns whether a reply states authoritatively which records a name has. */
export function isConclusive({ code, isAuthoritative }: DnsReply): boolean {
	return isAuthoritative && (code === "NOERROR" || code === "NXDOMAIN");
}

export function valuesIn({ answers }: DnsReply, name: string, type: RecordType): readonly string[] {
	return answers.flatMap((each) => {
		if (each.type !== type || plainName(each.name) !== name) return [];
		return each.type === "TXT" ? [each.data].flat().join("") : fromZoneText(type, each.data);
	});
}

/** Formats a value as it appears in zone files and in the providers' APIs. */
export function toZoneText({ type, value }: DnsRecord): string {
	return type === "TXT" ? `"${value.replace(/["\\]/g, "\\$&")}"` : value;
}

export function fromZoneText(type: RecordType, text: string): string {
	if (type !== "TXT") {
		const address = parseIpAddress(text);
		return address === undefined ? plainName(text) : formatIpAddress(address);
	}

	if (!text.startsWith('"')) return text;
	return [...text.matchAll(/"((?:[^"\\]|\\.)*)"/g)].map(([, part = ""]) => part.replace(/\\(["\\])/g, "$1")).join("");
}

/** Returns the position after a name. Throws if the message is truncated. */
export function skipName(message: Buffer, start: number): number {
	for (let at = start; ; ) {
		const length = message.readUInt8(at);
		if (length === 0) return at + 1;
		if (length >= 0xc0) return at + 2;
		at += length + 1;
	}
}
