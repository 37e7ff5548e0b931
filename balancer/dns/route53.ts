import { InOrder } from "../../lib/async/in-order.ts";
import {
	type HostChange,
	type HostProvider,
	hostsFromZoneEntries,
	isHostType,
	type ZoneEntry,
} from "./host-records.ts";
import { allPages, cachedBriefly } from "./http-api.ts";
import { type DnsRecord, fromZoneText, normalizeDnsName, type RecordType, toZoneText } from "./message.ts";
import { publicNameServer } from "./name-servers.ts";
import {
	DnsError,
	type DnsProvider,
	innermostZones,
	type ProviderDependencies,
	ttlSeconds,
	type Zone,
} from "./provider.ts";
import { callRoute53, findElements, RejectedChangeError, textElement, textIn, type Xml } from "./route53-api.ts";

const attemptsMax = 3;

/**
 * Creates the DNS provider for Amazon Route 53. It needs only the permissions that the ACME client lego requires:
 * ListHostedZonesByName, ListResourceRecordSets, ChangeResourceRecordSets and GetChange.
 */
export function route53(deps: ProviderDependencies): DnsProvider & HostProvider {
	const { clock } = deps;
	// Changes are sent one at a time, because each one reads a record set and then replaces it.
	const changeQueue = new InOrder();

	const list = async (id: string, name: string, type: RecordType) =>
		(await readRecordSet(id, name, type, deps)).texts.map((text) => fromZoneText(type, text));
	const zones = cachedBriefly(clock, async () =>
		(await listHostedZones(deps)).map(({ id, name }) => ({
			id,
			name,
			servers: cachedBriefly(clock, () => list(id, name, "NS")),
		})),
	);

	return {
		async findZone(name) {
			const [zone, duplicate] = innermostZones(await zones(), name);
			if (duplicate !== undefined)
				throw new DnsError(`several public zones are named ${duplicate.name}; set AWS_HOSTED_ZONE_ID`);
			return zone && { ...zone, servers: (await zone.servers()).map((each) => publicNameServer(each, deps)) };
		},
		list: ({ id }, name, type) => list(id, name, type),
		readHosts: async (zone, names) => hostsFromZoneEntries(zone, await listZone(zone, deps), names),
		async changeHosts({ id }, hosts) {
			await changeQueue.run(() => sendChangeBatch(id, hosts.map(formatHostChanges).join(""), deps));
		},
		async add(zone, record) {
			const shouldExist = true;
			const id = await changeQueue.run(() => changeRecord(zone, record, shouldExist, deps));

			return {
				async hasPropagated() {
					// There is no change to wait for if the record already existed.
					if (id === undefined) return true;
					return requiredText(await callRoute53(deps, "GetChange", `change/${id}`), "Status") === "INSYNC";
				},
			};
		},
		async remove(zone, record) {
			const shouldExist = false;
			await changeQueue.run(() => changeRecord(zone, record, shouldExist, deps));
		},
	};
}

async function listHostedZones(deps: ProviderDependencies): Promise<readonly Omit<Zone, "servers">[]> {
	const configuredId = deps.variables.get("AWS_HOSTED_ZONE_ID");
	if (configuredId !== undefined) {
		// The records at the zone's apex are listed first, so the first one carries the zone's name.
		const id = parseId(configuredId);
		const firstRecord = await callRoute53(deps, "ListResourceRecordSets", `hostedzone/${id}/rrset?maxitems=1`);
		return [{ id, name: readName(firstRecord) }];
	}

	return allPages({}, async (position) => {
		const query = new URLSearchParams({ ...position, maxitems: "100" });
		const page = await callRoute53(deps, "ListHostedZonesByName", `hostedzonesbyname?${query}`);
		const zones = findElements(page, "HostedZone").filter((each) => textIn(each, "PrivateZone") !== "true");

		const hasMore = textIn(page, "IsTruncated") === "true";
		return {
			items: zones.map((each) => ({ id: parseId(requiredText(each, "Id")), name: readName(each) })),
			next: hasMore
				? { dnsname: requiredText(page, "NextDNSName"), hostedzoneid: requiredText(page, "NextHostedZoneId") }
				: undefined,
		};
	});
}

/**
 * Returns the TTL and the values of the record set with this name and type. The API cannot fetch one set; it only
 * starts a listing there. If the set does not exist, the API returns the next one, so the result must be checked.
 */
async function readRecordSet(id: string, name: string, type: RecordType, deps: ProviderDependencies) {
	const query = new URLSearchParams({ name: apiName(name), type, maxitems: "1" });
	const page = await callRoute53(deps, "ListResourceRecordSets", `hostedzone/${id}/rrset?${query}`);
	const set = findElements(page, "ResourceRecordSet").find(
		(each) => readName(each) === name && textIn(each, "Type") === type,
	);

	if (set === undefined) return { ttl: String(ttlSeconds), texts: [] };
	if (hasAliasOrPolicy(set))
		throw new DnsError(`the ${type} records of ${name} have an alias or a routing policy, which disco does not change`);
	return parseRecordSet(set);
}

function hasAliasOrPolicy(set: Xml): boolean {
	return ["AliasTarget", "SetIdentifier"].some((name) => findElements(set, name).length > 0);
}

function parseRecordSet(set: Xml) {
	return {
		ttl: requiredText(set, "TTL"),
		texts: findElements(set, "ResourceRecord").map((each) => requiredText(each, "Value")),
	};
}

/**
 * Adds one value to a record set or removes it, and returns the ID of the change, or undefined if no change was needed.
 * It deletes the set and creates the new one in one batch. Unlike UPSERT, that fails if another program has changed the
 * set since we read it, so that program's values are never overwritten. After such a failure, it starts over.
 */
async function changeRecord(
	{ id }: Zone,
	record: DnsRecord,
	shouldExist: boolean,
	deps: ProviderDependencies,
): Promise<string | undefined> {
	const { name, type, value } = record;
	for (let attempt = 1; ; attempt++) {
		const { ttl, texts } = await readRecordSet(id, name, type, deps);
		const others = texts.filter((text) => fromZoneText(type, text) !== value);
		const exists = others.length < texts.length;
		if (exists === shouldExist) return undefined;

		const setHeader = formatSetHeader(record, ttl);
		const changesXml =
			formatChange("DELETE", setHeader, texts) +
			formatChange("CREATE", setHeader, shouldExist ? [...others, toZoneText(record)] : others);
		try {
			return await sendChangeBatch(id, changesXml, deps);
		} catch (error) {
			if (!(error instanceof RejectedChangeError) || attempt === attemptsMax) throw error;
		}
	}
}

function listZone({ id }: Zone, deps: ProviderDependencies): Promise<readonly ZoneEntry[]> {
	return allPages({}, async (position) => {
		const query = new URLSearchParams({ ...position, maxitems: "300" });
		const page = await callRoute53(deps, "ListResourceRecordSets", `hostedzone/${id}/rrset?${query}`);
		const items = findElements(page, "ResourceRecordSet").map(parseZoneEntry);
		if (textIn(page, "IsTruncated") !== "true") return { items, next: undefined };

		const identifier = textIn(page, "NextRecordIdentifier");
		const [name, type] = [requiredText(page, "NextRecordName"), requiredText(page, "NextRecordType")];
		return { items, next: { name, type, ...(identifier && { identifier }) } };
	});
}

function parseZoneEntry(xml: Xml): ZoneEntry {
	const [name, type] = [readName(xml), requiredText(xml, "Type")];
	if (!isHostType(type)) return { name, type, records: [] };
	if (hasAliasOrPolicy(xml))
		return { name, type, records: [], obstacle: "it has an alias or a routing policy, which disco does not change" };

	const set = parseRecordSet(xml);
	return { name, type, records: set.texts.map((text) => ({ name, type, value: fromZoneText(type, text), set })) };
}

/**
 * Returns the `<Change>` elements that replace each changed record set of a host. The CNAME set comes first, because no
 * address record can be created while a CNAME exists.
 */
function formatHostChanges({ host, remove, add }: HostChange): string {
	const changesXml = (["CNAME", "TXT", "A", "AAAA"] as const).map((type) => {
		const isOfType = (record: DnsRecord) => record.type === type;
		const changed = [...remove, ...add].find(isOfType);
		if (changed === undefined) return "";

		const { ttl = "", texts = [] } = host.records.find(isOfType)?.set ?? {};
		const remainingTexts = texts.filter(
			(text) => !remove.some((each) => isOfType(each) && each.value === fromZoneText(type, text)),
		);
		const newTexts = [...remainingTexts, ...add.filter(isOfType).map(toZoneText)];

		// The set gets our TTL if we add a value, and otherwise keeps its own.
		const newTtl = add.some(isOfType) ? String(ttlSeconds) : ttl;
		return (
			formatChange("DELETE", formatSetHeader(changed, ttl), texts) +
			formatChange("CREATE", formatSetHeader(changed, newTtl), newTexts)
		);
	});
	return changesXml.join("");
}

/** Sends `<Change>` elements for a zone as one atomic batch. Returns the ID of the change. */
async function sendChangeBatch(id: string, changesXml: string, deps: ProviderDependencies): Promise<string> {
	const batch = `<ChangeBatch><Changes>${changesXml}</Changes></ChangeBatch>`;
	return parseId(
		requiredText(await callRoute53(deps, "ChangeResourceRecordSets", `hostedzone/${id}/rrset/`, batch), "Id"),
	);
}

function formatSetHeader({ name, type }: DnsRecord, ttl: string): string {
	return textElement("Name", apiName(name)) + textElement("Type", type) + textElement("TTL", ttl);
}

function formatChange(action: string, setHeader: string, texts: readonly string[]): string {
	if (texts.length === 0) return "";
	const values = texts.map((text) => `<ResourceRecord>${textElement("Value", text)}</ResourceRecord>`).join("");
	const set = `<ResourceRecordSet>${setHeader}<ResourceRecords>${values}</ResourceRecords></ResourceRecordSet>`;
	return `<Change><Action>${action}</Action>${set}</Change>`;
}

/** Removes the prefix of an ID such as `/hostedzone/Z1`. */
function parseId(text: string): string {
	return encodeURIComponent(text.slice(text.lastIndexOf("/") + 1));
}

/** Formats a name as the API writes it: with a trailing dot, and with `*` as an octal escape. */
function apiName(name: string): string {
	return `${name.replace("*", "\\052")}.`;
}

function readName(xml: Xml): string {
	return normalizeDnsName(requiredText(xml, "Name").replace("\\052", "*"));
}

function requiredText(xml: Xml, name: string): string {
	const text = textIn(xml, name);
	if (text === undefined) throw new DnsError(`the response has no <${name}>`);
	return text;
}
