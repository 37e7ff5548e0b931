import { DiscoError } from "../../../lib/errors.ts";
import type { Encodable } from "../../../lib/json/index.ts";
import { asString, parseObject } from "../../../lib/json/json-object.ts";
import { describeDomains } from "../../../protocol/routes/domain-states.ts";
import {
	type DomainRecord,
	domainKey,
	findDomainConflict,
	formatDomainValue,
	type HostUsers,
	isPublicHost,
	parseDomain,
	parseDomainRecords,
} from "../../../protocol/routes/domains.ts";
import { findBalancers, routeKeys } from "../../../protocol/routes/index.ts";
import { parseReservation } from "../../../protocol/routes/keys.ts";
import type { Result } from "../../endpoints/index.ts";
import type { Permission } from "../../security/policy/index.ts";
import { badRequest } from "../handler/failures.ts";
import { keyWriteOptions } from "../handler/key-name.ts";
import type { RouteReader } from "../handler/options.ts";
import { empty, json, plainText, type Reply } from "../handler/reply.ts";
import type { ApiRequest, Context, Route } from "../handler/route.ts";

const keyRead: Permission = { resource: "key", access: "read" };
const keyWrite: Permission = { resource: "key", access: "write" };
const serviceRead: Permission = { resource: "service", access: "read" };

/**
 * `/v1/disco/domains` (disco only) gives domains to services. A caller needs only the permission for the domain's key,
 * so the agent reads the other services' routes itself. The balancers apply the same rules again, because the caller
 * could also write that key directly.
 */
export function domainRoutes(reader: RouteReader | undefined): readonly Route[] {
	const withReader =
		(handle: (request: ApiRequest, context: Context, reader: RouteReader) => Promise<Reply>) =>
		(request: ApiRequest, context: Context) => {
			const datacenter = request.query.first("dc") || context.config.datacenter;
			if (datacenter !== context.config.datacenter)
				throw badRequest(`Domains belong to one datacenter; ask an agent in ${datacenter}`);
			return reader === undefined ? empty(404) : handle(request, context, reader);
		};
	const permission = { ...keyWrite, of: (request: ApiRequest) => readTarget(request).key };

	return [
		{
			path: "/v1/disco/domains",
			about: {
				GET: {
					summary: "List the domains that were given to services, with their states",
					query: ["service", "domain"],
				},
			},
			methods: { GET: { permission: "filtered", handle: withReader(list) } },
		},
		{
			path: "/v1/disco/domains/",
			about: {
				PUT: {
					summary: "Give a domain to a service, or check a pending one again",
					item: "domain",
					query: ["service"],
				},
				DELETE: { summary: "Take a domain from a service", item: "domain", query: ["service"] },
			},
			methods: {
				PUT: { permission, calls: ["kv.write"], handle: withReader(add) },
				DELETE: { permission, calls: ["kv.write"], handle: withReader(remove) },
			},
		},
	];
}

async function list(request: ApiRequest, _context: Context, reader: RouteReader): Promise<Reply> {
	const { query, authorizer } = request;
	const [wantedService, domainText] = [query.first("service"), query.first("domain")];
	const wantedHost = domainText === undefined ? undefined : parseDomain(domainText);

	const records = (await readDomains(request, reader)).filter(
		({ host, service }) =>
			service === (wantedService ?? service) &&
			host === (wantedHost ?? host) &&
			(authorizer.allows(serviceRead, service) || authorizer.allows(keyRead, domainKey(service, host))),
	);
	if (records.length === 0) return json([]);

	const balancers = findBalancers(requireComplete(await reader.tools(request), "the balancers' reports"));
	return json(describeDomains(records, balancers) as unknown as Encodable);
}

async function add(request: ApiRequest, context: Context, reader: RouteReader): Promise<Reply> {
	const { host, service, key } = readTarget(request);
	const refuse = (reason: string) => plainText(409, `${host} cannot be given to ${service}: ${reason}`);
	const options = keyWriteOptions(request, context);

	const [given, { routed, publicServices }, reserved] = await Promise.all([
		readDomains(request, reader).then(firstServices),
		readOwners(request, reader),
		readKeys(routeKeys.reserved, request, reader),
	]);
	const reservations = reserved.map(({ name, text }) => [name.toLowerCase(), parseReservation(text)] as const);
	const conflict = findDomainConflict(host, service, { routed, reserved: new Map(reservations), given });
	if (conflict !== undefined) return refuse(conflict);
	if (!publicServices.has(service))
		return refuse("no service of this name has a public route, whose options the domain would get");

	const value = Buffer.from(formatDomainValue(context.clock.nowMs()));
	await context.endpoints.kv.write({ operation: "set", key, value, flags: 0n }, options);

	// If two services ask at the same time, the older key wins.
	const winner = firstServices(await readDomains(request, reader)).get(host) ?? service;
	if (winner === service) return json({ Name: host, Service: service });

	await context.endpoints.kv.write({ operation: "delete", key }, options);
	return refuse("another service has it");
}

async function remove(request: ApiRequest, context: Context, reader: RouteReader): Promise<Reply> {
	const { key } = readTarget(request);
	const existed = (await readKeys(key, request, reader)).some(({ name }) => name === "");

	await context.endpoints.kv.write({ operation: "delete", key }, keyWriteOptions(request, context));
	return json(existed);
}

function readTarget({ item, query }: ApiRequest) {
	const service = query.first("service") ?? "";
	if (!/^[\w.-]{1,256}$/.test(service)) throw badRequest("Missing or invalid service name; specify ?service=NAME");

	const host = parseDomain(item);
	return { host, service, key: domainKey(service, host) };
}

async function readDomains(request: ApiRequest, reader: RouteReader): Promise<readonly DomainRecord[]> {
	return parseDomainRecords(await readKeys(routeKeys.domains, request, reader));
}

function firstServices(oldestFirst: readonly DomainRecord[]): HostUsers["given"] {
	return new Map(oldestFirst.toReversed().map(({ host, service }) => [host, service]));
}

/** Reads from the balancers' owner records which services use each host, and which have a public route. */
async function readOwners(request: ApiRequest, reader: RouteReader) {
	const routed = new Map<string, Set<string>>();
	const publicServices = new Set<string>();

	for (const { name, text } of await readKeys(routeKeys.owners, request, reader)) {
		const { Service, Address, HasExpired } = parseObject(text);
		const [service, host] = [asString(Service) ?? "", name.replace(/[,:@].*/, "")];
		routed.set(host, (routed.get(host) ?? new Set<string>()).add(service));

		const isHttp = !/^(?:tcp|tls):/.test(asString(Address) ?? "");
		if (isHttp && isPublicHost(host) && HasExpired !== true) publicServices.add(service);
	}
	return { routed, publicServices };
}

/** Error: `PERMISSION_DENIED` if ACLs hide a part of the result, because that part could change the response. */
function requireComplete<Value>({ value, filteredByAcls }: Result<Value>, subject: string): Value {
	if (!filteredByAcls) return value;
	throw new DiscoError(
		"PERMISSION_DENIED",
		`this agent may not read ${subject}; ask an agent with a balancer, or add disco/balancer to this agent's token`,
	);
}

async function readKeys(prefix: string, request: ApiRequest, reader: RouteReader) {
	return requireComplete(await reader.keys(prefix, request), prefix).map(({ key, value: bytes, createIndex }) => ({
		key,
		name: key.slice(prefix.length),
		text: Buffer.from(bytes).toString(),
		createIndex,
	}));
}
