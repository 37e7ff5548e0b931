import { type DecodedPacket, decode } from "dns-packet";
import { headerBytes } from "./message.ts";

/** Sizes with the root as the name, and without data. */
const questionBytesMin = 5;
const recordBytesMin = 11;

/** Decodes the reply of another DNS server. Returns undefined if it is malformed. */
export function decodeReply(reply: Buffer): DecodedPacket | undefined {
	if (reply.length < headerBytes) return undefined;
	// dns-packet trusts the counts in the header, and can need more than 50 ms for a reply of 30 bytes.
	const records = reply.readUInt16BE(6) + reply.readUInt16BE(8) + reply.readUInt16BE(10);
	const bytesMin = headerBytes + reply.readUInt16BE(4) * questionBytesMin + records * recordBytesMin;
	if (reply.length < bytesMin) return undefined;
	try {
		return decode(reply);
	} catch {
		return undefined;
	}
}
