import type { AclEndpoints, AclReference } from "../../../endpoints/index.ts";
import { type AclRole, roleMessage, toRoleInput } from "../../../endpoints/index.ts";
import { roleInput, roleJson, type Struct } from "../../../structs/index.ts";
import { decodeBodyWithPrefix, jsonBody } from "../../handler/body.ts";
import { badRequest } from "../../handler/failures.ts";
import { readOptions, writeOptions } from "../../handler/read-options.ts";
import { empty, json, jsonList, type Reply } from "../../handler/reply.ts";
import { indexHeaders } from "../../handler/response-headers.ts";
import type { ApiRequest, Context, Route } from "../../handler/route.ts";
import { elementEncoder } from "../../handler/shapes.ts";
import { aclOperation, requiredItem } from "./family.ts";

/** `/v1/acl/roles` and `/v1/acl/role/...` manage ACL roles. */
export const aclRoleRoutes: readonly Route[] = [
	{
		path: "/v1/acl/roles",
		about: { GET: { summary: "List roles", query: ["blocking", "policy"] } },
		methods: { GET: aclOperation("roles", list) },
	},
	{
		path: "/v1/acl/role",
		about: { PUT: { summary: "Create a role", query: ["dc"] } },
		methods: { PUT: aclOperation("setRole", set, roleInput) },
	},
	{
		path: "/v1/acl/role/",
		about: {
			GET: { summary: "Read a role", item: "role_id", query: ["blocking"] },
			PUT: { summary: "Replace a role", item: "role_id", query: ["dc"] },
			DELETE: { summary: "Delete a role", item: "role_id", query: ["dc"] },
		},
		methods: {
			GET: aclOperation("role", (request, _, acl) => read(request, acl, { id: requiredItem(request, "role ID") })),
			PUT: aclOperation("setRole", set, roleInput),
			DELETE: aclOperation("deleteRole", remove),
		},
	},
	{
		path: "/v1/acl/role/name/",
		about: { GET: { summary: "Read a role by its name", item: "role", query: ["blocking"] } },
		methods: {
			GET: aclOperation("role", (request, _, acl) => read(request, acl, { name: requiredItem(request, "role Name") })),
		},
	},
];

function roleToJson(role: AclRole): Struct {
	return roleJson.shape(roleMessage(role));
}

const encodeRole = elementEncoder(roleToJson);

async function list(request: ApiRequest, _: Context, acl: AclEndpoints): Promise<Reply> {
	const policy = request.query.first("policy") ?? "";
	const result = await acl.roles(policy === "" ? {} : { policy }, readOptions(request));
	return jsonList(result.value, encodeRole, { headers: indexHeaders(result) });
}

async function read(request: ApiRequest, acl: AclEndpoints, reference: AclReference): Promise<Reply> {
	const result = await acl.role(reference, readOptions(request));
	// Consul sends no index with this 404.
	return result.value === undefined ? empty(404) : json(roleToJson(result.value), indexHeaders(result));
}

async function set(request: ApiRequest, _: Context, acl: AclEndpoints): Promise<Reply> {
	const fields = decodeBodyWithPrefix("Role decoding failed", jsonBody(request), roleInput);
	const { item: id } = request;
	if (fields.id !== "" && fields.id !== id) throw badRequest("Role ID in URL and payload do not match");
	return json(roleToJson(await acl.setRole(toRoleInput({ ...fields, id }), writeOptions(request))));
}

async function remove(request: ApiRequest, _: Context, acl: AclEndpoints): Promise<Reply> {
	await acl.deleteRole(requiredItem(request, "role ID"), writeOptions(request));
	return json(true);
}
