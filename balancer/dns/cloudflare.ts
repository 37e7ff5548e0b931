import { domainToASCII } from "node:url";
import { parseRetryAfter } from "../../lib/fetch/exchange.ts";
import { asList, asNumber, asObject, asString, type JsonObject, parseObject } from "../../lib/json/json-object.ts";
import {
	type HostChange,
	type HostProvider,
	hostsFromZoneEntries,
	isAddress,
	isHostType,
	type ZoneEntry,
} from "./host-records.ts";
import { allPages, cachedBriefly, request } from "./http-api.ts";
import { fromZoneText, normalizeDnsName, type RecordType, toZoneText } from "./message.ts";
import { publicNameServer } from "./name-servers.ts";
import {
	DnsError,
	type DnsProvider,
	innermostZones,
	outageError,
	type ProviderDependencies,
	ttlSeconds,
	type Zone,
} from "./provider.ts";

/** The largest page size that Cloudflare allows when listing zones. */
const zonesPageSize = 50;
const recordsPageSize = 2_000;
/** Cloudflare's value for an automatic TTL, which is the only TTL that proxied records can have. */
const automaticTtl = 1;
/** Cloudflare's error codes for adding a record that already exists. */
const alreadyExistsCodes = [81_057, 81_058];
/** Cloudflare's error code for deleting a record that does not exist. */
const notFoundCodes = [81_044];
/** Cloudflare returns this code, with status 400, for a malformed credential. */
const malformedCredentialCode = 6_003;
/** The window of Cloudflare's rate limit. */
const rateLimitWindowMs = 5 * 60_000;
/** How long we assume propagation takes, because Cloudflare does not report when all its locations have a record. */
const propagationMs = 5_000;

/** Creates the DNS provider for Cloudflare's API. */
export function cloudflare(deps: ProviderDependencies): DnsProvider & HostProvider {
	const { clock } = deps;
	const zones = cachedBriefly(clock, async () =>
		// Skip partial zones, which other name servers answer for, and secondary zones, which do not accept changes.
		(await listAll("/zones", {}, deps))
			.filter(({ type = "full" }) => type === "full")
			.map((each) => ({
				id: requireField(each, "id"),
				name: domainToASCII(requireField(each, "name")),
				status: asString(each["status"]) ?? "active",
				servers: asList(each["name_servers"]).map((name) => publicNameServer(normalizeDnsName(String(name)), deps)),
			})),
	);

	const recordsPath = ({ id }: Zone) => `/zones/${encodeURIComponent(id)}/dns_records`;
	const listRecords = async (zone: Zone, name: string, type: RecordType) =>
		(await listAll(recordsPath(zone), { "name.exact": name, type }, deps))
			.filter((each) => each["type"] === type && domainToASCII(requireField(each, "name")) === name)
			.map((each) => ({ id: requireField(each, "id"), value: fromZoneText(type, requireField(each, "content")) }));

	return {
		async findZone(name) {
			const found = innermostZones(await zones(), name);
			const zone = found.find(({ status }) => status === "active") ?? found[0];
			if (zone === undefined || zone.status === "active") return zone;
			throw new DnsError(`the zone ${zone.name} is ${zone.status}; set Cloudflare's name servers at your registrar`);
		},
		list: async (zone, name, type) => (await listRecords(zone, name, type)).map(({ value }) => value),
		readHosts: async (zone, names) =>
			hostsFromZoneEntries(zone, (await listAll(recordsPath(zone), {}, deps, recordsPageSize)).map(toZoneEntry), names),
		async changeHosts(zone, changes) {
			const deletes = changes.flatMap(({ remove }) => remove.map(({ id }) => ({ id })));
			const body = JSON.stringify({ deletes, posts: changes.flatMap(recordsToCreate) });
			await callApi({ method: "POST", path: `${recordsPath(zone)}/batch`, body }, deps);
		},
		async add(zone, record) {
			const body = JSON.stringify({
				name: record.name,
				type: record.type,
				content: toZoneText(record),
				ttl: ttlSeconds,
			});
			await callApi({ method: "POST", path: recordsPath(zone), body, ignoredCodes: alreadyExistsCodes }, deps);
			const addedMs = clock.monotonicMs();
			return { hasPropagated: async () => clock.monotonicMs() >= addedMs + propagationMs };
		},
		async remove(zone, { name, type, value }) {
			for (const { id } of (await listRecords(zone, name, type)).filter((each) => each.value === value))
				await callApi(
					{ method: "DELETE", path: `${recordsPath(zone)}/${encodeURIComponent(id)}`, ignoredCodes: notFoundCodes },
					deps,
				);
		},
	};
}

function toZoneEntry(item: JsonObject): ZoneEntry {
	const [name, type] = [domainToASCII(requireField(item, "name")), requireField(item, "type")];
	if (!isHostType(type)) return { name, type, records: [] };

	const value = fromZoneText(type, requireField(item, "content"));
	const [comment, tags] = [asString(item["comment"]), asList(item["tags"])];
	const notes = { ...(comment && { comment }), ...(tags.length > 0 && { tags }) };

	return {
		name,
		type,
		records: [{ name, type, value, id: requireField(item, "id"), isProxied: item["proxied"] === true, notes }],
	};
}

/**
 * Returns the records to create, in the form that the API expects. New addresses go through Cloudflare's proxy if the
 * host did before, through its own records or a wildcard, so that the machines' IP addresses stay hidden. New records
 * inherit the comment and tags of the host's removed or existing records.
 */
function recordsToCreate({ host, add, remove }: HostChange): readonly object[] {
	const addresses = host.records.filter(isAddress);
	const wasProxied = addresses.length > 0 ? addresses.some(({ isProxied }) => isProxied) : host.isBelowProxy === true;
	const recordsWithNotes = [...remove, ...addresses].filter(({ notes = {} }) => Object.keys(notes).length > 0);

	return add.map((record) => {
		const proxied = isAddress(record) && wasProxied;
		const predecessor =
			recordsWithNotes.find(({ type }) => type === record.type) ??
			recordsWithNotes.find(({ name }) => name === record.name);

		return {
			...predecessor?.notes,
			name: record.name,
			type: record.type,
			content: toZoneText(record),
			ttl: proxied ? automaticTtl : ttlSeconds,
			proxied,
		};
	});
}

function listAll(
	path: string,
	filter: Readonly<Record<string, string>>,
	deps: ProviderDependencies,
	pageSize = zonesPageSize,
): Promise<readonly JsonObject[]> {
	return allPages(1, async (page) => {
		const query = new URLSearchParams({ ...filter, page: String(page), per_page: String(pageSize) });
		const { result, result_info: info } = await callApi({ method: "GET", path: `${path}?${query}` }, deps);
		if (!Array.isArray(result)) throw new DnsError("the API response does not contain a list");
		const pages = asNumber(asObject(info)["total_pages"]);
		const hasMore = pages === undefined ? result.length >= pageSize : page < pages;
		return { items: result.map(asObject), next: hasMore ? page + 1 : undefined };
	});
}

interface Call {
	readonly method: string;
	readonly path: string;
	readonly body?: string;
	/** The error codes that count as success. */
	readonly ignoredCodes?: readonly unknown[];
}

async function callApi(
	{ method, path, body, ignoredCodes = [] }: Call,
	deps: ProviderDependencies,
): Promise<JsonObject> {
	const { variables, clock } = deps;
	const base = variables.get("CLOUDFLARE_BASE_URL", "CF_BASE_URL") ?? "https://api.cloudflare.com/client/v4";
	const isZoneListing = path.startsWith("/zones?");
	const headers = { ...authHeaders(isZoneListing, deps), "Content-Type": "application/json" };
	const reply = await request(new URL(base.replace(/\/$/, "") + path), { method, headers, body }, deps);

	const json = parseObject(reply.text);
	// The response to a deletion may contain only `result`, so a missing `success` field does not count as a failure.
	if (reply.status < 300 && json["success"] !== false && json["result"]) return json;

	const errors = listErrors(json);
	if (errors.some(({ code }) => ignoredCodes.includes(code))) return json;

	throw toApiError(reply, errors, isZoneListing, clock);
}

/** Returns the errors in a response, including the underlying ones in each `error_chain`. */
function listErrors(json: JsonObject): readonly JsonObject[] {
	return asList(json["errors"])
		.flatMap((each) => [each, ...asList(asObject(each)["error_chain"])])
		.map(asObject);
}

/** Builds the error for a failed call. Depending on the cause, it includes a time to retry or advice for the user. */
function toApiError(
	reply: Awaited<ReturnType<typeof request>>,
	errors: readonly JsonObject[],
	isZoneListing: boolean,
	clock: ProviderDependencies["clock"],
): Error {
	const { status } = reply;
	const reasons = errors.map(({ message, code }) => `${asString(message)} (${asNumber(code)})`);
	const text = `the API returned ${status}: ${reasons.join(", ") || "no result and no reason"}`;

	if (status === 429) {
		const retryAfterMsMax = 12 * rateLimitWindowMs;
		const retryAtMs = parseRetryAfter(reply, clock.nowMs(), retryAfterMsMax) ?? clock.nowMs() + rateLimitWindowMs;
		return new DnsError(text, retryAtMs);
	}
	if (status >= 500) return outageError(text, clock);
	if (errors.some(({ code }) => code === malformedCredentialCode))
		return new DnsError(
			`${text}; set CF_DNS_API_TOKEN to a token, CF_DNS_API_TOKEN_FILE to a path, or CF_API_KEY to the global key`,
		);

	const advice = `; check the token, which needs the permission ${isZoneListing ? "Zone:Read" : "DNS:Edit"}`;
	return new DnsError(status === 401 || status === 403 ? text + advice : text);
}

/**
 * Returns the authentication headers. Listing zones can use a separate token, and the global API key is the fallback.
 */
function authHeaders(isZoneListing: boolean, { variables }: ProviderDependencies): Readonly<Record<string, string>> {
	const secret = (name: string) => variables.secret(`CLOUDFLARE_${name}`, `CF_${name}`);
	const token = (isZoneListing ? secret("ZONE_API_TOKEN") : undefined) ?? secret("DNS_API_TOKEN");
	if (token !== undefined) return { Authorization: `Bearer ${token}` };

	const [email, key] = [variables.get("CLOUDFLARE_EMAIL", "CF_API_EMAIL"), secret("API_KEY")];
	if (email === undefined || key === undefined)
		throw new DnsError("set CF_DNS_API_TOKEN, or CF_API_EMAIL and CF_API_KEY");
	return { "X-Auth-Email": email, "X-Auth-Key": key };
}

function requireField(item: JsonObject, field: string): string {
	const value = asString(item[field]);
	if (value === undefined) throw new DnsError(`an entry in the API response has no "${field}" field`);
	return value;
}
