import { errorMessage } from "../../../lib/errors.ts";
import type { Encodable } from "../../../lib/json/index.ts";
import { loggedRequestsMax, type TrafficQuestion } from "../../../protocol/api/index.ts";
import { parseRouteAddress } from "../../../protocol/routes/index.ts";
import { parseTrafficQuestion, toBalancerTurn, turnBody, turnBytesMax, turnWaitMs } from "../../datacenter/index.ts";
import { decodeBodyWithPrefix, jsonBody } from "../handler/body.ts";
import { badRequest } from "../handler/failures.ts";
import { readOptions } from "../handler/read-options.ts";
import { json, plainText, type Reply } from "../handler/reply.ts";
import { filteredByAclsHeader } from "../handler/response-headers.ts";
import type { ApiRequest, Context, Route } from "../handler/route.ts";
import { requireFamily } from "./families.ts";
import { leaderReadOptions } from "./tools.ts";

/** Endpoints for the balancers' request logs and traffic statistics. They exist only in disco. */
export const requestRoutes: readonly Route[] = [
	{
		path: "/v1/disco/requests",
		about: {
			GET: {
				summary: "List the failed and rejected requests of all balancers",
				query: ["dc", "address", "route", "after", "follow", "limit"],
			},
			PUT: {
				summary: "Submit a balancer's reply to a request log query, and wait for the next query",
				query: ["wait"],
			},
		},
		bodyBytesMax: turnBytesMax,
		methods: {
			GET: { permission: "guarded", calls: ["tools.requests"], handle: listRequests },
			PUT: { permission: "guarded", calls: ["tools.balancerTurn"], handle: exchangeWithBalancer, body: turnBody },
		},
	},
	{
		path: "/v1/disco/traffic",
		about: {
			GET: {
				summary:
					"Read the current traffic counters or the last hour of traffic for the given routes, from all balancers",
				query: ["dc", "route", "service", "view", "probe", "uploads"],
			},
		},
		methods: { GET: { permission: "guarded", calls: ["tools.traffic"], handle: readTraffic } },
	},
];

async function readTraffic(request: ApiRequest, { endpoints }: Context): Promise<Reply> {
	const result = await requireFamily(endpoints, "tools").traffic(
		parseTrafficParameters(request),
		leaderReadOptions(request),
	);
	return json(result.value as unknown as Encodable, filteredByAclsHeader(result));
}

function parseTrafficParameters({ query }: ApiRequest): TrafficQuestion {
	try {
		const view = query.first("view") ?? "counts";
		return parseTrafficQuestion(
			query.all("route"),
			query.all("service"),
			view,
			query.first("probe"),
			query.has("uploads"),
		);
	} catch (error) {
		throw badRequest(errorMessage(error));
	}
}

async function listRequests(request: ApiRequest, { endpoints }: Context): Promise<Reply> {
	const { query } = request;
	const limit = query.first("limit") ?? String(loggedRequestsMax);
	if (!/^\d{1,9}$/.test(limit))
		throw badRequest(`Invalid value for limit; expected a number from 0 to ${loggedRequestsMax}`);

	const logQuery = {
		Address: query.first("address") ?? "",
		Route: query.first("route") ?? "",
		After: query.first("after") ?? "",
		Follow: query.first("follow") !== undefined,
		Limit: Number(limit),
	};
	try {
		if (logQuery.Address !== "") parseRouteAddress(logQuery.Address);
	} catch (error) {
		throw badRequest(errorMessage(error));
	}

	const result = await requireFamily(endpoints, "tools").requests(logQuery, leaderReadOptions(request));
	return json(result.value as unknown as Encodable, filteredByAclsHeader(result));
}

/**
 * Handles a balancer's long poll. The leader cannot call the balancers, so each of them polls: its request (a turn)
 * carries the reply to the previous log query, and the response carries the next query.
 */
async function exchangeWithBalancer(request: ApiRequest, { endpoints, config, local }: Context): Promise<Reply> {
	const turn = decodeBodyWithPrefix("Failed to decode request body", jsonBody(request), (value, field) =>
		toBalancerTurn(turnBody(value, field)),
	);

	// Consul servers do not support this call and would log an error for every poll. All servers have the role `consul`,
	// but only disco's have a `build` tag that ends in `:disco`.
	const hasConsulServer = local
		.members()
		.some(({ tags, status }) => status === "alive" && tags["role"] === "consul" && !tags["build"]?.endsWith(":disco"));
	if (hasConsulServer) return plainText(501, "The request log requires all servers to run disco");

	const maxWaitMs = request.query.first("wait") ? Math.min(readOptions(request).maxWaitMs, turnWaitMs) : 0;
	const options = { ...leaderReadOptions(request), minIndex: 1, maxWaitMs, signal: request.signal() };
	const result = await requireFamily(endpoints, "tools").balancerTurn(config.nodeName, turn, options);
	return json(result.value as unknown as Encodable);
}
