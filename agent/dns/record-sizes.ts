import type { DnsRecord } from "./records.ts";

/** How many answers a response can hold. With more answers or more bytes than this, it is certainly truncated. */
export interface Room {
	readonly answers: number;
	/** For the sum of `leastRecordBytes`. */
	readonly bytes: number;
}

export const unlimitedRoom: Room = { answers: Number.POSITIVE_INFINITY, bytes: Number.POSITIVE_INFINITY };

/** The fixed fields of a record, plus a compression pointer as its owner name. */
const leastHeadBytes = 12;

/** Returns a lower bound on the length of a record. It is exact for most compressed answers. */
export function leastRecordBytes({ data }: DnsRecord): number {
	if (data.kind === "SRV") return leastHeadBytes + 6 + data.target.length + 2;
	return leastHeadBytes + (data.kind === "A" || data.kind === "AAAA" ? data.address.length : 0);
}

/** Returns the length of a record without compression. */
export function recordBytes({ owner, data }: DnsRecord): number {
	return nameBytes(owner) + 10 + dataBytes(data);
}

function dataBytes(data: DnsRecord["data"]): number {
	switch (data.kind) {
		case "A":
		case "AAAA":
			return data.address.length;
		case "CNAME":
		case "NS":
		case "PTR":
			return nameBytes(data.target);
		case "SRV":
			return 6 + nameBytes(data.target);
		case "TXT":
			return data.texts.reduce((sum, text) => sum + 1 + text.length, 0);
		case "SOA":
			return nameBytes(data.primary) + nameBytes(data.mailbox) + 20;
	}
}

/** Returns the length of the data of a TXT record, and 0 for other records. */
export function textBytes({ data }: DnsRecord): number {
	return data.kind === "TXT" ? dataBytes(data) : 0;
}

function nameBytes(name: string): number {
	return name === "" ? 1 : Buffer.byteLength(name) + 2;
}
