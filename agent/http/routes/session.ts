import {
	anything,
	type Decoded,
	type Decoder,
	decodeBody,
	durationMs,
	type JsonBody,
	listOf,
	objectOf,
	schemaOf,
	text,
	withSchema,
} from "../../../lib/json/index.ts";
import type { Result, SessionEndpoints, SessionRecord, SessionRequest } from "../../endpoints/index.ts";
import type { MethodName } from "../../security/authorization/index.ts";
import { sessionJson } from "../../structs/index.ts";
import { isBlank, jsonBody } from "../handler/body.ts";
import { badRequest } from "../handler/failures.ts";
import { readOptions, writeOptions } from "../handler/read-options.ts";
import { json, jsonList, plainText, type Reply } from "../handler/reply.ts";
import { indexHeaders } from "../handler/response-headers.ts";
import type { ApiRequest, Context, Operation, Route } from "../handler/route.ts";
import { recordEncoder } from "../handler/shapes.ts";
import { requireFamily } from "./families.ts";

const lockDelayMsDefault = 15_000;
/**
 * A numeric `LockDelay` below this threshold is in seconds, and a larger one is in nanoseconds (as observed in Consul).
 */
const lockDelaySecondsThreshold = 1_000;

const lockDelay: Decoder<number> = withSchema(schemaOf(durationMs), (value, field) =>
	typeof value === "number" && value < lockDelaySecondsThreshold ? value * 1000 : durationMs(value, field),
);

const sessionShape = {
	Name: text,
	Node: text,
	LockDelay: lockDelay,
	Behavior: text,
	TTL: text,
	Checks: listOf(text),
	NodeChecks: listOf(text),
	ServiceChecks: listOf(objectOf({ ID: text, Namespace: anything }, { ignoreUnknown: true })),
} as const;
const sessionBody = objectOf(sessionShape, { ignoreUnknown: true });

/** `/v1/session/...` manages sessions, which hold the locks on keys. */
export const sessionRoutes: readonly Route[] = [
	{
		path: "/v1/session/create",
		about: { PUT: { summary: "Create a session", query: ["dc"] } },
		methods: { PUT: { ...guardedOperation("session.create", create), body: sessionBody } },
	},
	{
		path: "/v1/session/destroy/",
		about: { PUT: { summary: "Destroy a session", item: "session_id", query: ["dc"] } },
		methods: { PUT: guardedOperation("session.destroy", destroy) },
	},
	{
		path: "/v1/session/renew/",
		about: { PUT: { summary: "Renew a session", item: "session_id", query: ["dc"] } },
		methods: { PUT: guardedOperation("session.renew", renew) },
	},
	{
		path: "/v1/session/info/",
		about: { GET: { summary: "Read a session", item: "session_id", query: ["blocking"] } },
		methods: { GET: guardedOperation("session.get", readSession) },
	},
	{
		path: "/v1/session/node/",
		about: { GET: { summary: "List the sessions of a node", item: "node", query: ["blocking"] } },
		methods: { GET: guardedOperation("session.node", listByNode) },
	},
	{
		path: "/v1/session/list",
		about: { GET: { summary: "List sessions", query: ["blocking"] } },
		methods: { GET: guardedOperation("session.list", list) },
	},
];

function guardedOperation(method: MethodName, handle: Operation["handle"]): Operation {
	return { permission: "guarded", calls: [method], handle };
}

function sessionEndpoints({ endpoints }: Context): SessionEndpoints {
	return requireFamily(endpoints, "session");
}

async function create(request: ApiRequest, context: Context): Promise<Reply> {
	const requested = parseSessionRequest(jsonBody(request), context.config.nodeName);
	return json({ ID: await sessionEndpoints(context).create(requested, writeOptions(request)) });
}

/** Parses a request to create a session. An empty body selects all defaults. */
function parseSessionRequest(body: JsonBody, agentNodeName: string): SessionRequest {
	const fields = isBlank(body) ? {} : decodeBody(body, sessionBody);
	return {
		...resolveNodeChecks(fields),
		name: fields.Name ?? "",
		node: fields.Node || agentNodeName,
		behavior: fields.Behavior ?? "",
		lockDelayMs: fields.LockDelay ?? lockDelayMsDefault,
		ttl: fields.TTL ?? "",
		serviceChecks: (fields.ServiceChecks ?? []).map(({ ID: id }) => id ?? ""),
	};
}

/**
 * Returns the checks that the session depends on. `Checks` is the name that `NodeChecks` had before Consul 1.7. Both
 * fields take effect, and each defaults to `serfHealth`. If either is an empty list, the other is emptied too (as
 * observed in Consul).
 */
function resolveNodeChecks({
	Checks: legacy,
	NodeChecks: current,
}: Decoded<typeof sessionShape>): Partial<SessionRequest> {
	if (legacy === undefined) return current === undefined ? {} : { nodeChecks: current };
	if (legacy.length === 0 || current?.length === 0) return { nodeChecks: [] };
	return {
		...(current === undefined ? {} : { nodeChecks: current }),
		...(isOnlySerfHealth(legacy) ? {} : { oldChecks: legacy }),
	};
}

function isOnlySerfHealth([first, second]: readonly string[]): boolean {
	return first === "serfHealth" && second === undefined;
}

async function destroy(request: ApiRequest, context: Context): Promise<Reply> {
	const id = requiredItem(request, "Missing session");
	await sessionEndpoints(context).destroy(id, writeOptions(request));
	return json(true);
}

async function renew(request: ApiRequest, context: Context): Promise<Reply> {
	const id = requiredItem(request, "Missing session");
	const session = await sessionEndpoints(context).renew(id, writeOptions(request));
	if (session === undefined) return plainText(404, `Session id '${id}' not found`);
	return json([sessionJson.shape(session)]);
}

async function readSession(request: ApiRequest, context: Context): Promise<Reply> {
	const read = readOptions(request);
	const id = requiredItem(request, "Missing session");
	const result = await sessionEndpoints(context).get(id, read);
	return listReply(result, result.value === undefined ? [] : [result.value]);
}

async function listByNode(request: ApiRequest, context: Context): Promise<Reply> {
	const read = readOptions(request);
	const node = requiredItem(request, "Missing node name");
	const result = await sessionEndpoints(context).node(node, read);
	return listReply(result, result.value);
}

async function list(request: ApiRequest, context: Context): Promise<Reply> {
	const result = await sessionEndpoints(context).list(readOptions(request));
	return listReply(result, result.value);
}

const encodeSession = recordEncoder(sessionJson);

function listReply(result: Result<unknown>, sessions: readonly SessionRecord[]): Reply {
	return jsonList(sessions, encodeSession, { headers: indexHeaders(result), getKey: ({ id }) => id });
}

function requiredItem({ item }: ApiRequest, missingMessage: string): string {
	if (item === "") throw badRequest(missingMessage);
	return item;
}
