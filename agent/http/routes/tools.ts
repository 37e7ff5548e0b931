import type { Encodable } from "../../../lib/json/index.ts";
import type { Use } from "../../../protocol/api/index.ts";
import { announcementBody, announcementBytesMax, toAnnouncement } from "../../datacenter/index.ts";
import { anonymousToken } from "../../security/policy/index.ts";
import { decodeBodyWithPrefix, jsonBody } from "../handler/body.ts";
import { badRequest } from "../handler/failures.ts";
import { isLocalCaller } from "../handler/local-caller.ts";
import { writeOptions } from "../handler/read-options.ts";
import { empty, json, plainText, type Reply } from "../handler/reply.ts";
import { filteredByAclsHeader } from "../handler/response-headers.ts";
import type { ApiRequest, Context, Route } from "../handler/route.ts";
import { requireFamily } from "./families.ts";

/**
 * The default and maximum number of traces in a response. A trace follows one change until programs have applied it.
 */
const tracesDefault = 10;
const tracesMax = 100;

const subjectKinds = ["service", "node", "key", "prefix"] as const;

/**
 * The endpoints for consumers, which are the programs that depend on a service, node or key, and for disco's tools,
 * which announce their state to an agent. Only disco has these endpoints.
 */
export const toolRoutes: readonly Route[] = [
	{
		path: "/v1/disco/consumers",
		about: {
			GET: {
				summary: "List the programs that depend on a service, node, key or key prefix",
				query: ["dc", "service", "node", "key", "prefix"],
			},
		},
		methods: { GET: { permission: "guarded", calls: ["tools.consumers"], handle: listConsumers } },
	},
	{
		path: "/v1/disco/tools",
		about: { GET: { summary: "List the tools that have announced themselves to any agent", query: ["dc"] } },
		methods: { GET: { permission: "guarded", calls: ["tools.list"], handle: listTools } },
	},
	{
		path: "/v1/disco/traces",
		about: {
			GET: {
				summary: "List recent changes to a service, and how long each change took to reach programs, step by step",
				query: ["dc", "service", "limit"],
			},
		},
		methods: { GET: { permission: "guarded", calls: ["tools.traces"], handle: listTraces } },
	},
	{
		path: "/v1/disco/announce",
		about: {
			PUT: { summary: "Report the state of a tool, which is shown for up to 30 seconds", query: ["renew", "hold"] },
		},
		bodyBytesMax: announcementBytesMax,
		methods: { PUT: { permission: "filtered", handle: announce, body: announcementBody } },
	},
];

/**
 * Returns the options for a non-blocking read from the leader. They are for data that only the leader has, such as the
 * lists of consumers and tools, which do not support blocking queries.
 */
export function leaderReadOptions(request: ApiRequest) {
	return { ...writeOptions(request), consistency: "default", minIndex: 0, maxWaitMs: 0 } as const;
}

async function listConsumers(request: ApiRequest, { endpoints }: Context): Promise<Reply> {
	const result = await requireFamily(endpoints, "tools").consumers(parseSubject(request), leaderReadOptions(request));
	return json(result.value as unknown as Encodable, filteredByAclsHeader(result));
}

async function listTools(request: ApiRequest, { endpoints }: Context): Promise<Reply> {
	const result = await requireFamily(endpoints, "tools").list(leaderReadOptions(request));
	return json(result.value as unknown as Encodable, filteredByAclsHeader(result));
}

async function listTraces(request: ApiRequest, { endpoints }: Context): Promise<Reply> {
	const service = request.query.first("service") ?? "";
	if (service === "") throw badRequest("Missing service name; specify ?service=NAME");

	const limitText = request.query.first("limit") ?? String(tracesDefault);
	const limit = /^\d{1,9}$/.test(limitText) ? Math.min(Number(limitText), tracesMax) : 0;
	if (limit < 1) throw badRequest(`Invalid value for limit; expected a number from 1 to ${tracesMax}`);

	const result = await requireFamily(endpoints, "tools").traces({ service, limit }, leaderReadOptions(request));
	return json(result.value as unknown as Encodable, filteredByAclsHeader(result));
}

/** Returns the service, node, key or prefix whose consumers are requested. */
function parseSubject({ query }: ApiRequest): Use {
	const specified = subjectKinds.flatMap((kind) => {
		const name = query.first(kind);
		return name === undefined ? [] : [{ Kind: kind, Name: name }];
	});
	const [subject] = specified;

	// Only a prefix may be empty, in which case it matches all keys.
	if (subject === undefined || specified.length > 1 || (subject.Name === "" && subject.Kind !== "prefix")) {
		throw badRequest("Specify exactly one of ?service=NAME, ?node=NAME, ?key=NAME or ?prefix=TEXT");
	}
	return subject;
}

/**
 * Records a tool's announcement. With `?renew`, extends an earlier announcement instead, so that no body is needed.
 * With `?hold` as well, the response waits until the next renewal is due.
 */
function announce(request: ApiRequest, { toolLog: log, config }: Context): Reply | Promise<Reply> {
	const { accessorId } = request.caller;
	const isAnonymous = accessorId === anonymousToken.accessorId;
	const owner = isAnonymous ? "" : accessorId;

	const renewed = request.query.first("renew");
	if (renewed !== undefined && log !== undefined && request.query.has("hold")) {
		const held = log.holdRenewal(renewed, owner, request.signal());
		return held.then((isListed) => (isListed ? empty(200, { "X-Disco-Renewable": "held" }) : unknownAnnouncement()));
	}
	if (renewed !== undefined) return log?.renew(renewed, owner) ? empty() : unknownAnnouncement();

	const announcement = toAnnouncement(
		decodeBodyWithPrefix("Failed to decode request body", jsonBody(request), announcementBody),
	);
	if (announcement.Name === "" || announcement.ID === "") throw badRequest("Missing Name or ID");

	// Announcements affect the cluster's status, so anonymous clients may not send them if the default policy is `deny`.
	if (isAnonymous && config.defaultAclPolicy === "deny") {
		if (isLocalCaller(request)) log?.recordTokenless(announcement);
		return plainText(403, "Permission denied: a tool needs a token to announce itself");
	}

	const outcome = log?.recordAnnouncement(announcement, request.clientAddress(), owner, request.token);
	if (outcome === "too-many-tools") return plainText(429, "This agent has reached its limit of announced tools");
	if (outcome === "incomplete") return unknownAnnouncement();

	// A held renewal needs a connection of its own, which could be the one that a client's limit leaves for its queries.
	// Across a network or a proxy, that connection may also stay open when the tool dies.
	const renewable = isLocalCaller(request) && !config.connectionsPerClientMax ? "held" : "true";
	return empty(200, { "X-Disco-Renewable": renewable });
}

function unknownAnnouncement(): Reply {
	return plainText(409, "This agent has no such announcement; send it again");
}
