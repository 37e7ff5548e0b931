import type { AclEndpoints } from "../../../endpoints/index.ts";
import { authMethodInput, authMethodJson, listedAuthMethodJson } from "../../../structs/index.ts";
import { decodeBodyWithPrefix, jsonBody } from "../../handler/body.ts";
import { badRequest } from "../../handler/failures.ts";
import { readOptions, writeOptions } from "../../handler/read-options.ts";
import { empty, json, jsonList, type Reply } from "../../handler/reply.ts";
import { indexHeaders } from "../../handler/response-headers.ts";
import type { ApiRequest, Context, Route } from "../../handler/route.ts";
import { elementEncoder } from "../../handler/shapes.ts";
import { aclOperation, requiredItem } from "./family.ts";

/** `/v1/acl/auth-methods` and `/v1/acl/auth-method/...` manage the auth methods, which clients use to log in. */
export const aclAuthMethodRoutes: readonly Route[] = [
	{
		path: "/v1/acl/auth-methods",
		about: { GET: { summary: "List auth methods without their settings", query: ["blocking"] } },
		methods: { GET: aclOperation("authMethods", list) },
	},
	{
		path: "/v1/acl/auth-method",
		about: { PUT: { summary: "Create or replace an auth method", query: ["dc"] } },
		methods: { PUT: aclOperation("setAuthMethod", set, authMethodInput) },
	},
	{
		path: "/v1/acl/auth-method/",
		about: {
			GET: { summary: "Read an auth method", item: "auth_method", query: ["blocking"] },
			PUT: { summary: "Create or replace an auth method", item: "auth_method", query: ["dc"] },
			DELETE: {
				summary: "Delete an auth method with its binding rules and tokens",
				item: "auth_method",
				query: ["dc"],
			},
		},
		methods: {
			GET: aclOperation("authMethod", read),
			PUT: aclOperation("setAuthMethod", set, authMethodInput),
			DELETE: aclOperation("deleteAuthMethod", remove),
		},
	},
];

const encodeMethod = elementEncoder(listedAuthMethodJson.shape);

async function list(request: ApiRequest, _: Context, acl: AclEndpoints): Promise<Reply> {
	const result = await acl.authMethods(readOptions(request));
	return jsonList(result.value, encodeMethod, { headers: indexHeaders(result) });
}

async function read(request: ApiRequest, _: Context, acl: AclEndpoints): Promise<Reply> {
	const result = await acl.authMethod(requiredItem(request, "auth method name"), readOptions(request));
	// Consul sends no index with this 404.
	return result.value === undefined ? empty(404) : json(authMethodJson.shape(result.value), indexHeaders(result));
}

/** Creates an auth method, or replaces the one with this name. */
async function set(request: ApiRequest, _: Context, acl: AclEndpoints): Promise<Reply> {
	const fields = decodeBodyWithPrefix("AuthMethod decoding failed", jsonBody(request), authMethodInput);
	const { item } = request;
	const { name } = fields;
	if (item !== "" && name !== "" && name !== item) {
		throw badRequest("AuthMethod Name in URL and payload do not match");
	}

	return json(authMethodJson.shape(await acl.setAuthMethod({ ...fields, name: item || name }, writeOptions(request))));
}

async function remove(request: ApiRequest, _: Context, acl: AclEndpoints): Promise<Reply> {
	await acl.deleteAuthMethod(requiredItem(request, "auth method name"), writeOptions(request));
	return json(true);
}
