import { encodeName } from "./encoded-names.ts";
import { recordBytes, textBytes } from "./record-sizes.ts";
import type { DnsRecord, Sections } from "./records.ts";
import { recordType, responseCode } from "./records.ts";

// Decodes DNS questions and encodes responses (RFC 1035 section 4.1). The 12-byte header consists of six 16-bit fields:
// the ID (offset 0), the flags (2), and the numbers of questions (4), answers (6), authority records (8) and additional
// records (10). A record consists of its owner name, 10 bytes of fixed fields (type, class, TTL, data length) and its
// data. A name is a sequence of labels, each preceded by its length, and ends with a zero byte or with a pointer to an
// earlier name.

export const headerBytes = 12;
/** Maximum size of a message, because its length has 16 bits on TCP. */
const messageBytesMax = 65_535;

const opcodeQuery = 0;
const opcodeNotify = 4;
const flagResponse = 0x8000;
const flagAuthoritative = 0x0400;
const flagTruncated = 0x0200;
const flagRecursionDesired = 0x0100;
const flagRecursionAvailable = 0x0080;
const flagCheckingDisabled = 0x0010;
const flagAuthenticData = 0x0020;
/** The flags that an error reply (FORMERR or NOTIMP) copies from the question. */
const errorReplyEchoedFlags =
	flagTruncated | flagRecursionDesired | flagRecursionAvailable | flagAuthenticData | flagCheckingDisabled;
const optionClientSubnet = 8;

export interface Question {
	/**
	 * The dotted name without a trailing dot, spelled as received. Bytes that are not valid UTF-8 are replaced, so only
	 * `wire` is exact.
	 */
	readonly name: string;
	/** The name's labels. Unlike `name`, they distinguish a dot inside a label from one between two labels. */
	readonly labels: readonly string[];
	readonly type: number;
	/** Name, type and class as received. The answer echoes them. */
	readonly wire: Uint8Array;
}

export interface Edns {
	readonly udpSizeBytes: number;
	/** The content of the client subnet option (RFC 7871): family, source and scope prefix lengths, and address. */
	readonly clientSubnet?: Uint8Array | undefined;
}

export interface QueryMessage {
	readonly id: number;
	readonly opcode: number;
	readonly recursionDesired: boolean;
	readonly checkingDisabled: boolean;
	readonly question: Question;
	readonly edns?: Edns | undefined;
}

/**
 * How to handle a packet:
 * - "query": answer the question
 * - "refuse": send `reply`, which is a FORMERR or NOTIMP error
 * - "ignore": send nothing, because the packet is too short or is itself a response, and answering a response could
 *   cause an endless loop
 */
type Decoded =
	| { readonly kind: "query"; readonly query: QueryMessage }
	| { readonly kind: "refuse"; readonly reply: Uint8Array }
	| { readonly kind: "ignore" };

/** Decodes a question. Never throws, and the work is bounded by the packet's length. */
export function decodeQuery(packet: Buffer): Decoded {
	if (packet.length < headerBytes) return { kind: "ignore" };
	const flags = packet.readUInt16BE(2);
	if ((flags & flagResponse) !== 0) return { kind: "ignore" };

	const opcode = (flags >> 11) & 0xf;
	if (opcode !== opcodeQuery && opcode !== opcodeNotify) return errorReply(packet, opcode, responseCode.NOTIMP);

	// Accept exactly one question. NOTIFY may have a SOA record in the answer section, and IXFR may have one in the
	// authority section (RFC 1996, RFC 1995).
	const hasValidCounts =
		packet.readUInt16BE(4) === 1 &&
		packet.readUInt16BE(6) <= 1 &&
		packet.readUInt16BE(8) <= 1 &&
		packet.readUInt16BE(10) <= 2;
	const question = hasValidCounts ? readQuestion(packet) : undefined;
	if (question === undefined) return errorReply(packet, opcodeQuery, responseCode.FORMERR);

	const edns = readEdns(packet, headerBytes + question.wire.length);
	if (edns === "malformed") return errorReply(packet, opcodeQuery, responseCode.FORMERR, question);

	const query = {
		id: packet.readUInt16BE(0),
		opcode,
		recursionDesired: opcode === opcodeQuery && (flags & flagRecursionDesired) !== 0,
		checkingDisabled: opcode === opcodeQuery && (flags & flagCheckingDisabled) !== 0,
		question,
		edns,
	};
	return { kind: "query", query };
}

/** Builds an error reply with the question's ID and flags, and with the question itself if it could be read. */
function errorReply(packet: Buffer, opcode: number, code: number, question?: Question): Decoded {
	const header = Buffer.alloc(headerBytes);
	header.writeUInt16BE(packet.readUInt16BE(0), 0);
	// Consul echoes the packet's header: all flags except AA and the reserved bit stay as received.
	const echoedFlags = packet.readUInt16BE(2) & errorReplyEchoedFlags;
	header.writeUInt16BE(flagResponse | (opcode << 11) | echoedFlags | code, 2);
	header.writeUInt16BE(question === undefined ? 0 : 1, 4);
	return { kind: "refuse", reply: question === undefined ? header : Buffer.concat([header, question.wire]) };
}

/**
 * Reads the question that follows the header. Rejects compressed names, because there is no earlier name to point to.
 */
function readQuestion(packet: Buffer): Question | undefined {
	const labels: string[] = [];
	let at = headerBytes;
	for (;;) {
		const length = packet[at];
		if (length === undefined || length > 63 || at - headerBytes + length > 254) return undefined;
		at++;
		if (length === 0) break;
		labels.push(packet.toString("utf8", at, at + length));
		at += length;
	}

	const end = at + 4;
	if (end > packet.length) return undefined;
	return { name: labels.join("."), labels, type: packet.readUInt16BE(at), wire: packet.subarray(headerBytes, end) };
}

/** Reads the records after the question and returns the content of the OPT record, if there is one. */
function readEdns(packet: Buffer, start: number): Edns | undefined | "malformed" {
	const recordsBeforeAdditional = packet.readUInt16BE(6) + packet.readUInt16BE(8);
	const count = recordsBeforeAdditional + packet.readUInt16BE(10);
	let edns: Edns | undefined;
	let at = start;

	// Like Consul, accept a message that contains fewer records than its header announces.
	for (let index = 0; index < count && at < packet.length; index++) {
		const fixedStart = skipName(packet, at);
		if (fixedStart === undefined || fixedStart + 10 > packet.length) return "malformed";
		const dataStart = fixedStart + 10;
		const dataEnd = dataStart + packet.readUInt16BE(fixedStart + 8);
		if (dataEnd > packet.length) return "malformed";

		if (index >= recordsBeforeAdditional && packet.readUInt16BE(fixedStart) === recordType.OPT) {
			const clientSubnet = readClientSubnet(packet.subarray(dataStart, dataEnd));
			if (clientSubnet === "malformed") return "malformed";
			const udpSizeBytes = packet.readUInt16BE(fixedStart + 2);
			edns ??= clientSubnet === undefined ? { udpSizeBytes } : { udpSizeBytes, clientSubnet };
		}
		at = dataEnd;
	}

	return edns;
}

/** Returns the offset just past a name. Pointers are not followed, so their targets do not matter. */
export function skipName(packet: Buffer, start: number): number | undefined {
	let at = start;
	for (;;) {
		const length = packet[at];
		if (length === undefined) return undefined;
		if ((length & 0xc0) === 0xc0) return at + 2;
		if (length > 63) return undefined;
		at += 1 + length;
		if (length === 0) return at;
	}
}

function readClientSubnet(options: Buffer): Uint8Array | undefined | "malformed" {
	let subnet: Uint8Array | undefined;
	for (let at = 0; at < options.length; ) {
		if (at + 4 > options.length) return "malformed";
		const end = at + 4 + options.readUInt16BE(at + 2);
		if (end > options.length) return "malformed";

		if (options.readUInt16BE(at) === optionClientSubnet) {
			const content = options.subarray(at + 4, end);
			if (!isClientSubnet(content)) return "malformed";
			subnet = content;
		}
		at = end;
	}

	return subnet;
}

/**
 * Checks a client subnet (RFC 7871 section 6): the family must be 1 (IPv4) or 2 (IPv6), and the prefix lengths and the
 * address must fit that family.
 */
function isClientSubnet(content: Buffer): boolean {
	if (content.length < 4) return false;
	const family = content.readUInt16BE(0);
	const bytesMax = family === 1 ? 4 : family === 2 ? 16 : 0;
	const prefixBits = content[2] ?? 0;
	const scopeBits = content[3] ?? 0;
	return prefixBits <= bytesMax * 8 && scopeBits <= bytesMax * 8 && content.length - 4 <= bytesMax;
}

interface ResponseEdns extends Edns {
	readonly subnetIsGlobal: boolean;
	/** Whether this is a stale answer, served because the lookup is failing. */
	readonly isStale?: boolean;
}

export interface ResponseMessage extends Sections {
	readonly query: QueryMessage;
	readonly code: number;
	readonly authoritative: boolean;
	readonly truncated: boolean;
	readonly recursionAvailable: boolean;
	/**
	 * If present, an OPT record is sent. If `subnetIsGlobal` is false, the answer is only valid for the client's subnet.
	 */
	readonly edns?: ResponseEdns | undefined;
}

/**
 * One buffer is enough, because encoding is synchronous and only one message is written at a time. It is larger than a
 * message, so that a record can be written before its size is checked.
 */
const scratch = Buffer.alloc(messageBytesMax + 4096);

/** Encodes the message. Returns undefined if it would exceed `messageBytesMax`. */
export function encodeResponse(response: ResponseMessage, compress: boolean): Buffer | undefined {
	const bytes = write(response, compress);
	if (bytes === undefined) return undefined;

	const message = Buffer.allocUnsafe(bytes);
	scratch.copy(message, 0, 0, bytes);
	return message;
}

/** Returns the length of the encoded message; Infinity if it would exceed `messageBytesMax`. */
export function encodedBytes(response: ResponseMessage, compress: boolean): number {
	return write(response, compress) ?? Number.POSITIVE_INFINITY;
}

/**
 * Returns how many answers fit into `bytesMax` together with their additional records, in a message without other
 * records. It writes each record once, and stops at the first answer that does not fit.
 */
export function countFitting(
	response: ResponseMessage,
	additionalFor: (answer: DnsRecord) => readonly DnsRecord[],
	bytesMax: number,
	compress: boolean,
): number {
	const writer = new MessageWriter(response.query.question, compress);
	writer.writeHeader(response);
	let additionalBytes = 0;
	let count = 0;

	for (const answer of response.answers) {
		if (!writer.writeRecord(answer)) break;
		const answersEnd = writer.at;
		// Additional records follow all the answers, so in a large message their names may be out of a pointer's reach.
		writer.remembersNames = bytesMax <= pointerMax;
		for (const record of additionalFor(answer)) if (!writer.writeRecord(record)) return count;
		if (writer.at + additionalBytes > bytesMax) break;

		additionalBytes += writer.at - answersEnd;
		writer.at = answersEnd;
		writer.remembersNames = true;
		count++;
	}
	return count;
}

/** Writes the message into `scratch`. Returns its length, or undefined if it is too large. */
function write(response: ResponseMessage, compress: boolean): number | undefined {
	const writer = new MessageWriter(response.query.question, compress);
	writer.writeHeader(response);
	for (const section of [response.answers, response.authority, response.additional]) {
		for (const record of section) if (!writer.writeRecord(record)) return undefined;
	}
	if (response.edns !== undefined && !writer.writeOpt(response.edns)) return undefined;
	return writer.at;
}

/**
 * Maximum size of a record: three uncompressed names and the fixed fields of a SOA record, which is the largest kind
 * apart from TXT. TXT data is counted separately.
 */
const recordBytesMax = 2 * 256 + 256 + 40;
/** An extended error (RFC 8914, option 15) with the code 3, "stale answer". */
const staleOption = Uint8Array.of(0, 15, 0, 2, 0, 3);
/** Maximum offset of a pointer, which has 14 bits (RFC 1035 section 4.1.4). */
const pointerMax = 0x3fff;

/** Values for the `mayPoint` parameter of `#writeName`. */
const compressible = true;
const uncompressible = false;

/** Writes one message into `scratch`. */
class MessageWriter {
	// The offset at which the next byte is written.
	at = 0;
	/** Whether later names may point to the names that are written now. */
	remembersNames = true;
	/**
	 * Offsets of the names written so far, and of their suffixes. The keys are case-sensitive, so that each owner keeps
	 * its spelling.
	 */
	readonly #offsets = new Map<string, number>();
	#isQuestionIndexed = false;
	readonly #question: Question;
	readonly #compress: boolean;

	constructor(question: Question, compress: boolean) {
		this.#question = question;
		this.#compress = compress;
	}

	writeHeader(response: ResponseMessage): void {
		const { query } = response;
		scratch.writeUInt16BE(query.id, 0);
		scratch.writeUInt16BE(
			flagResponse |
				(query.opcode << 11) |
				(response.authoritative ? flagAuthoritative : 0) |
				(response.truncated ? flagTruncated : 0) |
				(query.recursionDesired ? flagRecursionDesired : 0) |
				(response.recursionAvailable ? flagRecursionAvailable : 0) |
				(query.checkingDisabled ? flagCheckingDisabled : 0) |
				response.code,
			2,
		);

		scratch.writeUInt16BE(1, 4);
		scratch.writeUInt16BE(response.answers.length, 6);
		scratch.writeUInt16BE(response.authority.length, 8);
		scratch.writeUInt16BE(response.additional.length + (response.edns === undefined ? 0 : 1), 10);

		scratch.set(this.#question.wire, headerBytes);
		this.at = headerBytes + this.#question.wire.length;
	}

	/** Writes a record. Returns false if it does not fit. */
	writeRecord(record: DnsRecord): boolean {
		const mayOverflowBuffer = this.at + recordBytesMax + textBytes(record) > scratch.length;
		if (mayOverflowBuffer && !this.#fits(record)) return false;

		const { data } = record;
		this.#writeName(record.owner, compressible);
		scratch.writeUInt16BE(recordType[data.kind], this.at);
		scratch.writeUInt16BE(1, this.at + 2);
		scratch.writeUInt32BE(record.ttlSeconds, this.at + 4);
		this.at += 10;

		const dataStart = this.at;
		switch (data.kind) {
			case "A":
			case "AAAA":
				scratch.set(data.address, this.at);
				this.at += data.address.length;
				break;
			case "CNAME":
			case "NS":
			case "PTR":
				this.#writeName(data.target, compressible);
				break;
			case "SRV":
				scratch.writeUInt16BE(data.priority, this.at);
				scratch.writeUInt16BE(data.weight, this.at + 2);
				scratch.writeUInt16BE(data.port, this.at + 4);
				this.at += 6;
				// The target is not compressed (RFC 2782), but later names may point to it.
				this.#writeName(data.target, uncompressible);
				break;
			case "TXT":
				for (const text of data.texts) {
					scratch[this.at] = text.length;
					scratch.set(text, this.at + 1);
					this.at += 1 + text.length;
				}
				break;
			case "SOA":
				this.#writeName(data.primary, compressible);
				this.#writeName(data.mailbox, compressible);
				for (const value of [
					data.serial,
					data.refreshSeconds,
					data.retrySeconds,
					data.expireSeconds,
					data.minTtlSeconds,
				]) {
					scratch.writeUInt32BE(value, this.at);
					this.at += 4;
				}
				break;
		}

		scratch.writeUInt16BE(this.at - dataStart, dataStart - 2);
		// Check the limit afterwards, because the size of the compressed names is not known until they are written.
		return this.at <= messageBytesMax;
	}

	/** Writes an OPT record (RFC 6891 section 6.1.2) with version 0 and no flags. Returns false if it does not fit. */
	writeOpt(edns: ResponseEdns): boolean {
		const subnet = edns.clientSubnet;
		const staleBytes = edns.isStale === true ? staleOption.length : 0;
		const optionBytes = (subnet === undefined ? 0 : 4 + subnet.length) + staleBytes;
		if (this.at + 11 + optionBytes > messageBytesMax) return false;

		scratch[this.at] = 0;
		scratch.writeUInt16BE(recordType.OPT, this.at + 1);
		scratch.writeUInt16BE(edns.udpSizeBytes, this.at + 3);
		scratch.writeUInt32BE(0, this.at + 5);
		scratch.writeUInt16BE(optionBytes, this.at + 9);
		this.at += 11;

		if (subnet !== undefined) {
			scratch.writeUInt16BE(optionClientSubnet, this.at);
			scratch.writeUInt16BE(subnet.length, this.at + 2);
			scratch.set(subnet, this.at + 4);
			// A scope of 0 means that the answer is valid for every client (RFC 7871 section 7.2.1).
			scratch[this.at + 7] = edns.subnetIsGlobal ? 0 : (subnet[2] ?? 0);
			this.at += 4 + subnet.length;
		}

		if (staleBytes > 0) scratch.set(staleOption, this.at);
		this.at += staleBytes;
		return true;
	}

	/** Returns whether the record fits without compression. Only needed near the end of the buffer. */
	#fits(record: DnsRecord): boolean {
		return this.at + recordBytes(record) <= messageBytesMax;
	}

	/**
	 * Writes a name. If compression is on and `mayPoint` is true, a suffix that was written before is replaced by a
	 * pointer.
	 */
	#writeName(name: string, mayPoint: boolean): void {
		if (name === this.#question.name) {
			if (this.#compress && mayPoint) this.#writePointer(headerBytes);
			else this.#writeQuestionName();
			return;
		}

		if (this.#compress && !this.#isQuestionIndexed) this.#indexQuestion();
		const knownOffset = mayPoint ? this.#offsets.get(name) : undefined;
		if (knownOffset !== undefined) {
			this.#writePointer(knownOffset);
			return;
		}

		const encoded = encodeName(name);
		scratch.set(encoded.wire, this.at);
		this.at += encoded.wire.length;
		if (!this.#compress) return;

		for (let suffix = encoded; suffix.parent !== undefined; suffix = suffix.parent) {
			const start = this.at - suffix.wire.length;
			const suffixOffset = this.#offsets.get(suffix.text);
			if (suffixOffset === undefined) {
				if (this.remembersNames && start <= pointerMax) this.#offsets.set(suffix.text, start);
				continue;
			}

			// The shorter suffixes are known, too.
			if (!mayPoint) return;
			this.at = start;
			this.#writePointer(suffixOffset);
			return;
		}
	}

	/**
	 * Writes the question's name from its original bytes, because decoding it as UTF-8 may have replaced some of them.
	 */
	#writeQuestionName(): void {
		const name = this.#question.wire.subarray(0, -4);
		scratch.set(name, this.at);
		this.at += name.length;
	}

	#writePointer(offset: number): void {
		scratch.writeUInt16BE(0xc000 | offset, this.at);
		this.at += 2;
	}

	/**
	 * Remembers the offsets of the question's name and its suffixes. This is deferred until a different name is written,
	 * because most answers contain no other name.
	 */
	#indexQuestion(): void {
		this.#isQuestionIndexed = true;
		const { name, labels, wire } = this.#question;
		let offset = 0;
		let start = 0;
		for (const label of labels) {
			this.#offsets.set(name.slice(start), headerBytes + offset);
			start += label.length + 1;
			offset += 1 + (wire[offset] ?? 0);
		}
	}
}

/** Returns the message's uncompressed length. This upper bound is cheaper to compute than `encodedBytes`. */
export function uncompressedBytes({ query, answers, authority, additional, edns }: ResponseMessage): number {
	let bytes = headerBytes + query.question.wire.length;
	for (const section of [answers, authority, additional]) for (const record of section) bytes += recordBytes(record);
	// An OPT record has 11 bytes, and the header of its client subnet option has 4 more.
	return edns === undefined ? bytes : bytes + 15 + staleOption.length + (edns.clientSubnet?.length ?? 0);
}
