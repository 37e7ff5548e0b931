import type { AclEndpoints } from "../../../endpoints/index.ts";
import { bindingRuleInput, bindingRuleJson } from "../../../structs/index.ts";
import { decodeBodyWithPrefix, jsonBody } from "../../handler/body.ts";
import { badRequest } from "../../handler/failures.ts";
import { readOptions, writeOptions } from "../../handler/read-options.ts";
import { empty, json, jsonList, type Reply } from "../../handler/reply.ts";
import { indexHeaders } from "../../handler/response-headers.ts";
import type { ApiRequest, Context, Route } from "../../handler/route.ts";
import { elementEncoder } from "../../handler/shapes.ts";
import { aclOperation, requiredItem } from "./family.ts";

const itemName = "binding rule ID";

/** `/v1/acl/binding-rules` and `/v1/acl/binding-rule/...` manage the rules that grant permissions at login. */
export const aclBindingRuleRoutes: readonly Route[] = [
	{
		path: "/v1/acl/binding-rules",
		about: { GET: { summary: "List binding rules", query: ["blocking", "authmethod"] } },
		methods: { GET: aclOperation("bindingRules", list) },
	},
	{
		path: "/v1/acl/binding-rule",
		about: { PUT: { summary: "Create a binding rule", query: ["dc"] } },
		methods: { PUT: aclOperation("setBindingRule", set, bindingRuleInput) },
	},
	{
		path: "/v1/acl/binding-rule/",
		about: {
			GET: { summary: "Read a binding rule", item: "binding_rule_id", query: ["blocking"] },
			PUT: { summary: "Replace a binding rule", item: "binding_rule_id", query: ["dc"] },
			DELETE: { summary: "Delete a binding rule", item: "binding_rule_id", query: ["dc"] },
		},
		methods: {
			GET: aclOperation("bindingRule", read),
			PUT: aclOperation("setBindingRule", set, bindingRuleInput),
			DELETE: aclOperation("deleteBindingRule", remove),
		},
	},
];

const encodeRule = elementEncoder(bindingRuleJson.shape);

async function list(request: ApiRequest, _: Context, acl: AclEndpoints): Promise<Reply> {
	const authMethod = request.query.first("authmethod") ?? "";
	const result = await acl.bindingRules(authMethod === "" ? {} : { authMethod }, readOptions(request));
	return jsonList(result.value, encodeRule, { headers: indexHeaders(result) });
}

async function read(request: ApiRequest, _: Context, acl: AclEndpoints): Promise<Reply> {
	const result = await acl.bindingRule(requiredItem(request, itemName), readOptions(request));
	// Consul sends no index with this 404.
	return result.value === undefined ? empty(404) : json(bindingRuleJson.shape(result.value), indexHeaders(result));
}

async function set(request: ApiRequest, _: Context, acl: AclEndpoints): Promise<Reply> {
	const fields = decodeBodyWithPrefix("BindingRule decoding failed", jsonBody(request), bindingRuleInput);
	const { item: id } = request;
	if (fields.id !== "" && fields.id !== id) throw badRequest("BindingRule ID in URL and payload do not match");
	return json(bindingRuleJson.shape(await acl.setBindingRule({ ...fields, id }, writeOptions(request))));
}

async function remove(request: ApiRequest, _: Context, acl: AclEndpoints): Promise<Reply> {
	await acl.deleteBindingRule(requiredItem(request, itemName), writeOptions(request));
	return json(true);
}
