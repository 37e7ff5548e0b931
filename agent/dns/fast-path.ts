import { BoundedMap } from "../../lib/collections/bounded-map.ts";
import type { DnsConfig } from "../config/index.ts";
import type { ConsumerLog, LookupPeriod } from "../datacenter/index.ts";
import type { InstanceRecord, ReadOptions } from "../endpoints/index.ts";
import { type AnswerContext, isServed, serviceTtlSeconds } from "./answers.ts";
import {
	type Additional,
	chooseRecords,
	countFitting,
	type FastQuestion,
	uncompressedAnswerBytes,
	writeAnswer,
} from "./fast-answer.ts";
import { headerBytes } from "./message.ts";
import { matchZone, parseName } from "./name.ts";
import { type PreparedAnswers, prepareAnswers } from "./prepared-answers.ts";
import { recordType } from "./records.ts";
import type { Transport } from "./recursor.ts";
import type { ResponderDependencies } from "./responder-dependencies.ts";
import { answersMaxFor, sizeLimitsFor, stepwiseBytesMax, udpAnswersMax } from "./truncate.ts";

/**
 * Answers A, AAAA and SRV questions for services without fully decoding them. The second time a question arrives, its
 * records are encoded and then cached until the service's instances change. Each answer is a selection of these
 * records, and is byte-identical to what the general path (`lookup.ts`, `answers.ts`, `truncate.ts`) would send;
 * `fast-path.test.ts` compares the two.
 *
 * Returns undefined for questions that must take the general path. These include questions that need a request to a
 * server, because the network then accounts for most of the time anyway.
 */
export type FastPath = (packet: Buffer, transport: Transport, client?: string) => Buffer | undefined;

/** Maximum number of cached questions. Beyond it, the oldest one is evicted. */
const plansMax = 4096;
/** Maximum number of records across all cached answers. */
const recordsMax = 200_000;

/** How to answer one question: its parsed meaning, and its cached records. */
interface Plan {
	/** The question's name, type and class, as received. */
	readonly key: string;
	readonly options: DnsConfig;
	readonly token: string;
	readonly service: string;
	readonly read: ReadOptions & { readonly tags?: readonly string[] };
	readonly context: AnswerContext;
	/** Offset of `<datacenter>.<domain>` in the question's packet, or 0 if it does not contain the datacenter. */
	readonly datacenterOffset: number;
	/** The instances that `prepared` was built from. */
	instances: readonly InstanceRecord[] | undefined;
	prepared: PreparedAnswers | undefined;
	/** The clients that were recorded as consumers of this name in the current `LookupPeriod`. */
	readonly clients: Set<string>;
	// The client that sent the previous question. Comparing with it is cheaper than a lookup in `clients`.
	latestClient: string;
}

interface ParsedQuestion {
	readonly id: number;
	readonly flags: number;
	readonly type: number;
	/** The offset at which the question section ends. */
	readonly end: number;
	readonly udpSizeBytes: number | undefined;
}

export function createFastPath(deps: ResponderDependencies): FastPath {
	const plans = new BoundedMap<string, Plan>({ entriesMax: plansMax, weightMax: recordsMax });

	// Returns the cached plan for a question. On a cache miss, stores a new plan and returns undefined.
	function findPlan(packet: Buffer, { type, end }: ParsedQuestion, options: DnsConfig): Plan | undefined {
		const token = deps.token?.() ?? "";
		const cached = plans.peek(packet.toString("latin1", headerBytes, end));
		if (cached !== undefined && cached.options === options && cached.token === token) return cached;

		const plan = makePlan(packet.subarray(headerBytes, end), type, options, token, deps);
		if (plan === undefined) return undefined;
		plans.set(plan.key, plan, 0);

		// Prepare the answer only when the question is repeated. Some resolvers randomize the case of names and so send
		// each spelling only once, which would make the preparation a waste.
		return undefined;
	}

	function preparedAnswersFor(plan: Plan, instances: readonly InstanceRecord[]): PreparedAnswers | undefined {
		if (plan.instances === instances) return plan.prepared;

		const { onlyPassing } = plan.options;
		const served = instances.filter((instance) => isServed(instance, onlyPassing));
		plan.instances = instances;
		plan.prepared = prepareAnswers(served, plan.context);
		plans.set(plan.key, plan, plan.prepared?.records.length ?? 0);
		return plan.prepared;
	}

	const { consumers } = deps;
	let period: LookupPeriod | undefined;

	/**
	 * Records that a client uses a service. After the client's first question in a period, this costs only a set lookup.
	 */
	function recordConsumer(plan: Plan, client: string, log: ConsumerLog): void {
		if (period !== log.period) beginPeriod(log.period);

		if (client === plan.latestClient) return;
		const { clients } = plan;
		plan.latestClient = client;

		if (clients.has(client) || log.period.left <= 0) return;
		clients.add(client);
		log.recordLookup({ Kind: "service", Name: plan.service }, plan.context.owner.toLowerCase(), client);
	}

	/**
	 * Starts a new period by clearing the recorded clients of every name. This includes names that are no longer queried,
	 * so that their clients do not pile up in memory.
	 */
	function beginPeriod(next: LookupPeriod): void {
		period = next;
		for (const plan of plans.values()) {
			plan.clients.clear();
			plan.latestClient = "";
		}
	}

	return (packet, transport, client) => {
		const parsed = parseSimpleQuestion(packet);
		if (parsed === undefined) return undefined;

		const options = deps.options();
		const plan = findPlan(packet, parsed, options);
		if (plan === undefined) return undefined;

		const found = deps.endpoints.health.serviceNow?.(plan.service, plan.read);
		if (found === undefined) return undefined;
		const prepared = preparedAnswersFor(plan, found.value);
		if (prepared === undefined) return undefined;

		if (consumers !== undefined && client !== undefined) recordConsumer(plan, client, consumers);

		const question: FastQuestion = {
			id: parsed.id,
			flags: parsed.flags | (options.recursors.length > 0 ? flagRecursionAvailable : 0),
			wire: packet.subarray(headerBytes, parsed.end),
			datacenterOffset: plan.datacenterOffset,
			udpSizeBytes: parsed.udpSizeBytes,
		};
		return writeFittedAnswer(question, plan, prepared, transport);
	};

	// Chooses the records and writes as many as fit, within the same limits as `fitResponse` in `truncate.ts`.
	function writeFittedAnswer(
		question: FastQuestion,
		{ options, context }: Plan,
		prepared: PreparedAnswers,
		transport: Transport,
	): Buffer | undefined {
		const isSrv = context.type === recordType.SRV;
		const limits = sizeLimitsFor(transport, question.udpSizeBytes);
		const recordLimit = !isSrv && options.aRecordLimit > 0 ? options.aRecordLimit : Number.POSITIVE_INFINITY;
		const total = Math.min(prepared.records.length, recordLimit);

		const write = (chosen: ReturnType<typeof chooseRecords>, additional: Additional) => {
			const isTruncated = chosen.length < total && options.enableTruncate;
			const flaggedQuestion = isTruncated ? { ...question, flags: question.flags | flagTruncated } : question;
			return writeAnswer(flaggedQuestion, chosen, additional);
		};

		// The client accepts only 512 bytes over UDP, so `udp_answer_limit` applies. If even that many records may not fit,
		// leave the truncation to the general path.
		if (limits.isPlain && total > udpAnswersMax(options.udpAnswerLimit)) {
			const countMax = udpAnswersMax(options.udpAnswerLimit);
			if (countMax === 0) return undefined;
			const chosen = chooseRecords(prepared, countMax, deps.random);
			const fitsUncompressed = uncompressedAnswerBytes(question, chosen, "matching") <= limits.untruncatedBytesMax;
			return fitsUncompressed ? write(chosen, "matching") : undefined;
		}

		const countMax = answersMaxFor(transport, isSrv);
		const hasTooManySrvRecords = isSrv && total > countMax;
		// If there are more SRV records than `countMax`, the general path measures the message with the additional records
		// of all of them, which is not done here. So continue only if those records alone exceed the size limit, because
		// the answer is then certain to be truncated.
		if (hasTooManySrvRecords && total * smallestAdditionalBytes <= limits.searchBytesMax) return undefined;

		const chosen = chooseRecords(prepared, Math.min(total, countMax), deps.random);
		const untruncated = hasTooManySrvRecords ? undefined : write(chosen, "all");
		const bytes = untruncated?.length ?? Number.POSITIVE_INFINITY;
		if (bytes <= limits.untruncatedBytesMax) return untruncated;
		// A single record is sent even if it is too large.
		if (untruncated !== undefined && chosen.length <= 1) return untruncated;

		// The answer is too large. Like the general path, remove at least one record unless it is far over the limit, in
		// which case keep exactly as many as fit.
		const fittingCount = countFitting(question, chosen, limits.untruncatedBytesMax);
		if (fittingCount === undefined) return undefined;
		const isFarOverLimit = bytes - limits.searchBytesMax > stepwiseBytesMax;
		const keptCount = isFarOverLimit ? fittingCount : Math.min(fittingCount, chosen.length - 1);
		return write(chosen.slice(0, keptCount), "matching");
	}
}

const flagResponse = 0x8000;
const flagAuthoritative = 0x0400;
const flagTruncated = 0x0200;
const flagRecursionAvailable = 0x0080;
/** The RD and CD flags, which the answer copies from the question. */
const echoedFlags = 0x0110;
/** The response bit and the opcode, which are 0 in an ordinary question. */
const nonQueryFlags = 0xf800;
/** Size of an OPT record without options: root name, type, class, TTL, length of options. */
const bareOptBytes = 11;
/** Size of the smallest additional record: a pointer as owner, fixed fields, an IPv4 address. */
const smallestAdditionalBytes = 16;

/**
 * Parses a packet that contains one question, optionally an OPT record without options, and nothing else. Returns
 * undefined for any other packet.
 */
function parseSimpleQuestion(packet: Buffer): ParsedQuestion | undefined {
	const length = packet.length;
	if (length < headerBytes + 5) return undefined;
	const flags = packet.readUInt16BE(2);
	if ((flags & nonQueryFlags) !== 0) return undefined;
	// Require one question, empty answer and authority sections, and at most one additional record.
	if (packet.readUInt32BE(4) !== 0x10000 || packet[8] !== 0 || packet[9] !== 0 || packet[10] !== 0) return undefined;

	// Skip the name. A label has at most 63 bytes and a name at most 255. The name's final zero byte, the type and the
	// class take 5 more bytes.
	let at = headerBytes;
	for (let label = packet[at] as number; label !== 0; label = packet[at] as number) {
		at += 1 + label;
		if (label > 63 || at + 5 > length || at - headerBytes > 254) return undefined;
	}

	const end = at + 5;
	const type = packet.readUInt16BE(at + 1);
	if (type !== recordType.A && type !== recordType.AAAA && type !== recordType.SRV) return undefined;

	const hasAdditional = packet[11] !== 0;
	const udpSizeBytes = hasAdditional ? readBareOptSize(packet, end) : undefined;
	if (length !== end + (hasAdditional ? bareOptBytes : 0) || udpSizeBytes === null) return undefined;

	return {
		id: packet.readUInt16BE(0),
		flags: flagResponse | flagAuthoritative | (flags & echoedFlags),
		type,
		end,
		udpSizeBytes,
	};
}

/** Returns the UDP size in an OPT record without options; null for any other record. */
function readBareOptSize(packet: Buffer, start: number): number | null {
	const isOpt =
		packet[11] === 1 &&
		packet.length === start + bareOptBytes &&
		packet[start] === 0 &&
		packet.readUInt16BE(start + 1) === recordType.OPT &&
		packet.readUInt16BE(start + 9) === 0;
	return isOpt ? packet.readUInt16BE(start + 3) : null;
}

/**
 * Matches names whose text equals their bytes: printable ASCII. Names with a dot inside a label are excluded
 * separately.
 */
const plainNamePattern = /^[\x21-\x7e]*$/;

/** Builds the plan for a question. Returns undefined if the question or the configuration requires the general path. */
function makePlan(
	question: Buffer,
	type: number,
	options: DnsConfig,
	token: string,
	{ datacenter, onLeftOut }: Pick<ResponderDependencies, "datacenter" | "onLeftOut">,
): Plan | undefined {
	if (options.disableCompression || options.weightedAnswers || options.staleIfErrorMs > 0) return undefined;

	const labels: string[] = [];
	for (let at = 0; question[at] !== 0; at += 1 + (question[at] as number)) {
		labels.push(question.toString("latin1", at + 1, at + 1 + (question[at] as number)));
	}
	const name = labels.join(".");
	if (!plainNamePattern.test(name) || labels.some((label) => label.includes("."))) return undefined;

	const zone = matchZone(name, [options.domain, options.altDomain]);
	if (zone === undefined) return undefined;
	const query = parseName(zone.labels, type);
	if (query.kind !== "service" || query.service === "") return undefined;
	if (query.datacenter !== "" && query.datacenter !== datacenter) return undefined;

	const labelBeforeDomain = labels.at(-1 - zone.domain.split(".").length);
	return {
		key: question.toString("latin1"),
		options,
		token,
		service: query.service,
		read: {
			datacenter: "",
			token,
			consistency: options.allowStale ? "stale" : "default",
			maxStaleMs: options.maxStaleMs,
			minIndex: 0,
			maxWaitMs: 0,
			...(query.tag === "" ? {} : { tags: [query.tag] }),
		},
		context: {
			owner: name,
			type,
			domain: zone.domain,
			datacenter,
			ttlSeconds: serviceTtlSeconds(query.service, options.serviceTtlMs),
			wan: false,
			options,
			onLeftOut,
		},
		datacenterOffset:
			labelBeforeDomain === datacenter ? headerBytes + name.length - zone.domain.length - datacenter.length - 1 : 0,
		instances: undefined,
		prepared: undefined,
		clients: new Set(),
		latestClient: "",
	};
}
