import { hashingPolicies } from "../../../access/index.ts";
import type { AclEndpoints, AclReference } from "../../../endpoints/index.ts";
import { indexHeaders } from "../../handler/answer-headers.ts";
import { decodeBodyOr, jsonBody } from "../../handler/body.ts";
import { badRequest } from "../../handler/failures.ts";
import { readOptions, writeOptions } from "../../handler/read-options.ts";
import { json, jsonList, type Reply } from "../../handler/reply.ts";
import type { ApiRequest, Context, Route } from "../../handler/route.ts";
import { elementOf } from "../../handler/shapes.ts";
import { policyBody, policyOf } from "./bodies.ts";
import { aclNotFound, aclOperation, requiredItem } from "./family.ts";
import { listedPolicyJson, policyJson } from "./json.ts";

/** `/v1/acl/policies` and `/v1/acl/policy/...` */
export const aclPolicyRoutes: readonly Route[] = [
	{
		path: "/v1/acl/policies",
		about: { GET: { summary: "List policies without their rules", query: ["blocking"] } },
		methods: { GET: aclOperation("policies", list) },
	},
	{
		path: "/v1/acl/policy",
		about: { PUT: { summary: "Create a policy", query: ["dc"] } },
		methods: { PUT: aclOperation("setPolicy", set, policyBody) },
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
			PUT: aclOperation("setPolicy", set, policyBody),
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

const encodePolicy = elementOf(listedPolicyJson);

async function list(request: ApiRequest, _: Context, acl: AclEndpoints): Promise<Reply> {
	const answer = await hashingPolicies(acl).policies(readOptions(request));
	return jsonList(answer.value, encodePolicy, { headers: indexHeaders(answer) });
}

async function read(request: ApiRequest, acl: AclEndpoints, reference: AclReference): Promise<Reply> {
	const answer = await hashingPolicies(acl).policy(reference, readOptions(request));
	if (answer.value === undefined) throw aclNotFound();
	return json(policyJson(answer.value), indexHeaders(answer));
}

async function set(request: ApiRequest, _: Context, acl: AclEndpoints): Promise<Reply> {
	const fields = decodeBodyOr("Policy decoding failed", jsonBody(request), policyBody);
	const { item: id } = request;
	if (id === "" && (fields.ID ?? "") !== "") throw badRequest("Cannot specify the ID when creating a new policy");
	if ((fields.ID ?? "") !== "" && fields.ID !== id) throw badRequest("Policy ID in URL and payload do not match");
	return json(policyJson(await hashingPolicies(acl).setPolicy(policyOf(fields, id), writeOptions(request))));
}

async function remove(request: ApiRequest, _: Context, acl: AclEndpoints): Promise<Reply> {
	await acl.deletePolicy(requiredItem(request, "policy ID"), writeOptions(request));
	return json(true);
}
