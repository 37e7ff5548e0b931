import { BoundedMap } from "../../lib/collections/bounded-map.ts";
import { formatIpAddress, type IpAddress, ipAddressHex, parseIpAddress } from "../../lib/net/ip-address.ts";
import type { DnsConfig } from "../config/index.ts";
import type { CheckRecord, InstanceRecord, NodeRecord, ServiceAddress, StringMap } from "../endpoints/index.ts";
import type { ReportLeftOut } from "./left-out.ts";
import { nodeMetaTexts } from "./node-meta.ts";
import { leastRecordBytes, type Room, unlimitedRoom } from "./record-sizes.ts";
import { type DnsRecord, isEncodableName, isHostName, type RecordData, recordType } from "./records.ts";
import { findSrv, type InstanceSrv, rememberSrv } from "./srv-cache.ts";

/** The question, and settings for its answers. */
export interface AnswerContext {
	/** The owner name of the answer records: the question's name, spelled as in the question. */
	readonly owner: string;
	readonly type: number;
	/** The domain, spelled as in the question. */
	readonly domain: string;
	/** The instances' datacenter, as written in SRV targets. */
	readonly datacenter: string;
	readonly ttlSeconds: number;
	/**
	 * Whether to use the instances' `wan` addresses, because they are in another datacenter and `translate_wan_addrs` is
	 * set.
	 */
	readonly wan: boolean;
	readonly options: Pick<DnsConfig, "aRecordLimit" | "additionalNodeMetaTxt">;
	/** Called for each instance or node that cannot be included in the answer. */
	readonly onLeftOut?: ReportLeftOut | undefined;
}

/**
 * Maps each host name that is used as an address to the records that it resolved to, in order. Resolving such a name is
 * called following it.
 */
export type FollowedNames = ReadonlyMap<string, readonly DnsRecord[]>;

interface Answers {
	readonly answers: readonly DnsRecord[];
	readonly additional: readonly DnsRecord[];
}

interface ServiceAnswers extends Answers {
	/** Whether an answer points to a host name, so that the result depends on the followed names. */
	readonly hasHostName: boolean;
}

/** RFC 2782: clients try lower priorities first. All instances get the same priority. */
const srvPriority = 1;
const maxTtlSeconds = 0x7fff_ffff;

/** Returns the TTL for a duration, in whole seconds, at most 2^31-1 (RFC 2181 section 8). */
export function ttlSeconds(durationMs: number): number {
	return Math.min(maxTtlSeconds, Math.max(0, Math.floor(durationMs / 1000)));
}

/**
 * Returns the TTL of a service's records. An exact match of the name wins, then the longest matching prefix (keys that
 * end in `*`). The default is 0.
 */
export function serviceTtlSeconds(service: string, serviceTtlMs: DnsConfig["serviceTtlMs"]): number {
	const exact = Object.hasOwn(serviceTtlMs, service) ? serviceTtlMs[service] : undefined;
	if (exact !== undefined) return ttlSeconds(exact);

	let longest = "";
	for (const key of Object.keys(serviceTtlMs)) {
		if (key.endsWith("*") && service.startsWith(key.slice(0, -1)) && key.length > longest.length) longest = key;
	}
	return longest === "" ? 0 : ttlSeconds(serviceTtlMs[longest] ?? 0);
}

/**
 * Returns whether DNS answers include the instance: none of its checks may be critical, and with `onlyPassing` all must
 * be passing.
 */
export function isServed(instance: InstanceRecord, onlyPassing: boolean): boolean {
	return instance.checks.every(({ status }) => status === "passing" || (!onlyPassing && status !== "critical"));
}

/**
 * Returns the host names that must be resolved for the answer, because instances use them in place of an IP address. An
 * SRV question needs all of them. Other types need only the first, and only if no instance has an address of the
 * requested type.
 */
export function namesToFollow(instances: Iterable<InstanceRecord>, context: AnswerContext): readonly string[] {
	const isSrv = context.type === recordType.SRV;
	const names: string[] = [];
	for (const instance of instances) {
		const resolved = resolveInstanceAddress(instance, context);
		if (resolved.kind === "name") names.push(resolved.name);
		else if (!isSrv && resolved.kind === "address" && matchesQuestionType(resolved.address, context.type)) return [];
	}
	return isSrv && names.length > 1 ? [...new Set(names)] : names.slice(0, 1);
}

/**
 * Returns the address records of a service's instances, in their order and without duplicates. If there are none,
 * returns a CNAME for the first host name. Stops once `room` is exceeded.
 */
export function serviceAddressAnswers(
	instances: Iterable<InstanceRecord>,
	context: AnswerContext,
	followed: FollowedNames,
	room: Room = unlimitedRoom,
): ServiceAnswers {
	const { aRecordLimit } = context.options;
	const answers: DnsRecord[] = [];
	const seen = new Set<string>();
	let alias: string | undefined;
	let bytes = 0;

	for (const instance of instances) {
		if (aRecordLimit > 0 && answers.length >= aRecordLimit) break;
		const resolved = resolveInstanceAddress(instance, context);
		if (resolved.kind === "name") alias ??= resolved.name;
		if (resolved.kind === "nowhere") reportOmittedInstance(instance, resolved.reason, context);
		if (resolved.kind !== "address" || !matchesQuestionType(resolved.address, context.type)) continue;

		const key = resolved.address.hex;
		if (seen.has(key)) continue;
		seen.add(key);
		const answer = addressRecord(context.owner, resolved.address, context.ttlSeconds);
		answers.push(answer);
		bytes += leastRecordBytes(answer);
		if (answers.length > room.answers || bytes > room.bytes) break;
	}

	if (answers.length > 0 || alias === undefined) return { answers, additional: [], hasHostName: false };
	return {
		answers: [cnameRecord(context.owner, alias, context.ttlSeconds), ...followedRecords(alias, context, followed)],
		additional: [],
		hasHostName: true,
	};
}

/**
 * Returns the SRV records of a service's instances, with their addresses as additional records. Each combination of
 * node, address and port appears once. Stops once `room` is exceeded.
 */
export function serviceSrvAnswers(
	instances: Iterable<InstanceRecord>,
	context: AnswerContext,
	followed: FollowedNames,
	room: Room = unlimitedRoom,
): ServiceAnswers {
	const answers: DnsRecord[] = [];
	const additional: DnsRecord[] = [];
	const seen = new Set<string>();
	let hasHostName = false;
	let bytes = 0;

	for (const instance of instances) {
		const srv = findSrv(instance, context) ?? buildSrv(instance, context, followed);
		if (srv === undefined || seen.has(srv.key)) continue;
		seen.add(srv.key);

		const answer = { owner: context.owner, ttlSeconds: context.ttlSeconds, data: srv.data };
		answers.push(answer);
		for (const record of srv.additional) additional.push(record);
		hasHostName ||= srv.isHostName;
		bytes += leastRecordBytes(answer);
		if (answers.length > room.answers || bytes > room.bytes) break;
	}

	return { answers, additional, hasHostName };
}

/** Builds an instance's records, and caches them if possible. Returns undefined if the instance is left out. */
function buildSrv(instance: InstanceRecord, context: AnswerContext, followed: FollowedNames): InstanceSrv | undefined {
	const { node, service } = instance;
	const nodeName = `${node.node}.node.${context.datacenter}.${context.domain}`;
	const resolved = resolveInstanceAddress(instance, context);
	const data = srvContent(instance, resolved, nodeName, context);
	if (data === undefined) return undefined;

	const additional: DnsRecord[] = [];
	if (resolved.kind === "address") additional.push(addressRecord(data.target, resolved.address, context.ttlSeconds));
	else if (resolved.kind === "name") additional.push(...followedRecords(resolved.name, context, followed));
	if (context.options.additionalNodeMetaTxt) additional.push(...metaRecords(nodeName, node.meta, context.ttlSeconds));

	const address = chooseAddress(service.address, serviceAddresses(instance), context);
	const key = `${node.node}\0${address}\0${data.port}`;
	const srv = { key, data, additional, isHostName: resolved.kind === "name", settings: context };
	// What a host name leads to depends on other lookups, and on the question's name.
	if (resolved.kind === "address" && (address === "" || resolved.encoded)) rememberSrv(instance, srv);
	return srv;
}

/**
 * Returns a node's address and metadata. If the address is a host name (see `nodeNameToFollow`), `alias` holds the
 * records that it resolved to.
 */
export function nodeAnswers(node: NodeRecord, context: AnswerContext, alias: readonly DnsRecord[]): Answers {
	const { owner, type } = context;
	const records = type === recordType.TXT ? [] : nodeAddressAnswers(node, context, alias);
	const isMetaRequested = type === recordType.ANY || type === recordType.TXT;
	const meta =
		isMetaRequested || context.options.additionalNodeMetaTxt ? metaRecords(owner, node.meta, context.ttlSeconds) : [];
	return isMetaRequested ? { answers: [...records, ...meta], additional: [] } : { answers: records, additional: meta };
}

/** Returns the host name that must be resolved to answer for the node, or undefined if the node has an IP address. */
export function nodeNameToFollow(node: NodeRecord, context: AnswerContext): string | undefined {
	if (context.type === recordType.TXT) return undefined;
	const resolved = resolveNodeAddress(node, context);
	return resolved.kind === "name" ? resolved.name : undefined;
}

function nodeAddressAnswers(
	node: NodeRecord,
	context: AnswerContext,
	alias: readonly DnsRecord[],
): readonly DnsRecord[] {
	const resolved = resolveNodeAddress(node, context);
	if (resolved.kind === "name") return [cnameRecord(context.owner, resolved.name, context.ttlSeconds), ...alias];
	if (resolved.kind === "nowhere") context.onLeftOut?.(`node ${JSON.stringify(node.node)}`, resolved.reason);
	if (resolved.kind !== "address" || !matchesQuestionType(resolved.address, context.type)) return [];
	return [addressRecord(context.owner, resolved.address, context.ttlSeconds)];
}

/**
 * Returns the answer for `<hex>.addr.<domain>`. If the question is for the other address family or another type, the
 * address becomes an additional record.
 */
export function encodedAddressAnswers(address: IpAddress, owner: string, type: number, ttl: number): Answers {
	const record = addressRecord(owner, address, ttl);
	const matchesType = type === recordType.ANY || type === (address.version === 4 ? recordType.A : recordType.AAAA);
	return matchesType ? { answers: [record], additional: [] } : { answers: [], additional: [record] };
}

/** Matches characters that are not allowed in a host name. Servers with such names are omitted from NS answers. */
const invalidHostNameCharacter = /[^A-Za-z0-9-]/;
/** The maximum number of servers in NS answers. This gives clients enough choice and fits into any UDP response. */
const nameserversMax = 3;

/** Returns the servers for NS answers, in the given order, as `<node>.node.<datacenter>.<domain>` in lower case. */
export function nameserverNames(
	servers: readonly InstanceRecord[],
	domain: string,
): readonly { readonly node: NodeRecord; readonly name: string }[] {
	return servers
		.filter(({ node }) => !invalidHostNameCharacter.test(node.node))
		.slice(0, nameserversMax)
		.map(({ node }) => ({ node, name: `${node.node}.node.${node.datacenter}.${domain}`.toLowerCase() }));
}

/** Returns the zone's SOA record. The serial is the current time, so that it increases (RFC 1912 section 2.2). */
export function soaRecord(zone: string, soa: DnsConfig["soa"], nowMs: number): DnsRecord {
	return {
		owner: zone,
		ttlSeconds: soa.minTtlSeconds,
		data: {
			kind: "SOA",
			primary: `ns.${zone}`,
			mailbox: `hostmaster.${zone}`,
			serial: Math.floor(nowMs / 1000) >>> 0,
			...soa,
		},
	};
}

/** Where an instance or node can be reached. */
type ResolvedAddress =
	/** An IP address. If `encoded` is set, the SRV target is the hex-encoded address instead of the node's name. */
	| { readonly kind: "address"; readonly address: ParsedAddress; readonly encoded: boolean }
	/** A host name, which still has to be resolved. */
	| { readonly kind: "name"; readonly name: string }
	/** Neither an IP address nor a host name, so the instance or node is left out of answers. */
	| { readonly kind: "nowhere"; readonly reason: string };

/**
 * Returns the service's address, or the node's if the service has none. The node's address is also used if the
 * service's address is the queried name itself, which would create a loop.
 */
function resolveInstanceAddress(instance: InstanceRecord, context: AnswerContext): ResolvedAddress {
	const serviceAddress = chooseAddress(instance.service.address, serviceAddresses(instance), context);
	if (serviceAddress === "") return resolveNodeAddress(instance.node, context);

	const address = parseAddress(serviceAddress);
	if (address !== undefined) return { kind: "address", address, encoded: true };

	if (withoutTrailingDot(serviceAddress) === context.owner) {
		const node = resolveNodeAddress(instance.node, context);
		// As observed in Consul, the SRV target is then the node's name, even if one of the node's tagged addresses was
		// chosen.
		if (node.kind === "address") return { ...node, encoded: false };
	}
	return parseHostName(serviceAddress);
}

function resolveNodeAddress(node: NodeRecord, context: AnswerContext): ResolvedAddress {
	const text = chooseAddress(node.address, node.taggedAddresses ?? noAddresses, context);
	const address = parseAddress(text);
	// The node's name resolves to its main address, so a tagged address has to be encoded in the SRV target.
	if (address !== undefined) return { kind: "address", address, encoded: text !== node.address };
	return parseHostName(text);
}

/** An IP address with its hex digits, which identify it and are part of its SRV target. */
interface ParsedAddress extends IpAddress {
	readonly hex: string;
}

/** Each question needs the addresses of its instances again, and parsing them would take most of its time. */
const parsedAddresses = new BoundedMap<string, ParsedAddress>({ entriesMax: 10_000 });

function parseAddress(text: string): ParsedAddress | undefined {
	const known = parsedAddresses.peek(text);
	if (known !== undefined) return known;

	const address = parseIpAddress(text);
	if (address === undefined) return undefined;
	const parsed = { version: address.version, bytes: address.bytes, hex: ipAddressHex(address) };
	parsedAddresses.set(text, parsed);
	return parsed;
}

function parseHostName(text: string): ResolvedAddress {
	const name = withoutTrailingDot(text);
	if (isHostName(name)) return { kind: "name", name };
	return { kind: "nowhere", reason: `its address ${JSON.stringify(text)} is neither an IP address nor a host name` };
}

function withoutTrailingDot(name: string): string {
	return name.endsWith(".") ? name.slice(0, -1) : name;
}

/**
 * Chooses between an address and its tagged variants: `lan_ipv4` for A, `lan_ipv6` for AAAA, and `lan_ipv6` before
 * `lan_ipv4` for other types. Without such a tag, the address itself is used.
 *
 * For names in another datacenter, `wan` replaces the address itself, `wan_ipv4` replaces `lan_ipv4`, and `wan_ipv6`
 * replaces `lan_ipv6`, if they are set. So `lan_ipv4` still wins over a plain `wan`, as observed in Consul.
 */
function chooseAddress(
	address: string,
	tagged: Partial<StringMap>,
	{ type, wan }: Pick<AnswerContext, "type" | "wan">,
): string {
	const plain = wan ? (tagged["wan"] ?? address) : address;
	const ipv4 = (wan ? tagged["wan_ipv4"] : undefined) ?? tagged["lan_ipv4"] ?? "";
	const ipv6 = (wan ? tagged["wan_ipv6"] : undefined) ?? tagged["lan_ipv6"] ?? "";
	if (type === recordType.A) return ipv4 || plain;
	if (type === recordType.AAAA) return ipv6 || plain;
	return ipv6 || ipv4 || plain;
}

const noAddresses: StringMap = Object.freeze({});

function serviceAddresses({ service }: InstanceRecord): Partial<StringMap> {
	if (service.taggedAddresses === null) return noAddresses;
	const { wan, wan_ipv4, wan_ipv6, lan_ipv4, lan_ipv6 } = service.taggedAddresses;
	return {
		wan: wan?.address,
		wan_ipv4: wan_ipv4?.address,
		wan_ipv6: wan_ipv6?.address,
		lan_ipv4: lan_ipv4?.address,
		lan_ipv6: lan_ipv6?.address,
	};
}

function choosePort({ service }: InstanceRecord, wan: boolean): number {
	const translated: ServiceAddress | undefined = wan ? service.taggedAddresses?.["wan"] : undefined;
	return translated === undefined || translated.port === 0 ? service.port : translated.port;
}

type SrvContent = Extract<RecordData, { readonly kind: "SRV" }>;

/** Maximum value of the numbers in an SRV record (RFC 2782). */
const srvNumberMax = 65_535;

/**
 * Returns the content of the instance's SRV record. If no record can express it, reports the instance and returns
 * undefined.
 */
function srvContent(
	instance: InstanceRecord,
	resolved: ResolvedAddress,
	nodeName: string,
	context: AnswerContext,
): SrvContent | undefined {
	const port = choosePort(instance, context.wan);
	const target = srvTarget(resolved, nodeName, context);

	const reason = reasonToOmitSrv(resolved, port, target);
	if (reason !== undefined) {
		reportOmittedInstance(instance, reason, context);
		return undefined;
	}

	const weight = Math.min(srvNumberMax, Math.max(0, instanceWeight(instance)));
	return { kind: "SRV", priority: srvPriority, weight, port, target };
}

function reasonToOmitSrv(resolved: ResolvedAddress, port: number, target: string): string | undefined {
	if (resolved.kind === "nowhere") return resolved.reason;

	const isValidPort = port >= 0 && port <= srvNumberMax;
	if (!isValidPort) return `its port ${port} is not between 0 and ${srvNumberMax}`;
	if (!isEncodableName(target)) return `a DNS message cannot carry the name ${JSON.stringify(target)}`;
	return undefined;
}

function srvTarget(resolved: ResolvedAddress, nodeName: string, context: AnswerContext): string {
	if (resolved.kind === "name") return resolved.name;
	if (resolved.kind === "nowhere" || !resolved.encoded) return nodeName;
	return `${resolved.address.hex}.addr.${context.datacenter}.${context.domain}`;
}

/** Reports an instance that is left out of the answer. */
function reportOmittedInstance({ node, service }: InstanceRecord, reason: string, { onLeftOut }: AnswerContext): void {
	onLeftOut?.(`service ${JSON.stringify(service.id)} on node ${JSON.stringify(node.node)}`, reason);
}

/** Returns the instance's passing weight, or its warning weight if a check of the service or its node has a warning. */
export function instanceWeight({ service, checks }: InstanceRecord): number {
	const isRelevant = (check: CheckRecord) => check.serviceName === "" || check.serviceName === service.service;
	const hasWarning = checks.some((check) => isRelevant(check) && check.status === "warning");
	return hasWarning ? service.weights.warning : service.weights.passing;
}

/**
 * Returns whether the address belongs in the answer to a question of this type. As in Consul, SRV, NS and TXT questions
 * get both address families.
 */
function matchesQuestionType(address: IpAddress, type: number): boolean {
	switch (type) {
		case recordType.ANY:
		case recordType.SRV:
		case recordType.NS:
		case recordType.TXT:
			return true;
		case recordType.A:
			return address.version === 4;
		case recordType.AAAA:
			return address.version === 6;
		default:
			return false;
	}
}

function addressRecord(owner: string, address: IpAddress, ttl: number): DnsRecord {
	return {
		owner,
		ttlSeconds: ttl,
		data: { kind: address.version === 4 ? "A" : "AAAA", address: address.bytes },
	};
}

function cnameRecord(owner: string, target: string, ttl: number): DnsRecord {
	return { owner, ttlSeconds: ttl, data: { kind: "CNAME", target } };
}

/**
 * Returns the records that a host name resolved to, for use in a service's answer: addresses and aliases, with the
 * service's TTL.
 */
function followedRecords(name: string, context: AnswerContext, followed: FollowedNames): readonly DnsRecord[] {
	return (followed.get(name) ?? [])
		.filter(({ data }) => data.kind === "A" || data.kind === "AAAA" || data.kind === "CNAME")
		.map((record) => ({ ...record, ttlSeconds: context.ttlSeconds }));
}

function metaRecords(owner: string, meta: StringMap | null, ttl: number): readonly DnsRecord[] {
	if (meta === null || !isEncodableName(owner)) return [];
	return nodeMetaTexts(meta).map((texts) => ({ owner, ttlSeconds: ttl, data: { kind: "TXT", texts } }));
}

/**
 * Returns the normalized text of an address for reverse lookups, because one IPv6 address can be spelled in several
 * ways.
 */
export function addressKey(text: string): string | undefined {
	const address = parseIpAddress(text);
	return address === undefined ? undefined : formatIpAddress(address);
}
