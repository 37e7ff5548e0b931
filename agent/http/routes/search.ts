import type { SearchResults } from "../../../lib/api/index.ts";
import { errorCode } from "../../../lib/errors.ts";
import { parseIpAddress } from "../../../lib/net/ip-address.ts";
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
/** Maximum number of services whose instances are searched by ID. */
const servicesWithIdsMax = 3;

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

	const serviceNames = services.map(({ Name: name }) => name);
	const instanceReads = searchInstances(text, serviceNames, endpoints, options);
	const instances = (await Promise.all(instanceReads.map(allowedItems))).flat();

	const matchingServices = topMatches(services, ({ Name: name }) => [name]);
	const matchingNodes = topMatches(nodes, ({ Node: name, Address: address }) => [name, address]);
	const matchingSessions = topMatches(sessions, ({ id, name }) => [id, name]);
	const matchingQueries = topMatches(queries, ({ id, name }) => [id, name]);

	const results: SearchResults = {
		Services: matchingServices.map(({ Name, Status }) => ({ Name, Status })),
		Nodes: matchingNodes.map(({ Node, Address, Status }) => ({ Node, Address, Status })),
		Instances: instances.slice(0, matchesMax).map(instanceJson),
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

/** Starts the reads that find instances: by address if the text is an IP address, and otherwise by instance ID. */
function searchInstances(
	text: string,
	services: readonly string[],
	{ catalog, health }: Endpoints,
	options: ReadOptions,
): readonly Promise<Result<readonly InstanceRecord[]>>[] {
	const host = extractHost(text);
	if (parseIpAddress(host) !== undefined) {
		return health.byAddress === undefined ? [] : [health.byAddress(host, options)];
	}

	// An instance ID usually starts with the name of its service, so search only the services whose names the text starts
	// with, longest name first.
	const searchText = text.toLowerCase();
	return services
		.filter((name) => searchText !== name.toLowerCase() && searchText.startsWith(name.toLowerCase()))
		.toSorted((a, b) => b.length - a.length)
		.slice(0, servicesWithIdsMax)
		.map(async (name) => {
			const result = await catalog.service(name, options);
			return { ...result, value: bestMatches(result.value, text, matchesMax, ({ service: { id } }) => [id]) };
		});
}

/** Removes the port from an IP address, and the brackets from an IPv6 address. */
function extractHost(text: string): string {
	const ipv6Host = /^\[(.*)\](?::\d+)?$/.exec(text)?.[1];
	if (ipv6Host !== undefined) return ipv6Host;
	return text.replace(/^([\d.]+):\d+$/, "$1");
}

function instanceJson({ node, service }: InstanceRecord): SearchResults["Instances"][number] {
	const host = service.address || node.address;
	const bracketedHost = host.includes(":") && service.port !== 0 ? `[${host}]` : host;
	const address = service.port === 0 ? bracketedHost : `${bracketedHost}:${service.port}`;
	return { ID: service.id, Service: service.service, Node: node.node, Address: address };
}
