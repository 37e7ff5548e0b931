import { type Answer, decode } from "dns-packet";
import { headerBytes, skipName } from "./message.ts";
import { recordType } from "./records.ts";

/** Any records in a reply beyond this number are ignored. */
const answersMax = 256;
/** The size of a question's type and class, and of a record's type, class, TTL and data length. */
const questionFixedBytes = 4;
const recordFixedBytes = 10;
/** The record type whose data has no structure (RFC 1035 section 3.3.10). */
const nullType = 10;
const addressBytes: Readonly<Record<number, number>> = { [recordType.A]: 4, [recordType.AAAA]: 16 };

/**
 * Returns the addresses and aliases in another DNS server's reply to a single question, or undefined if the reply is
 * malformed. The dns-packet library does the decoding. All other records are hidden from it first, because it trusts
 * the counts in the header and can take half a second to decode a crafted reply.
 */
export function decodeAddresses(reply: Buffer): readonly Answer[] | undefined {
	if (reply.length < headerBytes || reply.readUInt16BE(4) !== 1) return undefined;
	/**
	 * Cap the number of answers (offset 6), and set the counts of the authority and additional sections (8 and 10) to 0.
	 */

	const copy = Buffer.from(reply);
	const count = Math.min(answersMax, reply.readUInt16BE(6));
	copy.writeUInt16BE(count, 6);
	copy.writeUInt32BE(0, 8);

	let at: number | undefined = (skipName(copy, headerBytes) ?? copy.length) + questionFixedBytes;
	for (let remaining = count; remaining > 0 && at !== undefined; remaining--) at = maskRecord(copy, at);
	if (at === undefined) return undefined;

	try {
		return decode(copy).answers?.filter(({ type }) => type !== "NULL");
	} catch {
		return undefined;
	}
}

/**
 * Changes a record's type to NULL, which dns-packet does not parse, unless it is an address or an alias. Returns the
 * record's end offset, or undefined if it is malformed.
 */
function maskRecord(packet: Buffer, start: number): number | undefined {
	const fixedStart = skipName(packet, start);
	if (fixedStart === undefined || fixedStart + recordFixedBytes > packet.length) return undefined;

	const type = packet.readUInt16BE(fixedStart);
	const dataStart = fixedStart + recordFixedBytes;
	const end = dataStart + packet.readUInt16BE(dataStart - 2);
	if (end > packet.length) return undefined;

	if (type === recordType.CNAME) return skipName(packet, dataStart) === end ? end : undefined;
	const size = addressBytes[type];
	if (size !== undefined) return dataStart + size === end ? end : undefined;
	packet.writeUInt16BE(nullType, fixedStart);
	return end;
}
