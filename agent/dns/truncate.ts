import { countFitting, encodedBytes, type QueryMessage, type ResponseMessage, uncompressedBytes } from "./message.ts";
import { leastRecordBytes, type Room } from "./record-sizes.ts";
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

	// If the answer limit applies, the message must fit uncompressed, because a forwarder may decompress it for clients
	// without EDNS.
	const fitted =
		limits.isPlain && originalCount > answerLimit
			? fitBytes(truncateAnswers(response, answerLimit), limits, false)
			: fitBytes(capAnswers(response, answersMaxFor(transport, isSrv)), limits, compress);

	const truncated = fitted.answers.length < originalCount;
	return truncated === fitted.truncated ? fitted : { ...fitted, truncated };
}

/** Returns the room for answers. Once it is exceeded, more answers do not change the result of `fitResponse`. */
export function roomFor({ edns, question }: QueryMessage, transport: "udp" | "tcp", udpAnswerLimit: number): Room {
	const { isPlain, untruncatedBytesMax } = sizeLimitsFor(transport, edns?.udpSizeBytes);
	if (isPlain) return { answers: udpAnswersMax(udpAnswerLimit), bytes: Number.POSITIVE_INFINITY };
	return { answers: answersMaxFor(transport, question.type === recordType.SRV), bytes: untruncatedBytesMax };
}

/** The size limits for one client. There are two byte limits because Consul uses two, and we truncate as it does. */
interface SizeLimits {
	/** A message of up to this size is not truncated. */
	readonly untruncatedBytesMax: number;
	/** The size that Consul's binary search aims for when it truncates a much larger message. */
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
 * Removes answers until the message fits, with the same result as Consul. If a message is only slightly too large,
 * Consul drops unneeded additional records only after an answer, which is lost even if dropping them had been enough.
 */
function fitBytes(response: ResponseMessage, limits: SizeLimits, compress: boolean): ResponseMessage {
	const { answers } = response;
	const bytesMax = limits.untruncatedBytesMax;
	if (answers.length <= 1) return response;

	let countMax = answers.length;
	if (answers.reduce((sum, answer) => sum + leastRecordBytes(answer), 0) <= bytesMax) {
		if (uncompressedBytes(response) <= bytesMax) return response;
		const bytes = encodedBytes(response, compress);
		if (bytes <= bytesMax) return response;

		const hasAuthority = response.authority.length > 0;
		const bytesWithoutAuthority = hasAuthority ? encodedBytes({ ...response, authority: [] }, compress) : bytes;
		if (bytesWithoutAuthority - limits.searchBytesMax <= stepwiseBytesMax) countMax--;
	}

	const additionalFor = createMatcher(response.additional);
	const matched: (readonly DnsRecord[])[] = [];
	const matchNext = (answer: DnsRecord) => {
		const records = additionalFor(answer);
		matched.push(records);
		return records;
	};
	const count = Math.max(1, Math.min(countMax, countFitting(response, matchNext, bytesMax, compress)));

	const additional: DnsRecord[] = [];
	for (const records of matched.slice(0, count)) for (const record of records) additional.push(record);
	return { ...response, answers: answers.slice(0, count), authority: [], additional, edns: undefined };
}

/** Applies `answersMax`. Unlike Consul, it leaves no additional records of the answers that it removes. */
function capAnswers(response: ResponseMessage, countMax: number): ResponseMessage {
	if (response.answers.length <= countMax) return response;
	if (response.additional.length > 0) return truncateAnswers(response, countMax);
	return { ...response, answers: response.answers.slice(0, countMax) };
}

/** Keeps the first `count` answers and the additional records that belong to them, and drops the EDNS record. */
function truncateAnswers(response: ResponseMessage, count: number): ResponseMessage {
	const answers = response.answers.slice(0, count);
	const additionalFor = createMatcher(response.additional);
	const additional: DnsRecord[] = [];
	for (const answer of answers) for (const record of additionalFor(answer)) additional.push(record);
	return { ...response, answers, additional, edns: undefined };
}

const noRecords: readonly DnsRecord[] = [];

/**
 * Returns a function that finds the first additional record for an answer's target, plus the records that its aliases
 * lead to. It returns each record only once.
 */
function createMatcher(additional: readonly DnsRecord[]): (answer: DnsRecord) => readonly DnsRecord[] {
	if (additional.length === 0) return () => noRecords;

	const unused = new Map<string, DnsRecord>();
	for (const record of additional) {
		const owner = record.owner.toLowerCase();
		if (!unused.has(owner)) unused.set(owner, record);
	}

	const take = (target: string): readonly DnsRecord[] => {
		const owner = target.toLowerCase();
		const record = unused.get(owner);
		if (record === undefined) return noRecords;
		// This also ends a loop of aliases.
		unused.delete(owner);
		return record.data.kind === "CNAME" ? [record, ...take(record.data.target)] : [record];
	};
	return ({ data }) => (data.kind === "SRV" || data.kind === "CNAME" ? take(data.target) : noRecords);
}
