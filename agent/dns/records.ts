/** Record and question types by name (IANA, DNS parameters). Other types are plain numbers. */
export const recordType = {
	A: 1,
	NS: 2,
	CNAME: 5,
	SOA: 6,
	PTR: 12,
	TXT: 16,
	AAAA: 28,
	SRV: 33,
	OPT: 41,
	AXFR: 252,
	ANY: 255,
} as const;

export const responseCode = {
	NOERROR: 0,
	FORMERR: 1,
	SERVFAIL: 2,
	NXDOMAIN: 3,
	NOTIMP: 4,
	REFUSED: 5,
} as const;

export type RecordData =
	| { readonly kind: "A" | "AAAA"; readonly address: Uint8Array }
	| { readonly kind: "CNAME" | "NS" | "PTR"; readonly target: string }
	| {
			readonly kind: "SRV";
			readonly priority: number;
			readonly weight: number;
			readonly port: number;
			readonly target: string;
	  }
	/** Strings of at most 255 bytes each. Readers join them (RFC 1035 section 3.3.14). */
	| { readonly kind: "TXT"; readonly texts: readonly Uint8Array[] }
	| {
			readonly kind: "SOA";
			readonly primary: string;
			readonly mailbox: string;
			readonly serial: number;
			readonly refreshSeconds: number;
			readonly retrySeconds: number;
			readonly expireSeconds: number;
			readonly minTtlSeconds: number;
	  };

/**
 * A resource record of class IN. Names are dotted strings without a trailing dot, spelled as they are sent. The root
 * name is the empty string.
 */
export interface DnsRecord {
	readonly owner: string;
	readonly ttlSeconds: number;
	readonly data: RecordData;
}

/** The three record sections of an answer, without EDNS's OPT record. */
export interface Sections {
	readonly answers: readonly DnsRecord[];
	readonly authority: readonly DnsRecord[];
	readonly additional: readonly DnsRecord[];
}

const labelBytesMax = 63;
const nameBytesMax = 253;

/**
 * Returns whether the name can be encoded in a message: each label must be 1 to 63 bytes long, and the whole name at
 * most 253 (RFC 1035 section 2.3.4).
 */
export function isEncodableName(name: string): boolean {
	if (Buffer.byteLength(name) > nameBytesMax) return false;

	for (let start = 0; start <= name.length; ) {
		const dot = name.indexOf(".", start);
		const end = dot < 0 ? name.length : dot;
		const length = end - start;
		if (length === 0 || length > labelBytesMax) return false;
		// UTF-8 needs at most 3 bytes for each UTF-16 unit, so the bytes only have to be counted for labels of more than 21
		// characters.
		if (length * 3 > labelBytesMax && Buffer.byteLength(name.slice(start, end)) > labelBytesMax) return false;
		start = end + 1;
	}

	return true;
}

/** Whitespace, control characters, and punctuation that cannot appear in a host name. */
const invalidHostNameCharacter = /[\s\p{Cc}"'\\/:;,()<>@[\]{}|`]/u;
/**
 * Matches text that has only digits and dots. It is probably a mistyped IP address, so it is not accepted as a host
 * name.
 */
const dottedNumbersPattern = /^[\d.]+\.[\d.]*$/;

/** Returns whether the text is a host name that an instance can use instead of an IP address. */
export function isHostName(text: string): boolean {
	return isEncodableName(text) && !invalidHostNameCharacter.test(text) && !dottedNumbersPattern.test(text);
}
