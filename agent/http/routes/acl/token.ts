import { DiscoError } from "../../../../lib/errors.ts";
import { sha256 } from "../../../../lib/node/index.ts";
import type { AclEndpoints, AclTokenFilter } from "../../../endpoints/index.ts";
import { toTokenInput } from "../../../endpoints/index.ts";
import { withPolicyHashes } from "../../../security/authorization/index.ts";
import { tokenInput } from "../../../structs/index.ts";
import { decodeBodyWithPrefix, jsonBody } from "../../handler/body.ts";
import { badRequest } from "../../handler/failures.ts";
import type { Query } from "../../handler/query-string.ts";
import { readOptions, writeOptions } from "../../handler/read-options.ts";
import { json, jsonList, type Reply } from "../../handler/reply.ts";
import { indexHeaders } from "../../handler/response-headers.ts";
import type { ApiRequest, Context, Route } from "../../handler/route.ts";
import { elementEncoder } from "../../handler/shapes.ts";
import { aclNotFound, aclOperation, requiredItem } from "./family.ts";
import { expandedTokenJson, tokenToJson } from "./json.ts";

const cloneSuffix = "/clone";

/** `/v1/acl/tokens` and `/v1/acl/token/...` manage ACL tokens. */
export const aclTokenRoutes: readonly Route[] = [
	{
		path: "/v1/acl/tokens",
		about: {
			GET: {
				summary: "List tokens; their secrets are hidden without acl:write",
				query: ["blocking", "policy", "role", "authmethod", "servicename"],
			},
		},
		methods: { GET: aclOperation("tokens", list) },
	},
	{
		path: "/v1/acl/token",
		about: { PUT: { summary: "Create a token", query: ["dc"] } },
		methods: { PUT: aclOperation("setToken", set, tokenInput) },
	},
	{
		path: "/v1/acl/token/",
		about: {
			GET: { summary: "Read a token", item: "accessor_id", query: ["blocking", "expanded"] },
			PUT: {
				summary: "Replace a token; append /clone to create a new token with the same permissions",
				item: "accessor_id",
				query: ["dc"],
			},
			DELETE: { summary: "Delete a token", item: "accessor_id", query: ["dc"] },
		},
		methods: {
			GET: aclOperation(["token", "expandedToken"], read),
			PUT: aclOperation(
				["setToken", "cloneToken"],
				(...args) => (args[0].item.endsWith(cloneSuffix) ? clone(...args) : set(...args)),
				tokenInput,
			),
			DELETE: aclOperation("deleteToken", remove),
		},
	},
	{
		path: "/v1/acl/token/self",
		about: { GET: { summary: "Read the caller's own token", query: ["blocking", "grants"] } },
		methods: { GET: aclOperation("ownToken", readSelf) },
	},
];

const encodeToken = elementEncoder(tokenToJson);

async function list(request: ApiRequest, _: Context, acl: AclEndpoints): Promise<Reply> {
	const result = await acl.tokens(parseTokenFilter(request.query), readOptions(request));
	return jsonList(result.value, encodeToken, { headers: indexHeaders(result) });
}

function parseTokenFilter(query: Query): AclTokenFilter {
	const parameter = (name: string) => query.first(name) || undefined;
	const policy = parameter("policy");
	const role = parameter("role");
	const authMethod = parameter("authmethod");
	const serviceName = parameter("servicename");

	return {
		policy,
		role,
		authMethod,
		serviceName,
	};
}

async function read(request: ApiRequest, { config }: Context, acl: AclEndpoints): Promise<Reply> {
	const id = requiredItem(request, "token ID");

	if (request.query.has("expanded")) {
		const result = await withPolicyHashes(acl).expandedToken(id, readOptions(request));
		if (result.value === undefined) throw aclNotFound();
		return json(expandedTokenJson(result.value, config.nodeName), indexHeaders(result));
	}

	const result = await acl.token(id, readOptions(request));
	if (result.value === undefined) throw aclNotFound();
	return json(tokenToJson(result.value), indexHeaders(result));
}

/** Returns the caller's own token. Consul ignores `?expanded` here. */
async function readSelf(request: ApiRequest, _: Context, acl: AclEndpoints): Promise<Reply> {
	if (request.query.has("grants")) return readSelfWithGrants(request, acl);

	const result = await acl.ownToken(readOptions(request));
	if (result.value === undefined) throw aclNotFound();
	return json(tokenToJson(result.value), indexHeaders(result));
}

/**
 * Adds `X-Disco-Grants`, which changes whenever the token, one of its roles or one of their policies does. The web UI
 * needs it, because a stream reports no change when only the permissions have changed.
 */
async function readSelfWithGrants(request: ApiRequest, acl: AclEndpoints): Promise<Reply> {
	const result = await acl.expandedToken(undefined, readOptions(request));
	if (result.value === undefined) throw aclNotFound();

	const { token, roles, policies } = result.value;
	const indexes = [token, ...roles, ...policies].map(({ modifyIndex }) => modifyIndex).sort((a, b) => a - b);
	return json(tokenToJson(token), { ...indexHeaders(result), "X-Disco-Grants": sha256(indexes.join()) });
}

async function set(request: ApiRequest, _: Context, acl: AclEndpoints): Promise<Reply> {
	const { rules = "", ...fields } = decodeBodyWithPrefix("Token decoding failed", jsonBody(request), tokenInput);
	const { item: id } = request;
	const accessorId = fields.accessorId ?? "";
	if (id !== "" && accessorId !== "" && accessorId !== id) {
		throw badRequest("Token Accessor ID in URL and payload do not match");
	}

	const isNew = id === "";
	if (rules !== "") throw new DiscoError("ACL_INVALID", "Rules cannot be specified for this token");
	const token = toTokenInput({ ...fields, accessorId: isNew ? accessorId : id });
	return json(tokenToJson(await acl.setToken(token, isNew, writeOptions(request))));
}

async function clone(request: ApiRequest, _: Context, acl: AclEndpoints): Promise<Reply> {
	const fields = decodeBodyWithPrefix("Token decoding failed", jsonBody(request), tokenInput);
	const id = request.item.slice(0, -cloneSuffix.length);
	return json(tokenToJson(await acl.cloneToken(id, fields.description ?? "", writeOptions(request))));
}

async function remove(request: ApiRequest, _: Context, acl: AclEndpoints): Promise<Reply> {
	await acl.deleteToken(requiredItem(request, "token ID"), writeOptions(request));
	return json(true);
}
