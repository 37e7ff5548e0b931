import type { Random } from "../../lib/env/index.ts";
import { errorCode, errorMessage } from "../../lib/errors.ts";
import type { Use } from "../../protocol/api/index.ts";
import type { DnsConfig } from "../config/index.ts";
import type { Endpoints, InstanceRecord, NodeRecord, ReadOptions } from "../endpoints/index.ts";
import { otherServiceNames, type ServiceCandidate, unicodeName } from "./alternative-names.ts";
import {
	type AnswerContext,
	addressKey,
	encodedAddressAnswers,
	type FollowedNames,
	instanceWeight,
	isServed,
	nameserverNames,
	namesToFollow,
	nodeAnswers,
	nodeNameToFollow,
	serviceAddressAnswers,
	serviceSrvAnswers,
	serviceTtlSeconds,
	ttlSeconds,
} from "./answers.ts";
import { shuffleFromFront, shuffleLazily, shuffleWeighted } from "./draw.ts";
import type { ReportLeftOut } from "./left-out.ts";
import { matchZone, type NameQuery, parseName, type ZoneName } from "./name.ts";
import type { PreparedQueries } from "./prepared-queries.ts";
import { type Room, unlimitedRoom } from "./record-sizes.ts";
import { type DnsRecord, isEncodableName, recordType } from "./records.ts";

/**
 * The result of a lookup. Its kind is one of:
 * - `found`: the name exists, and `answers` holds its records
 * - `no-data`: the name exists, but has no records of the requested type (NOERROR with SOA)
 * - `empty`: like `no-data`, for the cases in which Consul sends no SOA
 * - `no-name`: NXDOMAIN
 * - `failed`: SERVFAIL
 */
interface Outcome {
	readonly kind: "found" | "empty" | "no-data" | "no-name" | "failed";
	readonly answers: readonly DnsRecord[];
	readonly additional: readonly DnsRecord[];
	/** Why there is no answer. Used for logging. */
	readonly reason: string;
	/** False if the answer is only valid for the client's subnet (RFC 7871). */
	readonly subnetIsGlobal: boolean;
	/** Whether this is a stale answer, served because the lookup is failing (`stale_if_error`). */
	readonly isStale: boolean;
}

export interface LookupContext {
	readonly endpoints: Endpoints;
	readonly queries: PreparedQueries | undefined;
	readonly options: DnsConfig;
	/** In lower case, without leading or trailing dots. */
	readonly domains: readonly string[];
	readonly datacenter: string;
	readonly token: string;
	readonly random: Random;
	/** Resolves a host name outside the zone through the recursors. Returns no records if there are no recursors. */
	readonly resolveOutside: (name: string) => Promise<readonly DnsRecord[]>;
	/** Whether the question has an OPT record, in which case long alias chains are allowed. */
	readonly hasEdns: boolean;
	/** Once the answers exceed this, the response is full, so the remaining instances can be skipped. */
	readonly room: Room;
	/** Whether names are interpreted strictly as in Consul 1.14. */
	readonly compat: boolean;
	readonly onLeftOut: ReportLeftOut | undefined;
	/** Called for each service or node that the client looked up successfully. */
	readonly onUse: (use: Use) => void;
}

/** Maximum length of a chain of aliases inside the zone. A longer one is treated as a loop. */
const aliasDepthMax = 3;
/**
 * Maximum number of distinct host names to resolve for one question. Any others are returned without their addresses.
 */
const followedNamesMax = 64;
/** Maximum number of records for each resolved host name, for clients without EDNS. */
const followedRecordsMax = 5;
/** The service under which the servers register themselves. */
const serverService = "consul";

/**
 * Returns the zone's records for a name and question type. `depth` is the number of aliases that may still be followed.
 * SOA and NS questions are answered elsewhere.
 */
export async function lookUp(
	name: string,
	zone: ZoneName,
	type: number,
	context: LookupContext,
	depth: number = aliasDepthMax,
): Promise<Outcome> {
	try {
		return await lookUpByKind(name, zone, type, context, depth);
	} catch (error) {
		const code = errorCode(error);
		const reason = errorMessage(error);
		return outcome(code === "DATACENTER_UNKNOWN" || code === "PERMISSION_DENIED" ? "no-name" : "failed", { reason });
	}
}

function lookUpByKind(
	name: string,
	zone: ZoneName,
	type: number,
	context: LookupContext,
	depth: number,
): Promise<Outcome> | Outcome {
	const query = parseName(zone.labels, type, context.compat);
	switch (query.kind) {
		case "service":
			return lookUpService(query, zone, createAnswerContext(name, zone, type, query, context), context, depth);
		case "node":
			return lookUpNode(query, createAnswerContext(name, zone, type, query, context), context, depth);
		case "query":
			return runQuery(query, createAnswerContext(name, zone, type, query, context), context, depth);
		case "address": {
			// Like Consul, lower-case the owner name, except for the domain.
			const owner = `${zone.labels.join(".")}.${zone.domain}`;
			const ttl = ttlSeconds(context.options.nodeTtlMs);
			return outcome("found", encodedAddressAnswers(query.address, owner, type, ttl));
		}
		case "empty":
			return outcome("empty", {});
		case "nothing":
			return outcome("no-name", query);
	}
}

async function lookUpService(
	query: NameQuery & { readonly kind: "service" },
	zone: ZoneName,
	baseContext: AnswerContext,
	context: LookupContext,
	depth: number,
): Promise<Outcome> {
	const { options } = context;
	const { service, value, knownLeader } = await findService(query, zone, baseContext.type, context);
	// A name such as `_._tag.service` has an empty service name. Consul's lookup fails for it, so the answer is SERVFAIL
	// rather than NXDOMAIN.
	if (query.service === "") return outcome("failed", { reason: "the service's name is empty" });

	const instances = servedInstances(value, options.onlyPassing);
	const isStale = isStaleResult(knownLeader, options);
	const ttl = effectiveTtl(serviceTtlSeconds(service, options.serviceTtlMs), isStale);

	const weighted = options.weightedAnswers && baseContext.type !== recordType.SRV;
	const shuffled = weighted
		? shuffleWeighted(instances, instanceWeight, context.random)
		: shuffleLazily(instances, context.random);
	const found =
		instances.length === 0
			? noHealthyInstance
			: await answerWithInstances(shuffled, withTtl(baseContext, ttl), context, depth);

	if (value.length > 0 && isLocalDatacenter(query, context)) context.onUse({ Kind: "service", Name: service });
	return isStale ? { ...found, isStale } : found;
}

/** A list stays the same object until the service changes, so it serves as the cache key. */
const servedByList = new WeakMap<
	readonly InstanceRecord[],
	{ readonly onlyPassing: boolean; readonly served: readonly InstanceRecord[] }
>();
/** Shorter lists are filtered for each question. */
const cachedInstancesMin = 8;

function servedInstances(instances: readonly InstanceRecord[], onlyPassing: boolean): readonly InstanceRecord[] {
	const isLong = instances.length >= cachedInstancesMin;
	const cached = isLong ? servedByList.get(instances) : undefined;
	if (cached?.onlyPassing === onlyPassing) return cached.served;

	const served = instances.filter((instance) => isServed(instance, onlyPassing));
	if (isLong) servedByList.set(instances, { onlyPassing, served });
	return served;
}

/** Returns whether the query refers to this datacenter. */
function isLocalDatacenter(query: { readonly datacenter: string }, { datacenter }: LookupContext): boolean {
	return query.datacenter === "" || query.datacenter === datacenter;
}

/** Returns a copy of the instance that uses the named port, or an empty list if the instance has no such port. */
function withNamedPort(instance: InstanceRecord, name: string): readonly InstanceRecord[] {
	const { service } = instance;
	const port = service.ports?.find((each) => each.name.toLowerCase() === name)?.port;
	if (port === undefined) return [];

	const tagged = Object.entries(service.taggedAddresses ?? {});
	// The ports in tagged addresses are translations of the service's default port, so they do not apply to the named
	// port.
	const taggedAddresses = Object.fromEntries(tagged.map(([tag, { address }]) => [tag, { address, port: 0 }]));
	return [{ ...instance, service: { ...service, port, taggedAddresses } }];
}

/**
 * Finds the service that the name refers to, trying other interpretations if the usual one has no instances. Returns
 * the instances and the service name that matched.
 */
async function findService(
	query: NameQuery & { readonly kind: "service" },
	zone: ZoneName,
	type: number,
	context: LookupContext,
) {
	const read = readOptions(query.datacenter, context);
	const find = async ({ service, tag, portName }: ServiceCandidate) => {
		const result = await context.endpoints.health.service(service, tag === "" ? read : { ...read, tags: [tag] });
		const value = portName === undefined ? result.value : result.value.flatMap((each) => withNamedPort(each, portName));
		return { service, value, knownLeader: result.knownLeader };
	};

	const firstResult = await find(query);
	if (firstResult.value.length > 0 || context.compat || query.service === "") return firstResult;

	for (const other of otherServiceNames(zone.labels, type)) {
		const found = await find(other);
		if (found.value.length > 0) return found;
	}
	return firstResult;
}

async function runQuery(
	query: NameQuery & { readonly kind: "query" },
	baseContext: AnswerContext,
	context: LookupContext,
	depth: number,
): Promise<Outcome> {
	const result = await context.queries?.execute(query.query, readOptions(query.datacenter, context));
	if (result === undefined) return outcome("no-name", { reason: `prepared query "${query.query}" does not exist` });

	if (result.instances.length === 0) return noHealthyInstance;

	const ttl =
		result.ttlMs === undefined
			? serviceTtlSeconds(result.service, context.options.serviceTtlMs)
			: ttlSeconds(result.ttlMs);
	const { datacenter } = result;
	const wan = context.options.translateWanAddrs && datacenter !== context.datacenter;

	const found = await answerWithInstances(
		result.instances,
		{ ...baseContext, datacenter, wan, ttlSeconds: ttl },
		context,
		depth,
	);
	// A prepared query can order its instances by distance from the client, so its answer is valid only for the client's
	// subnet.
	return { ...found, subnetIsGlobal: false };
}

/** Maximum TTL of a stale answer. It is short so that clients see changes within a second after the outage ends. */
const staleTtlSecondsMax = 1;

/** Returns whether a result counts as stale: it was read without a known leader, and `stale_if_error` is on. */
function isStaleResult(knownLeader: boolean, { staleIfErrorMs }: DnsConfig): boolean {
	return staleIfErrorMs > 0 && !knownLeader;
}

function withTtl(context: AnswerContext, ttl: number): AnswerContext {
	return context.ttlSeconds === ttl ? context : { ...context, ttlSeconds: ttl };
}

function effectiveTtl(ttl: number, isStale: boolean): number {
	return isStale ? Math.min(ttl, staleTtlSecondsMax) : ttl;
}

const noNames: FollowedNames = new Map();
const noHealthyInstance = outcome("no-name", { reason: "no instance is healthy" });

async function answerWithInstances(
	instances: Iterable<InstanceRecord>,
	context: AnswerContext,
	lookup: LookupContext,
	depth: number,
): Promise<Outcome> {
	const buildAnswers = context.type === recordType.SRV ? serviceSrvAnswers : serviceAddressAnswers;
	// The room applies to the question's own answers, and not to those of an alias that is being followed.
	const room = depth === aliasDepthMax ? lookup.room : unlimitedRoom;

	let built = buildAnswers(instances, context, noNames, room);
	if (built.hasHostName) {
		built = buildAnswers(instances, context, await followNames(namesToFollow(instances, context), lookup, depth), room);
	}
	return outcome(built.answers.length === 0 ? "no-data" : "found", built);
}

/** Question types for which the node is looked up. Others get an empty answer, even for a node that does not exist. */
const nodeTypes: ReadonlySet<number> = new Set([recordType.A, recordType.AAAA, recordType.ANY, recordType.TXT]);

async function lookUpNode(
	query: NameQuery & { readonly kind: "node" },
	context: AnswerContext,
	lookup: LookupContext,
	depth: number,
): Promise<Outcome> {
	if (!nodeTypes.has(context.type)) return outcome("empty", {});

	const read = readOptions(query.datacenter, lookup);
	const firstResult = await lookup.endpoints.catalog.node(query.node, read);
	// If no node has this name, it may be the punycode form of a Unicode name.
	const other = firstResult.value === undefined && !lookup.compat ? unicodeName(query.node) : undefined;
	const { value, knownLeader } = other === undefined ? firstResult : await lookup.endpoints.catalog.node(other, read);
	if (value === undefined) return outcome("no-name", { reason: `node "${query.node}" does not exist` });

	if (isLocalDatacenter(query, lookup)) lookup.onUse({ Kind: "node", Name: value.node.node });
	const isStale = isStaleResult(knownLeader, lookup.options);
	const contextWithTtl = { ...context, ttlSeconds: effectiveTtl(context.ttlSeconds, isStale) };
	return { ...outcome("found", await answerWithNode(value.node, contextWithTtl, lookup, depth)), isStale };
}

async function answerWithNode(node: NodeRecord, context: AnswerContext, lookup: LookupContext, depth: number) {
	const name = nodeNameToFollow(node, context);
	const alias = name === undefined ? [] : await followName(name, lookup, depth);
	return nodeAnswers(node, context, alias);
}

export interface Nameservers {
	readonly records: readonly DnsRecord[];
	/** The servers' addresses. */
	readonly glue: readonly DnsRecord[];
}

/** Returns NS records for up to three random servers of this datacenter. The domain is spelled as in the question. */
export async function lookUpNameservers(zone: ZoneName, context: LookupContext): Promise<Nameservers> {
	const { value } = await context.endpoints.health.service(serverService, readOptions("", context));
	const served = value.filter((instance) => isServed(instance, context.options.onlyPassing));
	const servers = nameserverNames(shuffleFromFront(served, context.random), zone.domain);
	const ttl = ttlSeconds(context.options.nodeTtlMs);

	const glue = await Promise.all(
		servers.map(({ node, name }) => {
			const glueContext = createAnswerContext(name, zone, recordType.ANY, { datacenter: "" }, context);
			// Drop the metadata, because the additional section of an NS answer contains only addresses.
			return answerWithNode({ ...node, meta: null }, glueContext, context, aliasDepthMax);
		}),
	);

	return {
		records: servers.map(({ name }) => ({
			owner: zone.domain,
			ttlSeconds: ttl,
			data: { kind: "NS", target: name },
		})),
		glue: glue.flatMap(({ answers }) => answers),
	};
}

/**
 * For each list of nodes, maps each address to the first node that has it. The list stays the same object until a node
 * changes, so it serves as the cache key.
 */
const nodesByAddress = new WeakMap<readonly NodeRecord[], ReadonlyMap<string, NodeRecord>>();

/** Returns the name of the node that has this address or, failing that, the name of a service registered with it. */
export async function lookUpReverse(address: string, context: LookupContext): Promise<string | undefined> {
	const domain = context.domains[0] ?? "";
	const options = readOptions("", context);

	const nodes = await context.endpoints.catalog.nodes(options);
	const node = indexByAddress(nodes.value).get(address);
	const nodeName = `${node?.node ?? ""}.node.${context.datacenter}.${domain}`;
	if (node !== undefined && isEncodableName(nodeName)) return nodeName;

	const instances = await context.endpoints.health.byAddress?.(address, options);
	const instance = instances?.value
		.filter(({ service }) => addressKey(service.address) === address)
		.reduce<InstanceRecord | undefined>(
			(first, each) => (first !== undefined && sortKey(first) <= sortKey(each) ? first : each),
			undefined,
		);

	const serviceName = `${instance?.service.service ?? ""}.service.${context.datacenter}.${domain}`;
	return instance !== undefined && isEncodableName(serviceName) ? serviceName : undefined;
}

/**
 * Returns the key that orders instances by node, then service ID. If several services share an address, a reverse
 * lookup returns the first in this order, as in Consul.
 */
function sortKey({ service }: InstanceRecord): string {
	return `${service.node.toLowerCase()}\0${service.id.toLowerCase()}`;
}

function indexByAddress(nodes: readonly NodeRecord[]): ReadonlyMap<string, NodeRecord> {
	const cached = nodesByAddress.get(nodes);
	if (cached !== undefined) return cached;

	const index = new Map<string, NodeRecord>();
	for (const node of nodes) {
		const key = addressKey(node.address);
		if (key !== undefined && !index.has(key)) index.set(key, node);
	}

	nodesByAddress.set(nodes, index);
	return index;
}

/** Resolves the host names that instances use in place of IP addresses. */
async function followNames(names: readonly string[], context: LookupContext, depth: number): Promise<FollowedNames> {
	const followed = await Promise.all(
		names.slice(0, followedNamesMax).map(async (name) => [name, await followName(name, context, depth)] as const),
	);
	const limit = context.hasEdns ? Number.POSITIVE_INFINITY : followedRecordsMax;
	return new Map(followed.map(([name, records]) => [name, records.slice(0, limit)]));
}

/**
 * Returns the records for a host name. Inside the zone these are the answers to an ANY question; other names are
 * resolved by the recursors.
 */
async function followName(name: string, context: LookupContext, depth: number): Promise<readonly DnsRecord[]> {
	const zone = matchZone(name, context.domains);
	if (zone === undefined) return context.resolveOutside(name);
	if (depth < 1) return [];
	return (await lookUp(name, zone, recordType.ANY, context, depth - 1)).answers;
}

function createAnswerContext(
	owner: string,
	zone: ZoneName,
	type: number,
	{ datacenter }: { readonly datacenter: string },
	context: LookupContext,
): AnswerContext {
	const targetDatacenter = datacenter === "" ? context.datacenter : datacenter;
	return {
		owner,
		type,
		domain: zone.domain,
		datacenter: targetDatacenter,
		ttlSeconds: ttlSeconds(context.options.nodeTtlMs),
		wan: context.options.translateWanAddrs && targetDatacenter !== context.datacenter,
		options: context.options,
		onLeftOut: context.onLeftOut,
	};
}

function readOptions(datacenter: string, context: LookupContext): ReadOptions {
	return {
		datacenter: datacenter === context.datacenter ? "" : datacenter,
		token: context.token,
		consistency: context.options.allowStale ? "stale" : "default",
		maxStaleMs: context.options.maxStaleMs,
		minIndex: 0,
		maxWaitMs: 0,
	};
}

function outcome(
	kind: Outcome["kind"],
	parts: {
		readonly answers?: Outcome["answers"];
		readonly additional?: Outcome["additional"];
		readonly reason?: string;
	},
): Outcome {
	const { answers = [], additional = [], reason = "" } = parts;
	return { kind, answers, additional, reason, subnetIsGlobal: true, isStale: false };
}
