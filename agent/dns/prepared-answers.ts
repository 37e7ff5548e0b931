import { type IpAddress, ipAddressHex } from "../../lib/net/ip-address.ts";
import type { InstanceRecord, NodeRecord } from "../endpoints/index.ts";
import {
	type AnswerContext,
	matchesQuestionType,
	reportOmittedInstance,
	resolveInstanceAddress,
	type SrvContent,
	srvContent,
	srvKey,
} from "./answers.ts";
import { NumberDrawer } from "./draw.ts";
import { headerBytes } from "./message.ts";
import { nodeMetaTexts } from "./node-meta.ts";
import { recordType } from "./records.ts";

/**
 * An answer record in wire format. Its owner (the name that a DNS record belongs to) is a pointer to the question's
 * name.
 */
export interface PreparedRecord {
	readonly bytes: Buffer;
	/** Only present for SRV. */
	readonly srv?: PreparedTarget;
}

/** The target of an SRV record, with the additional records that go with it. */
export interface PreparedTarget {
	/** A number that identifies the target's name among the prepared records. Equal names have the same number. */
	readonly target: number;
	/** Whether the target is the node's name rather than an encoded address. */
	readonly isNode: boolean;
	/** The target's first label, with its length byte. */
	readonly label: Buffer;
	/** The target's address record without its owner. */
	readonly address: Buffer;
	/** The node's metadata as TXT records, without their owner, which is the node's name. */
	readonly texts: readonly Buffer[];
	/** A number that identifies the node, in the same way as `target`. */
	readonly node: number;
	/** The node's name as a label, with its length byte. */
	readonly nodeLabel: Buffer;
	/** Uncompressed length of the target's name. `nodeNameBytes` is the same for the node's name. */
	readonly targetBytes: number;
	readonly nodeNameBytes: number;
}

/** The encoded records for one question, from which the fast path picks a random selection for each answer. */
export interface PreparedAnswers {
	readonly records: readonly PreparedRecord[];
	/** Maps each instance's index to its record's index, or to -1 if the instance has no record of the requested type. */
	readonly recordIndexes: Int32Array;
	/** Draws instance indexes in random order. */
	readonly drawer: NumberDrawer;
	/**
	 * For each record, the number of the last answer that contained it. This keeps a record from appearing twice in one
	 * answer.
	 */
	readonly chosenIn: Uint32Array;
}

/** Matches labels whose text equals their bytes: printable ASCII without dots or backslashes. */
const plainLabelPattern = /^[\x21-\x2d\x2f-\x5b\x5d-\x7e]{1,63}$/;
const pointerToQuestion = 0xc000 | headerBytes;

/**
 * Encodes, ahead of time, the records that the general path (`answers.ts`) would send. Returns undefined for cases that
 * only the general path handles: host names used as addresses, unusual node names, and services without records of the
 * requested type.
 */
export function prepareAnswers(
	instances: readonly InstanceRecord[],
	context: AnswerContext,
): PreparedAnswers | undefined {
	const prepare = context.type === recordType.SRV ? prepareSrv : prepareAddresses;
	return prepare(instances, context);
}

function prepareAddresses(instances: readonly InstanceRecord[], context: AnswerContext): PreparedAnswers | undefined {
	const records: PreparedRecord[] = [];
	const numbers = new Map<string, number>();
	const recordIndexes = new Int32Array(instances.length).fill(-1);

	for (const [index, instance] of instances.entries()) {
		const resolved = resolveInstanceAddress(instance, context);
		if (resolved.kind === "nowhere") {
			reportOmittedInstance(instance, resolved.reason, context);
			continue;
		}
		if (resolved.kind !== "address") return undefined;
		if (!matchesQuestionType(resolved.address, context.type)) continue;

		const key = ipAddressHex(resolved.address);
		const recordNumber = numbers.get(key) ?? records.length;
		if (recordNumber === records.length) {
			numbers.set(key, recordNumber);
			records.push({
				bytes: Buffer.concat([questionPointerBytes, addressRecord(resolved.address, context.ttlSeconds)]),
			});
		}
		recordIndexes[index] = recordNumber;
	}

	return toPreparedAnswers(records, recordIndexes);
}

function prepareSrv(instances: readonly InstanceRecord[], context: AnswerContext): PreparedAnswers | undefined {
	const records: PreparedRecord[] = [];
	const numbers = new Map<string, number>();
	const targets = new Map<string, number>();
	const nodes = new Map<string, { readonly number: number; readonly isTarget: boolean }>();
	const recordIndexes = new Int32Array(instances.length);

	for (const [index, instance] of instances.entries()) {
		const { node } = instance;
		const resolved = resolveInstanceAddress(instance, context);
		if (resolved.kind === "name" || !plainLabelPattern.test(node.node)) return undefined;

		const key = srvKey(instance, context);
		const recordNumber = numbers.get(key) ?? records.length;
		recordIndexes[index] = recordNumber;
		if (recordNumber < records.length) continue;

		const nodeName = `${node.node}.node.${context.datacenter}.${context.domain}`;
		if (nodeName.length > 253) return undefined;
		const content = srvContent(instance, resolved, nodeName, context);
		if (content === undefined || resolved.kind !== "address") {
			recordIndexes[index] = -1;
			continue;
		}
		numbers.set(key, recordNumber);

		const name = content.target;
		const isNode = name === nodeName;
		const nodeEntry = nodes.get(node.node) ?? { number: nodes.size, isTarget: isNode };
		const texts = context.options.additionalNodeMetaTxt ? textRecords(node, context.ttlSeconds) : [];
		// The node is the SRV target of some instances but not of others, and it has TXT records. Leave this case to the
		// general path, because the order of the node's records then decides which of them survive truncation.
		if (nodeEntry.isTarget !== isNode && texts.length > 0) return undefined;
		nodes.set(node.node, nodeEntry);

		const target = targets.get(name) ?? targets.size;
		targets.set(name, target);
		records.push({
			bytes: srvRecord(content, context),
			srv: {
				target,
				isNode,
				label: labelBytes(name.slice(0, name.indexOf("."))),
				address: addressRecord(resolved.address, context.ttlSeconds),
				texts,
				node: nodeEntry.number,
				nodeLabel: labelBytes(node.node),
				targetBytes: name.length + 2,
				nodeNameBytes: nodeName.length + 2,
			},
		});
	}

	return toPreparedAnswers(records, recordIndexes);
}

function toPreparedAnswers(records: readonly PreparedRecord[], recordIndexes: Int32Array): PreparedAnswers | undefined {
	if (records.length === 0) return undefined;
	return {
		records,
		recordIndexes,
		drawer: new NumberDrawer(recordIndexes.length),
		chosenIn: new Uint32Array(records.length),
	};
}

const questionPointerBytes = Buffer.from([pointerToQuestion >> 8, pointerToQuestion & 0xff]);

/** Encodes the fields between a record's owner and its data: type, class (1 is IN), TTL and data length. */
function fixedFields(type: number, ttlSeconds: number, contentBytes: number): Buffer {
	const fixed = Buffer.alloc(10);
	fixed.writeUInt16BE(type, 0);
	fixed.writeUInt16BE(1, 2);
	fixed.writeUInt32BE(ttlSeconds, 4);
	fixed.writeUInt16BE(contentBytes, 8);
	return fixed;
}

function addressRecord(address: IpAddress, ttlSeconds: number): Buffer {
	const { bytes } = address;
	return Buffer.concat([
		fixedFields(address.version === 4 ? recordType.A : recordType.AAAA, ttlSeconds, bytes.length),
		bytes,
	]);
}

function textRecords({ meta }: NodeRecord, ttlSeconds: number): readonly Buffer[] {
	return nodeMetaTexts(meta ?? {}).map((texts) => {
		const content = Buffer.concat(texts.flatMap((text) => [Buffer.from([text.length]), text]));
		return Buffer.concat([fixedFields(recordType.TXT, ttlSeconds, content.length), content]);
	});
}

function srvRecord({ priority, weight, port, target }: SrvContent, context: AnswerContext): Buffer {
	const labels = target.split(".").map(labelBytes);
	const numbers = Buffer.alloc(6);
	numbers.writeUInt16BE(priority, 0);
	numbers.writeUInt16BE(weight, 2);
	numbers.writeUInt16BE(port, 4);
	const content = Buffer.concat([numbers, ...labels, Buffer.from([0])]);
	return Buffer.concat([
		questionPointerBytes,
		fixedFields(recordType.SRV, context.ttlSeconds, content.length),
		content,
	]);
}

function labelBytes(label: string): Buffer {
	return Buffer.concat([Buffer.from([label.length]), Buffer.from(label, "latin1")]);
}
