import { errorCode } from "../../../lib/errors.ts";
import { parseIpAddress } from "../../../lib/net/ip-address.ts";
import type { BriefServiceSummary, SearchResults } from "../../../protocol/api/index.ts";
import { shortInstanceName } from "../../../protocol/catalog/instance-name.ts";
import type { Endpoints, InstanceRecord, ReadOptions, Result } from "../../endpoints/index.ts";
import { bestMatches } from "../handler/best-matches.ts";
import { badRequest } from "../handler/failures.ts";
import { readOptions } from "../handler/read-options.ts";
import { json, type Reply } from "../handler/reply.ts";
import { filteredByAclsHeader } from "../handler/response-headers.ts";
import type { ApiRequest, Context, Route } from "../handler/route.ts";
import { requireFamily, requireKvMethod } from "./families.ts";

/** Maximum number of matches per kind of result. */
const matchesMax = 10;
const textLengthMax = 200;
/** In a catalog with more instances than this, only those of a few services are searched by name. */
const allInstancesMax = 10_000;
const servicesWithIdsMax = 3;

type Instance = Pick<InstanceRecord, "node" | "service">;

/** `/v1/disco/search` (disco only) serves the web UI's search box, which looks for all kinds of objects. */
export const searchRoutes: readonly Route[] = [
	{
		path: "/v1/disco/search",
		about: {
			GET: { summary: "Find services, nodes, instances, keys, sessions and queries", query: ["q", "modes"] },
		},
		methods: {
			GET: {
				permission: "guarded",
				calls: [
					"internal.serviceSummaries",
					"internal.nodeSummaries",
					"internal.nodeDump",
					"health.byAddress",
					"catalog.service",
					"kv.page",
					"session.list",
					"query.list",
				],
				handle: search,
			},
		},
	},
];

async function search(request: ApiRequest, { endpoints }: Context): Promise<Reply> {
	const text = parseSearchText(request);

	// This endpoint neither blocks nor filters, so discard those options.
	const { filter: _, ...read } = readOptions(request);
	const options = { ...read, minIndex: 0 };

	let isPartial = false;
	/**
	 * Returns the items of a read, and records whether ACLs hid any. A read that is denied entirely yields an empty list
	 * instead of failing the whole search.
	 */
	const allowedItems = async <Item>(pendingRead: Promise<Result<readonly Item[]>>): Promise<readonly Item[]> => {
		try {
			const { value, filteredByAcls } = await pendingRead;
			isPartial ||= filteredByAcls === true;
			return value;
		} catch (error) {
			if (errorCode(error) !== "PERMISSION_DENIED") throw error;
			isPartial = true;
			return [];
		}
	};
	const topMatches = <Item>(items: readonly Item[], searchableTexts: (item: Item) => readonly string[]) =>
		bestMatches(items, text, matchesMax, searchableTexts);

	const internal = requireFamily(endpoints, "internal");
	const [services, nodes, keys, sessions, queries] = await Promise.all([
		allowedItems(internal.serviceSummaries(options)),
		allowedItems(internal.nodeSummaries(options)),
		allowedItems(searchKeys(text, endpoints, options)),
		allowedItems(requireFamily(endpoints, "session").list(options)),
		allowedItems(requireFamily(endpoints, "query").list(options)),
	]);

	const instanceReads = readCandidates(text, services, endpoints, options);
	const instances = matchInstances((await Promise.all(instanceReads.map(allowedItems))).flat(), text);

	const matchingServices = topMatches(services, ({ Name: name }) => [name]);
	const matchingNodes = topMatches(nodes, ({ Node: name, Address: address }) => [name, address]);
	const matchingSessions = topMatches(sessions, ({ id, name }) => [id, name]);
	const matchingQueries = topMatches(queries, ({ id, name }) => [id, name]);

	const results: SearchResults = {
		Services: matchingServices.map(({ Name, Status }) => ({ Name, Status })),
		Nodes: matchingNodes.map(({ Node, Address, Status }) => ({ Node, Address, Status })),
		Instances: instances.map(instanceJson),
		Keys: keys,
		Sessions: matchingSessions.map(({ id, name, node }) => ({ ID: id, Name: name, Node: node })),
		Queries: matchingQueries.map(({ id, name }) => ({ ID: id, Name: name })),
	};

	// As on all other endpoints, the header that reports filtered results is sent only if the request has a token.
	const reportsFiltering = isPartial && request.token !== "";
	return json({ ...results }, filteredByAclsHeader(reportsFiltering ? { filteredByAcls: true } : {}));
}

function parseSearchText({ query }: ApiRequest): string {
	const text = (query.first("q") ?? "").trim();
	if (text === "") throw badRequest("Missing query parameter q (the text to search for)");
	if (text.length > textLengthMax) throw badRequest(`The search text is longer than ${textLengthMax} characters`);
	return text;
}

async function searchKeys(
	text: string,
	endpoints: Endpoints,
	options: ReadOptions,
): Promise<Result<readonly string[]>> {
	const pageQuery = { prefix: "", search: text, inValues: false, after: "", limit: matchesMax };
	const result = await requireKvMethod(endpoints, "page")(pageQuery, options);
	return { ...result, value: result.value.entries.map(({ name }) => name) };
}

/** Starts the reads of the instances that may match. */
function readCandidates(
	text: string,
	services: readonly Pick<BriefServiceSummary, "Name" | "InstanceCount">[],
	endpoints: Endpoints,
	options: ReadOptions,
): readonly Promise<Result<readonly Instance[]>>[] {
	const { catalog, health } = endpoints;
	const address = parseAddress(text);
	if (address !== undefined) return health.byAddress === undefined ? [] : [health.byAddress(address.host, options)];

	// An instance's name usually starts with that of its service, so these services are searched in a catalog of any
	// size.
	const likelyServices = services
		.map(({ Name: name }) => name)
		.filter((name) => text.toLowerCase().startsWith(name.toLowerCase()))
		.toSorted((a, b) => b.length - a.length)
		.slice(0, servicesWithIdsMax);
	const likelyReads = likelyServices.map((name) => catalog.service(name, options));

	const instanceCount = services.reduce((sum, { InstanceCount: count }) => sum + count, 0);
	if (instanceCount > allInstancesMax) return likelyReads;
	return [...likelyReads, readOtherInstances(likelyServices, endpoints, options)];
}

/** Reads the instances of all services except the given ones. */
async function readOtherInstances(
	except: readonly string[],
	endpoints: Endpoints,
	options: ReadOptions,
): Promise<Result<readonly Instance[]>> {
	const result = await requireFamily(endpoints, "internal").nodeDump(options);
	const instances = result.value.flatMap(({ node, services }) => services.map((service) => ({ node, service })));
	return { ...result, value: instances.filter(({ service }) => !except.includes(service.service)) };
}

/** Returns the best matches among the instances that `readCandidates` has read. */
function matchInstances(candidates: readonly Instance[], text: string): readonly Instance[] {
	const address = parseAddress(text);
	if (address !== undefined)
		return candidates.filter(({ service }) => (address.port ?? service.port) === service.port).slice(0, matchesMax);

	// The service itself stands for its instances.
	const others = candidates.filter(({ service }) => service.service.toLowerCase() !== text.toLowerCase());
	return bestMatches(others, text, matchesMax, (instance) => {
		const { ID, Node, Address } = instanceJson(instance);
		return [ID, shortInstanceName({ ID, Node }), Address];
	});
}

/** Parses an IP address with an optional port. An IPv6 address with a port is in brackets. */
function parseAddress(text: string): { readonly host: string; readonly port: number | undefined } | undefined {
	const [, host = text, port] = /^\[(.*)\](?::(\d+))?$/.exec(text) ?? /^([\d.]+):(\d+)$/.exec(text) ?? [];
	return parseIpAddress(host) === undefined ? undefined : { host, port: port === undefined ? undefined : Number(port) };
}

function instanceJson({ node, service }: Instance): SearchResults["Instances"][number] {
	const host = service.address || node.address;
	const bracketedHost = host.includes(":") && service.port !== 0 ? `[${host}]` : host;
	const address = service.port === 0 ? bracketedHost : `${bracketedHost}:${service.port}`;
	return { ID: service.id, Service: service.service, Node: node.node, Address: address };
}
