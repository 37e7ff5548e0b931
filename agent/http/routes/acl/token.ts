import { DiscoError } from "../../../../lib/errors.ts";
import type { AclEndpoints, AclTokenFilter } from "../../../endpoints/index.ts";
import { requestedToken } from "../../../endpoints/index.ts";
import { withPolicyHashes } from "../../../security/authorization/index.ts";
import { tokenInput } from "../../../structs/index.ts";
import { decodeBodyOr, jsonBody } from "../../handler/body.ts";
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
		about: { GET: { summary: "Read the caller's own token", query: ["blocking"] } },
		methods: { GET: aclOperation("ownToken", readOwn) },
	},
];

const encodeToken = elementEncoder(tokenToJson);

async function list(request: ApiRequest, _: Context, acl: AclEndpoints): Promise<Reply> {
	const response = await acl.tokens(parseTokenFilter(request.query), readOptions(request));
	return jsonList(response.value, encodeToken, { headers: indexHeaders(response) });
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
		const response = await withPolicyHashes(acl).expandedToken(id, readOptions(request));
		if (response.value === undefined) throw aclNotFound();
		return json(expandedTokenJson(response.value, config.nodeName), indexHeaders(response));
	}

	const response = await acl.token(id, readOptions(request));
	if (response.value === undefined) throw aclNotFound();
	return json(tokenToJson(response.value), indexHeaders(response));
}

/** Returns the caller's own token. Consul ignores `?expanded` here. */
async function readOwn(request: ApiRequest, _: Context, acl: AclEndpoints): Promise<Reply> {
	const response = await acl.ownToken(readOptions(request));
	if (response.value === undefined) throw aclNotFound();
	return json(tokenToJson(response.value), indexHeaders(response));
}

async function set(request: ApiRequest, _: Context, acl: AclEndpoints): Promise<Reply> {
	const { rules = "", ...fields } = decodeBodyOr("Token decoding failed", jsonBody(request), tokenInput);
	const { item: id } = request;
	const accessorId = fields.accessorId ?? "";
	if (id !== "" && accessorId !== "" && accessorId !== id) {
		throw badRequest("Token Accessor ID in URL and payload do not match");
	}

	const isNew = id === "";
	if (rules !== "") throw new DiscoError("ACL_INVALID", "Rules cannot be specified for this token");
	const token = requestedToken({ ...fields, accessorId: isNew ? accessorId : id });
	return json(tokenToJson(await acl.setToken(token, isNew, writeOptions(request))));
}

async function clone(request: ApiRequest, _: Context, acl: AclEndpoints): Promise<Reply> {
	const fields = decodeBodyOr("Token decoding failed", jsonBody(request), tokenInput);
	const id = request.item.slice(0, -cloneSuffix.length);
	return json(tokenToJson(await acl.cloneToken(id, fields.description ?? "", writeOptions(request))));
}

async function remove(request: ApiRequest, _: Context, acl: AclEndpoints): Promise<Reply> {
	await acl.deleteToken(requiredItem(request, "token ID"), writeOptions(request));
	return json(true);
}
