import type { AclEndpoints, AclReference } from "../../../endpoints/index.ts";
import { type AclPolicyRecord, policyMessage } from "../../../endpoints/index.ts";
import { withPolicyHashes } from "../../../security/authorization/index.ts";
import { listedPolicyJson, policyInput, policyJson } from "../../../structs/index.ts";
import { decodeBodyWithPrefix, jsonBody } from "../../handler/body.ts";
import { badRequest } from "../../handler/failures.ts";
import { readOptions, writeOptions } from "../../handler/read-options.ts";
import { json, jsonList, type Reply } from "../../handler/reply.ts";
import { indexHeaders } from "../../handler/response-headers.ts";
import type { ApiRequest, Context, Route } from "../../handler/route.ts";
import { elementEncoder } from "../../handler/shapes.ts";
import { aclNotFound, aclOperation, requiredItem } from "./family.ts";

/** `/v1/acl/policies` and `/v1/acl/policy/...` manage ACL policies. */
export const aclPolicyRoutes: readonly Route[] = [
	{
		path: "/v1/acl/policies",
		about: { GET: { summary: "List policies without their rules", query: ["blocking"] } },
		methods: { GET: aclOperation("policies", list) },
	},
	{
		path: "/v1/acl/policy",
		about: { PUT: { summary: "Create a policy", query: ["dc"] } },
		methods: { PUT: aclOperation("setPolicy", set, policyInput) },
	},
	{
		path: "/v1/acl/policy/",
		about: {
			GET: { summary: "Read a policy", item: "policy_id", query: ["blocking"] },
			PUT: { summary: "Replace a policy", item: "policy_id", query: ["dc"] },
			DELETE: { summary: "Delete a policy", item: "policy_id", query: ["dc"] },
		},
		methods: {
			GET: aclOperation("policy", (request, _, acl) => read(request, acl, { id: requiredItem(request, "policy ID") })),
			PUT: aclOperation("setPolicy", set, policyInput),
			DELETE: aclOperation("deletePolicy", remove),
		},
	},
	{
		path: "/v1/acl/policy/name/",
		about: { GET: { summary: "Read a policy by its name", item: "policy", query: ["blocking"] } },
		methods: {
			GET: aclOperation("policy", (request, _, acl) =>
				read(request, acl, { name: requiredItem(request, "policy Name") }),
			),
		},
	},
];

const encodePolicy = elementEncoder((policy: AclPolicyRecord) => listedPolicyJson.shape(policyMessage(policy)));

async function list(request: ApiRequest, _: Context, acl: AclEndpoints): Promise<Reply> {
	const result = await withPolicyHashes(acl).policies(readOptions(request));
	return jsonList(result.value, encodePolicy, { headers: indexHeaders(result) });
}

async function read(request: ApiRequest, acl: AclEndpoints, reference: AclReference): Promise<Reply> {
	const result = await withPolicyHashes(acl).policy(reference, readOptions(request));
	if (result.value === undefined) throw aclNotFound();
	return json(policyJson.shape(policyMessage(result.value)), indexHeaders(result));
}

async function set(request: ApiRequest, _: Context, acl: AclEndpoints): Promise<Reply> {
	const fields = decodeBodyWithPrefix("Policy decoding failed", jsonBody(request), policyInput);
	const { item: id } = request;
	if (id === "" && fields.id !== "") throw badRequest("Cannot specify the ID when creating a new policy");
	if (fields.id !== "" && fields.id !== id) throw badRequest("Policy ID in URL and payload do not match");
	const policy = await withPolicyHashes(acl).setPolicy({ ...fields, id }, writeOptions(request));
	return json(policyJson.shape(policyMessage(policy)));
}

async function remove(request: ApiRequest, _: Context, acl: AclEndpoints): Promise<Reply> {
	await acl.deletePolicy(requiredItem(request, "policy ID"), writeOptions(request));
	return json(true);
}
