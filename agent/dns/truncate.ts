import {
	encodedBytes,
	messageBytesMax,
	type QueryMessage,
	type ResponseMessage,
	recordBytes,
	uncompressedBytes,
} from "./message.ts";
import { type DnsRecord, recordType } from "./records.ts";

/** Maximum size of a UDP answer without EDNS (RFC 1035 section 4.2.1). */
const plainUdpBytesMax = 512;
/** Consul subtracts the size of the UDP header from the maximum size that the client advertises. */
const udpHeaderBytes = 8;
/** Upper limit for `udp_answer_limit`. */
const plainUdpAnswersMax = 8;
/** Largest UDP payload that leaves room for IP options. Larger EDNS sizes are reduced to it. */
const datagramBytesMax = 65_467;
/** Maximum size of a TCP answer: the protocol's limit of 65,535 bytes, minus the size of the DNS header. */
const tcpBytesMax = 65_523;
/**
 * Maximum number of answer records, by transport and by whether the question is for SRV records. The rest are dropped
 * before the size is checked.
 */
const answersMax = { udp: 2048, udpSrv: 640, tcp: 4096, tcpSrv: 1024 } as const;

interface FitOptions {
	readonly transport: "udp" | "tcp";
	readonly udpAnswerLimit: number;
	readonly compress: boolean;
}

/**
 * Truncates a response to the size that the transport and the client accept. Over UDP without EDNS, at most
 * `udpAnswerLimit` answer records remain. If the message is too large, the authority section is removed first, then
 * answer records from the end; at least one remains.
 *
 * A truncated message keeps only the additional records that belong to its remaining answers. It also loses its OPT
 * (EDNS) record, as Consul's responses do. `truncated` in the result says whether answers were removed.
 */
export function fitResponse(response: ResponseMessage, options: FitOptions): ResponseMessage {
	const { transport, compress } = options;
	const originalCount = response.answers.length;
	const limits = sizeLimitsFor(transport, response.query.edns?.udpSizeBytes);
	const answerLimit = udpAnswersMax(options.udpAnswerLimit);
	const isSrv = response.query.question.type === recordType.SRV;

	const capped = truncateAnswers(response, answersMaxFor(transport, isSrv), "all");
	const exceedsAnswerLimit = limits.isPlain && originalCount > answerLimit;
	// If the answer limit applies, the message must fit uncompressed, because a forwarder may decompress it for clients
	// without EDNS.
	const fitted = exceedsAnswerLimit
		? fitBytes(truncateAnswers(capped, answerLimit, "matching"), limits, false)
		: fitBytes(capped, limits, compress);

	const truncated = fitted.answers.length < originalCount;
	return truncated === fitted.truncated ? fitted : { ...fitted, truncated };
}

/** The size of the smallest answer for an instance: an A record with a compression pointer as its owner name. */
const smallestAnswerBytes = 16;

/**
 * Returns a number of answers from which on more answers do not change the result of `fitResponse`, because it already
 * removes some of them in the same way.
 */
export function countEnoughAnswers({ edns, question }: QueryMessage, transport: "udp" | "tcp"): number {
	const { isPlain, searchBytesMax } = sizeLimitsFor(transport, edns?.udpSizeBytes);
	if (isPlain) return plainUdpAnswersMax + 1;

	const farOverLimit = Math.ceil((searchBytesMax + stepwiseBytesMax) / smallestAnswerBytes);
	return 1 + Math.min(farOverLimit, answersMaxFor(transport, question.type === recordType.SRV));
}

/** The size limits for one client. There are two byte limits because Consul uses two, and we truncate as it does. */
interface SizeLimits {
	/** A message of up to this size is not truncated. */
	readonly untruncatedBytesMax: number;
	/** The size that the binary search aims for when it truncates a much larger message. */
	readonly searchBytesMax: number;
	/** Whether the client uses UDP and accepts at most 512 bytes. In that case, the number of answers is limited too. */
	readonly isPlain: boolean;
}

/** Returns the size limits. `udpSizeBytes` is the size that the client advertised with EDNS, if any. */
function sizeLimitsFor(transport: "udp" | "tcp", udpSizeBytes: number | undefined): SizeLimits {
	if (transport === "tcp") return { untruncatedBytesMax: tcpBytesMax, searchBytesMax: tcpBytesMax, isPlain: false };
	const bytesMax = Math.min(datagramBytesMax, Math.max(plainUdpBytesMax, udpSizeBytes ?? 0));
	return {
		untruncatedBytesMax: bytesMax - udpHeaderBytes,
		searchBytesMax: bytesMax,
		isPlain: bytesMax === plainUdpBytesMax,
	};
}

/** Returns the maximum number of answers for clients that accept at most 512 bytes. */
export function udpAnswersMax(udpAnswerLimit: number): number {
	return Math.min(plainUdpAnswersMax, udpAnswerLimit);
}

/** Returns the maximum number of answers. The rest are dropped before the size is checked. */
function answersMaxFor(transport: "udp" | "tcp", isSrv: boolean): number {
	return answersMax[isSrv ? (`${transport}Srv` as const) : transport];
}

/**
 * If a message exceeds the limit by more than this, Consul finds the number of records to keep by binary search.
 * Otherwise it removes one record at a time.
 */
const stepwiseBytesMax = 100;

/**
 * Removes answers until the message fits, in the same steps as Consul. As in Consul, unneeded additional records are
 * dropped only after an answer has been removed, so an answer is lost even if dropping them would have been enough.
 */
function fitBytes(response: ResponseMessage, limits: SizeLimits, compress: boolean): ResponseMessage {
	let fitted = response;
	if (uncompressedBytes(response) <= limits.untruncatedBytesMax) return response;

	while (fitted.answers.length > 1 && encodedBytes(fitted, compress) > limits.untruncatedBytesMax) {
		const withoutAuthority = { ...fitted, authority: [] };
		const isFarOverLimit = encodedBytes(withoutAuthority, compress) - limits.searchBytesMax > stepwiseBytesMax;
		const count = isFarOverLimit
			? searchFittingCount(withoutAuthority, limits.searchBytesMax, compress)
			: fitted.answers.length - 1;
		fitted = truncateAnswers(withoutAuthority, count, "matching");
	}
	return fitted;
}

/**
 * Finds the largest number of answers that fit, by binary search. This works because adding answers never makes a
 * message shorter.
 */
function searchFittingCount(response: ResponseMessage, bytesMax: number, compress: boolean): number {
	let low = 1;
	let high = Math.min(response.answers.length, fittingCountBound(response, bytesMax, compress));
	while (low < high) {
		const middle = Math.ceil((low + high) / 2);
		if (encodedBytes(truncateAnswers(response, middle, "matching"), compress) <= bytesMax) low = middle;
		else high = middle - 1;
	}
	return low;
}

/** The smallest possible size of a record: its fixed fields, plus a compression pointer as its owner name. */
const smallestRecordBytes = 12;

/** Returns a cheap upper bound on the number of answers that fit, so that a huge message is not encoded many times. */
function fittingCountBound(response: ResponseMessage, bytesMax: number, compress: boolean): number {
	if (compress) return Math.max(1, Math.floor(Math.min(bytesMax, messageBytesMax) / smallestRecordBytes));
	let bytes = 0;
	const firstOverLimit = response.answers.findIndex((record) => {
		bytes += recordBytes(record);
		return bytes > bytesMax;
	});
	return firstOverLimit < 0 ? response.answers.length : Math.max(1, firstOverLimit);
}

/**
 * Keeps the first `count` answers. With `all`, every additional record is kept. With `matching`, only the additional
 * records that belong to the remaining answers are kept, and the EDNS record is dropped.
 */
function truncateAnswers(response: ResponseMessage, count: number, additional: "all" | "matching"): ResponseMessage {
	if (response.answers.length <= count && additional === "all") return response;
	const answers = response.answers.slice(0, count);
	if (additional === "all") return { ...response, answers };
	const { edns: _dropped, ...withoutEdns } = response;
	return { ...withoutEdns, answers, additional: matchingAdditional(answers, response.additional) };
}

/**
 * Returns the first additional record for each answer's target, plus the records that its aliases lead to, in answer
 * order and without duplicates.
 */
function matchingAdditional(answers: readonly DnsRecord[], additional: readonly DnsRecord[]): readonly DnsRecord[] {
	if (additional.length === 0) return additional;

	const byOwner = new Map<string, DnsRecord>();
	for (const record of additional) {
		const owner = record.owner.toLowerCase();
		if (!byOwner.has(owner)) byOwner.set(owner, record);
	}

	const chosen = new Set<DnsRecord>();
	for (const { data } of answers) {
		let target = data.kind === "SRV" || data.kind === "CNAME" ? data.target : undefined;
		while (target !== undefined) {
			const record = byOwner.get(target.toLowerCase());
			// Stop at a record that was already chosen, in case the aliases form a loop.
			if (record === undefined || chosen.has(record)) break;
			chosen.add(record);
			target = record.data.kind === "CNAME" ? record.data.target : undefined;
		}
	}

	return [...chosen];
}
