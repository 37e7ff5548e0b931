import type { Random } from "../../lib/env/index.ts";
import { headerBytes, messageBytesMax } from "./message.ts";
import type { PreparedAnswers, PreparedRecord, PreparedTarget } from "./prepared-answers.ts";
import { recordType } from "./records.ts";

// Assembles the responses of the DNS fast path (`fast-path.ts`) from records that were encoded ahead of time.
//
// The target of an SRV record is either `<node>.node.<datacenter>.<domain>` or `<hex>.addr.<datacenter>.<domain>`. Its
// second label, `node` or `addr`, is called its kind. Names are compressed: a 2-byte pointer replaces a suffix that
// occurs earlier in the message. A pointer has 14 bits, so it reaches only offsets up to `pointerMax`.

/** The parts of a question that determine the bytes of its answer. */
export interface FastQuestion {
	readonly id: number;
	/** The answer's flags. */
	readonly flags: number;
	/** Name, type and class, as received. */
	readonly wire: Buffer;
	/**
	 * Offset of `<datacenter>.<domain>` in the packet. It is 0 if the question does not contain the datacenter, or does
	 * not spell it exactly as the answer does.
	 */
	readonly datacenterOffset: number;
	/** The UDP size that the client advertised with EDNS. Undefined if the question has no OPT record. */
	readonly udpSizeBytes: number | undefined;
}

/**
 * Which additional records to send:
 * - `all`: every additional record, plus the OPT record
 * - `matching`: only one address record per SRV target, as in a truncated answer
 */
export type Additional = "all" | "matching";

const optBytes = 11;
const pointerBytes = 2;
const pointerMax = 0x3fff;
/** Size of an SRV record before its target: pointer to the question, fixed fields, priority, weight and port. */
const beforeTargetBytes = 2 + 10 + 6;
const kindLabels = { node: Buffer.from("\x04node", "latin1"), addr: Buffer.from("\x04addr", "latin1") } as const;

/** One buffer is enough, because only one message is written at a time. */
const scratch = Buffer.alloc(messageBytesMax);
/**
 * Counts the calls of `chooseRecords`. Each call marks the records that it chooses with its own number in `chosenIn`,
 * so the marks of earlier calls never have to be cleared.
 */
let drawNumber = 0;

/** Chooses up to `countMax` distinct records at random, and returns them in the order in which to send them. */
export function chooseRecords(prepared: PreparedAnswers, countMax: number, random: Random): readonly PreparedRecord[] {
	const chosen: PreparedRecord[] = [];
	const { chosenIn, recordIndexes, records } = prepared;
	drawNumber = (drawNumber + 1) >>> 0;

	prepared.drawer.draw(random, (instanceIndex) => {
		const index = recordIndexes[instanceIndex] as number;
		if (index >= 0 && chosenIn[index] !== drawNumber) {
			chosenIn[index] = drawNumber;
			chosen.push(records[index] as PreparedRecord);
		}
		return chosen.length >= countMax;
	});

	return chosen;
}

/** Returns the answer's uncompressed length, which is an upper bound on the length that `writeAnswer` produces. */
export function uncompressedAnswerBytes(
	{ wire, udpSizeBytes }: FastQuestion,
	chosen: readonly PreparedRecord[],
	additional: Additional,
): number {
	// The question ends with 4 bytes for its type and class.
	const ownerBytes = wire.length - 4;
	let bytes = headerBytes + wire.length + (additional === "all" && udpSizeBytes !== undefined ? optBytes + 4 : 0);

	for (const { bytes: answer, srv } of chosen) {
		bytes += answer.length - pointerBytes + ownerBytes;
		if (srv === undefined) continue;
		bytes += srv.targetBytes + srv.address.length;
		if (additional === "all") for (const text of srv.texts) bytes += srv.nodeNameBytes + text.length;
	}
	return bytes;
}

/**
 * Returns how many of the chosen records fit into `bytesMax`, allowing for one additional record per target. The count
 * is at least 1. Returns undefined if the first name of a kind (`node` or `addr`) is too far into the message for a
 * pointer to reach.
 */
export function countFitting(
	question: FastQuestion,
	chosen: readonly PreparedRecord[],
	bytesMax: number,
): number | undefined {
	const seenTargets = new Set<number>();
	// The kinds of targets (true for `node`, false for `addr`) whose suffix a pointer can reach.
	const pointableKinds = new Set<boolean>();
	let answersEnd = headerBytes + question.wire.length;
	let additionalBytes = 0;
	let count = 0;

	for (const { bytes, srv } of chosen) {
		if (srv !== undefined && !seenTargets.has(srv.target)) {
			seenTargets.add(srv.target);
			const canPoint = answersEnd + beforeTargetBytes + srv.label.length <= pointerMax;
			if (canPoint) pointableKinds.add(srv.isNode);
			else if (!pointableKinds.has(srv.isNode)) return undefined;
			additionalBytes += srv.address.length + pointerBytes + (canPoint ? 0 : srv.label.length);
		}

		answersEnd += bytes.length;
		if (answersEnd + additionalBytes > bytesMax) break;
		count++;
	}

	return Math.max(1, count);
}

/** Offsets of names in the message that is being written. */
interface NameOffsets {
	/** Maps the number of an SRV target to the offset of its name. */
	readonly targets: Map<number, number>;
	/** Maps the number of a node to the offset of its name, for nodes that are not themselves SRV targets. */
	readonly nodes: Map<number, number>;
	/** Offset of `node.<datacenter>.<domain>`; 0 until it has been written. */
	node: number;
	/** Offset of `addr.<datacenter>.<domain>`; 0 until it has been written. */
	addr: number;
	// Offset of `<datacenter>.<domain>`; 0 until it has been written.
	datacenter: number;
}

/**
 * Writes an answer that is byte-identical to the one that the general path (`message.ts`) encodes. Returns undefined if
 * it would exceed 64 KiB.
 */
export function writeAnswer(
	question: FastQuestion,
	chosen: readonly PreparedRecord[],
	additional: Additional,
): Buffer | undefined {
	const { wire } = question;
	scratch.writeUInt16BE(question.id, 0);
	scratch.writeUInt16BE(question.flags, 2);
	// These two counts are written together: one question, and the number of answers.
	scratch.writeUInt32BE(0x10000 | chosen.length, 4);
	scratch.writeUInt16BE(0, 8);
	scratch.set(wire, headerBytes);

	const writer = new AnswerWriter(headerBytes + wire.length, question.datacenterOffset);
	for (const record of chosen) if (!writer.writeAnswerRecord(record)) return undefined;
	if (chosen[0]?.srv !== undefined && !writer.writeAdditionalSection(chosen, additional)) return undefined;
	if (additional === "all" && question.udpSizeBytes !== undefined && !writer.writeOpt(question.udpSizeBytes))
		return undefined;

	scratch.writeUInt16BE(writer.additionalCount, 10);
	return Buffer.from(scratch.subarray(0, writer.position));
}

/** Writes records into `scratch`. Its public methods return false if the message would become too large. */
class AnswerWriter {
	position: number;
	additionalCount = 0;
	/** Created for the first SRV record. */
	#offsets: NameOffsets | undefined;
	readonly #datacenterOffset: number;

	constructor(position: number, datacenterOffset: number) {
		this.position = position;
		this.#datacenterOffset = datacenterOffset;
	}

	writeAnswerRecord({ bytes, srv }: PreparedRecord): boolean {
		if (this.position + bytes.length > messageBytesMax) return false;
		if (srv !== undefined) this.#rememberTarget(srv, this.position + beforeTargetBytes);
		this.#append(bytes);
		return true;
	}

	writeAdditionalSection(chosen: readonly PreparedRecord[], which: Additional): boolean {
		const written = which === "matching" ? new Set<number>() : undefined;
		const offsets = this.#nameOffsets();

		for (const { srv } of chosen) {
			if (srv === undefined || written?.has(srv.target) === true) continue;
			written?.add(srv.target);
			const kind = srv.isNode ? "node" : "addr";
			if (!this.#writeAdditionalRecord(offsets.targets, srv.target, srv.label, kind, srv.address)) return false;
			if (which === "matching") continue;

			for (const text of srv.texts) {
				const fits = srv.isNode
					? this.#writeAdditionalRecord(offsets.targets, srv.target, srv.label, "node", text)
					: this.#writeAdditionalRecord(offsets.nodes, srv.node, srv.nodeLabel, "node", text);
				if (!fits) return false;
			}
		}

		return true;
	}

	writeOpt(udpSizeBytes: number): boolean {
		if (this.position + optBytes > messageBytesMax) return false;
		scratch.fill(0, this.position, this.position + optBytes);
		scratch.writeUInt16BE(recordType.OPT, this.position + 1);
		scratch.writeUInt16BE(udpSizeBytes, this.position + 3);
		this.position += optBytes;
		this.additionalCount++;
		return true;
	}

	#nameOffsets(): NameOffsets {
		this.#offsets ??= { targets: new Map(), nodes: new Map(), node: 0, addr: 0, datacenter: this.#datacenterOffset };
		return this.#offsets;
	}

	/**
	 * Remembers the offsets of a target and its suffixes, if they fit into the 14 bits of a pointer, so that later names
	 * can point to them. The target itself is written in full (RFC 2782).
	 */
	#rememberTarget({ target, isNode, label }: PreparedTarget, start: number): void {
		const offsets = this.#nameOffsets();
		if (start <= pointerMax && !offsets.targets.has(target)) offsets.targets.set(target, start);

		const kindStart = start + label.length;
		const kind = isNode ? "node" : "addr";
		if (offsets[kind] === 0 && kindStart <= pointerMax) offsets[kind] = kindStart;

		const datacenterStart = kindStart + kindLabels[kind].length;
		if (offsets.datacenter === 0 && datacenterStart <= pointerMax) offsets.datacenter = datacenterStart;
	}

	// Writes an additional record: the owner name `<label>.<kind>.<datacenter>.<domain>`, compressed as far as possible,
	// followed by `rest`. `table` maps `nameNumber` to the name's offset if the name has been written before.
	#writeAdditionalRecord(
		table: Map<number, number>,
		nameNumber: number,
		label: Buffer,
		kind: keyof typeof kindLabels,
		rest: Buffer,
	): boolean {
		const kindLabel = kindLabels[kind];
		if (this.position + label.length + kindLabel.length + pointerBytes + rest.length > messageBytesMax) return false;

		const offsets = this.#nameOffsets();
		const offset = table.get(nameNumber);
		if (offset !== undefined) {
			this.#writePointer(offset);
		} else {
			if (this.position <= pointerMax) table.set(nameNumber, this.position);
			this.#append(label);
			if (offsets[kind] !== 0) {
				this.#writePointer(offsets[kind]);
			} else {
				if (this.position <= pointerMax) offsets[kind] = this.position;
				this.#append(kindLabel);
				this.#writePointer(offsets.datacenter);
			}
		}

		this.#append(rest);
		this.additionalCount++;
		return true;
	}

	#append(bytes: Buffer): void {
		scratch.set(bytes, this.position);
		this.position += bytes.length;
	}

	#writePointer(offset: number): void {
		scratch.writeUInt16BE(0xc000 | offset, this.position);
		this.position += pointerBytes;
	}
}
